'use strict';
// The panel beside the rows of a run or a schedule: what the nodes have after the selected row.

/**
 * Inverts a value if the selected row has changed it.
 * @param {unknown} value
 * @param {boolean | undefined} changed
 * @param {boolean} [wrong]
 */
const marked = (value, changed, wrong) => changed ? h('mark', {class: wrong && 'wrong'}, value) : value;

/**
 * @param {Holders} searches
 * @param {string} [style] the class of each name
 */
function searchesText({names, more, changed}, style) {
  const listed = names?.map((name, i) => [i > 0 && ' ', h('span', {class: style}, name)]);
  return marked(listed ? [listed, more && ` and ${number(more)} more`] : 'none', changed);
}

/** @param {Holders} bucket */
function holdersText(bucket) {
  return h('div', {class: bucket.names && 'bucket'}, searchesText(bucket, 'held'), h('span', {class: 'soft'}, `, ${bucket.limit}`),
    bucket.waiting && h('div', {}, 'waiting: ', searchesText(bucket.waiting)));
}

/** @param {GroupState} group */
const countersCell = group => group.counters ? marked('yes', group.counters_changed) : h('span', {class: 'missing'}, 'no');

/** @param {GroupState} group */
const permitsCell = ({buckets, more_buckets: more}) => [buckets.map(holdersText), more && `and ${many(more, 'more bucket')}`];

/** @param {GroupState} group */
function throttledCell({counters, throttled = 0, throttled_changed: changed, of_other_groups: others}) {
  if (!counters) return 'none';
  return [marked(String(throttled), changed, !!others), others && h('span', {class: 'fault'}, `, including ${number(others)} from another group`)];
}

/**
 * Returns the buttons that select the previous and the next row. A button that leads nowhere is only marked as
 * disabled, because a disabled button would lose the focus.
 * @param {number} place the index of the selected row
 * @param {number} count the number of rows
 */
const stepButtons = (place, count) => [
  h('button', {'id': 'back', 'onclick': () => moves(-1), 'aria-disabled': String(place === 0)}, '← Back'),
  h('button', {'id': 'next', 'onclick': () => moves(+1), 'aria-disabled': String(place === count - 1)}, 'Next →'),
];

/**
 * Shows the state of some nodes, with a column for each of their groups.
 * @param {NodeState[]} [nodes]
 */
function panel(nodes = []) {
  const states = nodes.map((node, i) => [i > 0 && '; ', h('b', {}, node.name), ' ', marked(node.state, node.changed)]);
  const columns = nodes.flatMap(node => (node.groups ?? []).map(group => ({node, group})));
  /** @param {(group: GroupState) => unknown} cell */
  const cells = cell => columns.map(({group}) => h('td', {}, cell(group)));
  return [h('p', {}, states), columns.length > 0 && h('table', {},
    h('thead', {}, row(h('td'), columns.map(({node, group}) => h('th', {}, code(group.name), nodes.length > 1 && ` on ${node.name}`)))),
    h('tbody', {},
      h('tr', {class: columns.every(({group}) => group.counters) && 'usual'}, h('th', {}, 'Has counters'), cells(countersCell)),
      row(h('th', {}, 'Permits held by'), cells(permitsCell)),
      row(h('th', {}, 'Throttled count'), cells(throttledCell))))];
}
