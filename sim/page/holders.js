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
  if (!explanations.length) return [];
  const timed = explanations.every(e => e.first !== undefined);
  const rows = explanations.toSorted((a, b) => (a.first ?? a.from) - (b.first ?? b.from)).map(e => row(
    h('td', {class: 'num'}, timesOf(e)), h('td', {class: 'num'}, number(count429s(e))),
    h('td', {}, leadOf(e) && h('b', {}, `${leadOf(e)}: `), e.description)));
  const loads = Object.values(r.loads), seen = metric('status_429', loads) - metric('resource_limit', loads);
  const hasUnseen = explanations.reduce((sum, e) => sum + count429s(e), 0) > seen;
  const table = wide(labelled(h('table', {id: 'holders'},
    h('thead', {}, row(h('th', {class: 'num'}, timed ? 'When' : 'Period'), h('th', {class: 'num'}, '429s'), h('th', {}, 'What happened'))),
    h('tbody', {}, rows))));
  return [h('h2', {}, 'Causes of 429s'), table,
    ...hasUnseen ? [h('p', {class: 'soft'}, 'These counts include 429s that were retried or that no client saw.')] : []];
}

/**
 * Returns a text such as "After crash of d2", or ''.
 * @param {Explanation} e
 */
function leadOf({after, intermittent}) {
  if (intermittent) return after ? `On and off, first after ${after}` : 'On and off';
  return after ? `After ${after}` : '';
}

/** @param {Explanation} e */
const count429s = ({throttled, rejected = 0}) => throttled + rejected;

/**
 * Returns the times of a cause's first and last 429. The result of an earlier release has only its periods.
 * @param {Explanation} e
 */
function timesOf({from, to, until = to, first = from, last = until}) {
  const [start, end] = [first, last].map(seconds => +seconds.toFixed(2));
  return start === end ? `${start} s` : `${start} to ${end} s`;
}
