'use strict';
// Who held the permits or threads when searches got a 429. The result has the sentences.

/** This many causes, the largest, are shown. The others are folded. */
const openCauses = 2;

/**
 * Lists the distinct causes of 429s, and folds all but the largest. It returns nothing if there are none.
 * @param {Run} run
 */
function fullBuckets({explanations = [], has_unseen_429s: hasUnseen}) {
  if (!explanations.length) return [];
  const bySize = explanations.toSorted((a, b) => count429s(b) - count429s(a)), smaller = bySize.slice(openCauses);
  const tables = h('div', {id: 'holders'}, causeTable(bySize.slice(0, openCauses)),
    smaller.length > 0 && h('details', {}, h('summary', {}, `${many(smaller.length, 'more cause')}, with ${number(sum429s(smaller))} of the 429s`), causeTable(smaller)));
  return [h('h2', {}, 'Causes of 429s'), tables,
    ...hasUnseen ? [h('p', {class: 'soft'}, 'These counts include 429s that led to a backoff, or that no client saw.')] : []];
}

/**
 * Lists causes in the order in which they began.
 * @param {Explanation[]} explanations
 */
function causeTable(explanations) {
  const timed = explanations.every(e => e.first !== undefined);
  const rows = explanations.toSorted((a, b) => (a.first ?? a.from) - (b.first ?? b.from)).map(e => row(
    h('td', {class: 'num'}, timesOf(e)), h('td', {class: 'num'}, number(count429s(e))),
    h('td', {}, leadOf(e) && h('b', {}, `${leadOf(e)}: `), e.description)));
  return wide(labelled(h('table', {},
    h('thead', {}, row(h('th', {class: 'num'}, timed ? 'When' : 'Period'), h('th', {class: 'num'}, '429s'), h('th', {}, 'What happened'))),
    h('tbody', {}, rows))));
}

/**
 * Returns a text such as "After crash of d2", or ''.
 * @param {Explanation} e
 */
function leadOf({after, intermittent}) {
  if (intermittent) return after ? `On and off, starting after ${after}` : 'On and off';
  return after ? `After ${after}` : '';
}

/** @param {Explanation} e */
const count429s = ({throttled, rejected = 0}) => throttled + rejected;

/** @param {Explanation[]} explanations */
const sum429s = explanations => explanations.reduce((sum, e) => sum + count429s(e), 0);

/**
 * Returns the times of a cause's first and last 429.
 * @param {Explanation} e
 */
function timesOf({first, last}) {
  const [start, end] = [first, last].map(seconds => +seconds.toFixed(2));
  return start === end ? `${start} s` : `${start} to ${end} s`;
}
