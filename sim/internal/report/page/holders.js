'use strict';
// Who held the permits or threads when searches got a 429 or had to wait. The result has the sentences.

/** This many causes, the largest, are shown. The others are folded. */
const openCauses = 2;

/**
 * Lists the distinct causes of 429s, and folds all but the largest. It then lists the causes of waits in request queues.
 * It returns nothing if there are none.
 * @param {Run} run
 */
function fullBuckets({explanations = [], has_unseen_429s: hasUnseen}) {
  return [
    ...causes('429s', 'holders', explanations.filter(e => !e.queued)),
    ...hasUnseen ? [h('p', {class: 'soft'}, 'These counts include 429s that led to a backoff, or that no client saw.')] : [],
    ...causes('waits', 'waits', explanations.filter(e => e.queued))];
}

/**
 * @param {'429s' | 'waits'} noun
 * @param {string} id
 * @param {Explanation[]} explanations
 */
function causes(noun, id, explanations) {
  if (!explanations.length) return [];
  const bySize = explanations.toSorted((a, b) => countOf(b) - countOf(a)), smaller = bySize.slice(openCauses);
  const rest = smaller.reduce((sum, e) => sum + countOf(e), 0);
  return [h('h2', {}, `Causes of ${noun}`), h('div', {id}, causeTable(noun, bySize.slice(0, openCauses)),
    smaller.length > 0 && h('details', {}, h('summary', {}, `${many(smaller.length, 'more cause')}, with ${number(rest)} of the ${noun}`), causeTable(noun, smaller)))];
}

/**
 * Lists causes in the order in which they began.
 * @param {'429s' | 'waits'} noun
 * @param {Explanation[]} explanations
 */
function causeTable(noun, explanations) {
  const timed = explanations.every(e => e.first !== undefined);
  const rows = explanations.toSorted((a, b) => (a.first ?? a.from) - (b.first ?? b.from)).map(e => row(
    h('td', {class: 'num'}, timesOf(e)), h('td', {class: 'num'}, number(countOf(e))),
    h('td', {}, leadOf(e) && h('b', {}, `${leadOf(e)}: `), e.description)));
  return wide(labelled(h('table', {},
    h('thead', {}, row(h('th', {class: 'num'}, timed ? 'When' : 'Period'), h('th', {class: 'num'}, noun === 'waits' ? 'Waits' : noun), h('th', {}, 'What happened'))),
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
const countOf = ({throttled, rejected = 0, queued = 0}) => throttled + rejected + queued;

/**
 * Returns the times of a cause's first and last 429.
 * @param {Explanation} e
 */
function timesOf({first, last}) {
  const [start, end] = [first, last].map(seconds => +seconds.toFixed(2));
  return start === end ? `${start} s` : `${start} to ${end} s`;
}
