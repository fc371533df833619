'use strict';
// What the seed of a run drew for the ranges and choices of its steps.

/** The subject of a note that gives the range of a drawn time begins with this; see package draws. */
const rangeSubject = 'range: ';

/** @param {{subject?: string}} note */
const isRangeNote = note => note.subject?.startsWith(rangeSubject) ?? false;

/**
 * Lists the drawn values. It returns nothing for a file that draws none.
 * @param {{seed: number, drawn?: string[], notes?: {subject?: string}[]}} r
 */
function drawnTable({seed, drawn = [], notes = []}) {
  if (!drawn.length) return [];
  const rows = drawn.map(assignment => {
    const key = assignment.split('=')[0], prefix = `${rangeSubject}${key}=`;
    const range = notes.find(note => note.subject?.startsWith(prefix))?.subject?.slice(prefix.length);
    return row(h('td', {}, code(key)), h('td', {}, assignment.slice(key.length + 1)), h('td', {}, range ?? '–'));
  });
  const head = row(h('th', {}, 'Key'), h('th', {}, 'Value'), h('th', {}, 'Range'));
  return [h('h2', {}, `Drawn by seed ${seed}`), wide(h('table', {id: 'drawn'}, h('thead', {}, head), h('tbody', {}, rows)))];
}
