'use strict';
// The button that starts a node that is down. The command waits until the node is ready, which can take 30 s.

/** The nodes whose start is pending. @type {Set<string>} */
const starting = new Set();

/** Why the latest start of a node failed, until that node runs. @type {Map<string, unknown>} */
const startErrors = new Map();

/**
 * Returns a node's button, unless its process is still there.
 * @param {NodeDown} node
 * @param {ClusterStatus} status
 */
function startButton({name, state}, status) {
  /** @param {MouseEvent} event */
  const onclick = event => {
    // By the second click of a double click, the button of another node may have moved under the pointer.
    if (event.detail <= 1 && canStart(name)) startNode(name);
  };
  return state !== 'unresponsive' && h('button', {'aria-label': `Start ${name}`, disabled: !status.allow_faults || !canStart(name), onclick}, 'Start');
}

/**
 * Reports whether a start may be sent now. Each takes one of the browser's few connections.
 * @param {string} name
 */
const canStart = name => !starting.has(name) && starting.size < maxPending;

/** @param {string} name */
async function startNode(name) {
  starting.add(name);
  startErrors.delete(name);
  await send(['start', {node: name}]).catch(error => startErrors.set(name, error));
  starting.delete(name);
}

/**
 * Lists the failed starts, and forgets those whose node has become ready since.
 * @param {ClusterStatus} status
 */
function startFailures(status) {
  for (const node of status.nodes) {
    if (node.state === 'running') startErrors.delete(node.name);
  }
  return h('div', {}, [...startErrors.values()].map(error => h('p', {}, failure(error))));
}
