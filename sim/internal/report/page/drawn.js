'use strict';
// What the seed of a run drew for the ranges and choices of its steps.

/**
 * Lists the drawn values. It returns nothing for a file that draws none.
 * @param {{seed: string, drawn?: string[], drawn_from?: Record<string, string>}} r
 */
function drawnTable({seed, drawn = [], drawn_from: ranges = {}}) {
  if (!drawn.length) return [];
  const rows = drawn.map(assignment => {
    const key = assignment.split('=')[0];
    return row(h('td', {}, code(key)), h('td', {}, assignment.slice(key.length + 1)), h('td', {}, ranges[key] ?? '–'));
  });
  const head = row(h('th', {}, 'Key'), h('th', {}, 'Value'), h('th', {}, 'Range'));
  return [h('h2', {}, `Drawn by seed ${seed}`), wide(h('table', {id: 'drawn'}, h('thead', {}, head), h('tbody', {}, rows)))];
}
