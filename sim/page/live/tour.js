'use strict';
// The two windows of the registration lag. The text reports what the cluster did, which
// depends on its profile and its other groups.

const publicationTimeoutMs = 10000;

/**
 * Sends a command, and throws if it fails.
 * @param {Command} command
 */
async function sendOrThrow(command) {
  const response = await send(command);
  if (!response) throw new Error(`${command[0]} failed: see Your commands`);
  return response;
}

/**
 * Polls until find returns something.
 * @template T
 * @param {(status: ClusterStatus) => T | undefined | false} find
 * @param {string} otherwise the error after the timeout
 * @returns {Promise<T>}
 */
async function awaitStatus(find, otherwise) {
  const deadline = performance.now() + publicationTimeoutMs;
  while (performance.now() < deadline) {
    const found = find(await fetchStatus());
    if (found) return found;
    await sleep(100);
  }
  throw new Error(otherwise);
}

/** Ends the holds of the registration lag, also those from before a reload. */
async function releaseAppliers() {
  const {faults} = await fetchStatus();
  const ids = new Set(faults.filter(f => f.description.endsWith(' at applier.published')).map(f => f.id));
  for (const id of ids) await sendOrThrow(['heal', {id}]);
}

/** @param {ClusterStatus} status */
const settled = status => status.leader !== '' && new Set(nodesUp(status).flatMap(n => [n.published_version, n.notified_version])).size === 1;

/**
 * Creates a limited group while a node is held, searches it there, and returns what happened.
 * @param {'first' | 'later'} which
 */
async function showWindow(which) {
  await releaseAppliers();
  const status = await awaitStatus(s => settled(s) && s, 'there is no leader, or the nodes have different state versions: heal the cluster first');
  const groups = groupsOf(status);
  const limited = groups.filter(g => g.node_limit || g.shared_limit);
  if (which === 'first' && limited.length) return offerToRemoveLimits(limited);
  if (which === 'later' && !limited.length) return 'No group has a limit yet: begin with window 1.';

  const node = nodesUp(status).find(n => n.name !== status.leader)?.name ?? status.leader;
  let group = String(which);
  for (let n = 2; groups.some(g => g.name === group); n++) group = `${which}-${n}`;
  /** @param {ClusterStatus} s */
  const published = s => nodesUp(s).find(n => n.name === node)?.groups.find(g => g.name === group);

  await sendOrThrow(['hold', {node, step: 'applier.published'}]);
  send(['limit', {group, node_limit: 1}]);                    // pending until the release
  await awaitStatus(published, `${node} has not published the group: see Your commands`);
  const burst = await sendOrThrow(['burst', {node, group, user: 'alice', searches: 3, takes: '2s'}]);
  const inLag = published(await fetchStatus())?.total_throttled === null;
  return [code(group), ` on ${node}: ${burstText(burst)}. `, inLag ? explainWindow(burst, which) : 'The lag ended before the searches did.'];
}

/**
 * @param {BurstResult} burst
 * @param {'first' | 'later'} which
 */
function explainWindow(burst, which) {
  if (burst.throttled) return [h('b', {}, 'Throttled before its counters exist:'), ' the group’s total_throttled will never include these searches.'];
  if (burst.failed) return '';
  return [h('b', {}, 'The limit is not enforced'), which === 'first' ? ': the throttle is off until a listener learns that some group has a limit.' : '.'];
}

/** @param {Group[]} limited */
function offerToRemoveLimits(limited) {
  const removeAndShow = async () => {
    for (const g of limited) await sendOrThrow(['limit', {group: g.name, node_limit: 0}]);
    return showWindow('first');
  };
  return ['Window 1 needs a cluster without limits. Groups with a limit: ', code(limited.map(g => g.name).join(', ')), '. ',
    h('button', {onclick: () => runTour(removeAndShow, true)}, 'Remove these limits and continue')];
}

/**
 * @param {() => Promise<unknown>} step returns its finding, if it has one
 * @param {boolean} clear removes the earlier findings
 */
async function runTour(step, clear = false) {
  const finding = h('p', {class: 'soft'}, 'Running…');
  if (clear) $('findings').replaceChildren();
  $('findings').append(finding);
  const buttons = $('tour').querySelectorAll('button');
  for (const button of buttons) button.disabled = true;
  finding.replaceWith(h('p', {}, await step().catch(failure)));
  for (const button of buttons) button.disabled = false;
}

function connectTour() {
  $('tour-first').onclick = () => runTour(() => showWindow('first'), true);
  $('tour-later').onclick = () => runTour(() => showWindow('later'));
  $('tour-release').onclick = () => runTour(releaseAppliers);
}
