'use strict';
// The button that starts a node that is down. The command waits until the node is ready, which can take 30 s.

/** The nodes whose start is pending. @type {Set<string>} */
const starting = new Set();

/**
 * The error or warning of each node's latest start, until the node's state changes.
 * @type {Map<string, {text: HTMLElement, failed: boolean, polls: number, state?: string}>}
 */
const startOutcomes = new Map();

/**
 * Returns a node's button, unless its process is still there.
 * @param {NodeDown} node
 * @param {ClusterStatus} status
 */
function startButton({name, state}, status) {
  const isStarting = starting.has(name);
  const attributes = {
    'value': name, 'onclick': onStartClick, 'aria-label': isStarting ? `Starting ${name}…` : `Start ${name}`,
    'disabled': !status.allow_faults, 'aria-disabled': String(!canStart(name)), // A disabled button would lose the focus.
  };
  return state !== 'unresponsive' && h('button', attributes, isStarting ? 'Starting…' : 'Start');
}

/** @param {MouseEvent} event */
function onStartClick(event) {
  const name = /** @type {HTMLButtonElement} */ (event.currentTarget).value;
  if (canStart(name)) startNode(name);
}

/**
 * Reports whether a start may be sent now. Each pending command takes one of the browser's few connections.
 * @param {string} name
 */
const canStart = name => !starting.has(name) && pending < maxPending;

/** @param {string} name */
async function startNode(name) {
  starting.add(name);
  startOutcomes.delete(name);
  try {
    const {warning} = await send(['start', {node: name}]);
    if (warning) startOutcomes.set(name, {text: h('span', {class: 'notice'}, warning), failed: false, polls: 0});
  } catch (error) {
    startOutcomes.set(name, {text: failure(error), failed: true, polls: 0});
  }
  starting.delete(name);
}

/**
 * Lists the errors and warnings of starts, and forgets those that are out of date.
 * @param {ClusterStatus} status
 */
function startMessages(status) {
  for (const {name, state} of status.nodes) {
    const outcome = startOutcomes.get(name);
    if (!outcome) continue;
    // The first status after the response may have been read before it, so the second one counts.
    if (++outcome.polls <= 2) outcome.state = state;
    if (state !== outcome.state || outcome.failed && state === 'running') startOutcomes.delete(name);
  }
  return h('div', {}, [...startOutcomes.values()].map(({text}) => h('p', {}, text.cloneNode(true))));
}
