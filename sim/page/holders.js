'use strict';
// Who held the permits when searches were throttled. The result has the sentences.

/**
 * Lists the full buckets of each period, or returns nothing if no search was throttled.
 * @param {Run} r
 */
function fullBuckets(r) {
  const rows = shownPeriods(r).flatMap(({from, to, full_buckets = []}) => full_buckets.map(b => row(
    h('td', {class: 'num'}, `${+from.toFixed(2)} to ${+to.toFixed(2)} s`), h('td', {class: 'num'}, number(b.throttled)), h('td', {}, b.description))));
  if (!rows.length) return [];
  return [h('h2', {}, 'Who held the permits'), wide(labelled(h('table', {id: 'holders'},
    h('thead', {}, row(h('th', {class: 'num'}, 'Period'), h('th', {class: 'num'}, 'Attempts throttled'), h('th', {}, 'At the moments of the 429s'))),
    h('tbody', {}, rows))))];
}
