'use strict';
// Who held the permits or threads when searches got a 429. The result has the sentences.

/**
 * Lists the distinct causes of 429s, or returns nothing if there are none.
 * @param {Run} r
 */
function fullBuckets(r) {
  // The result of an earlier release has explanations only by period.
  /** @type {Explanation[]} */
  const explanations = r.timeline?.explanations
    ?? shownPeriods(r).flatMap(({from, to, full_buckets = []}) => full_buckets.map(b => ({...b, from, to})));
  const rows = explanations.toSorted((a, b) => a.from - b.from).map(({from, to, until = to, throttled, rejected = 0, description}) => row(
    h('td', {class: 'num'}, `${+from.toFixed(2)} to ${+until.toFixed(2)} s`),
    h('td', {class: 'num'}, number(throttled + rejected)), h('td', {}, description)));
  if (!rows.length) return [];
  return [h('h2', {}, 'Causes of 429s'), wide(labelled(h('table', {id: 'holders'},
    h('thead', {}, row(h('th', {class: 'num'}, 'Period'), h('th', {class: 'num'}, '429s'), h('th', {}, 'At the moments of the 429s'))),
    h('tbody', {}, rows))))];
}
