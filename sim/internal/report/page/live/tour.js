'use strict';
// The buttons that demonstrate the registration lag. wlmsim up runs and undoes a demonstration. The text reports
// what the cluster did, which depends on its profile.

/**
 * Reports whether the nodes skip the throttle until a listener has seen a limit. Only then is the first limit late.
 * @param {ClusterStatus} status
 */
const hasGate = status => status.switches?.gate ? status.switches.gate === 'listener' : status.profile === '3.10';

/**
 * Lists the curl equivalents of a demonstration's commands.
 * @param {Command[]} commands
 */
function listCommands(commands) {
  $('tour-curl').hidden = !commands.length;
  $('tour-commands').textContent = commands.map(curlOf).join('\n');
}

/**
 * Runs a demonstration, and returns what happened.
 * @param {'late-limit' | 'uncounted-429s'} which
 */
async function showWindow(which) {
  /** @type {DemoResult} */
  const result = await send([`demo/${which}`, {}]);
  listCommands(result.commands);
  return [code(result.group), ` on ${result.node}: ${searchesText(result.burst)}. `, explainWindow(result, which)];
}

/**
 * @param {DemoResult} result
 * @param {'late-limit' | 'uncounted-429s'} which
 */
function explainWindow({burst, on_default}, which) {
  if (on_default > 0) return [h('b', {}, 'Counted for the wrong group:'), ` it has no counters yet, so ${number(on_default)} of the 429s landed on `, code(defaultGroup), '.'];
  if (burst.throttled) return [h('b', {}, 'Throttled before its counters exist:'), ' the group’s total_throttled will never include these searches. Release shows that count.'];
  return [h('b', {}, 'The limit is not enforced'), which === 'late-limit' ? ': the throttle is off until a listener learns that some group has a limit.' : '.'];
}

/** Ends the demonstration, and returns where its 429s were counted. */
async function release() {
  /** @type {ReleaseResult} */
  const {node, group, throttled, total_throttled} = await send(['demo/release', {}]);
  const count = group && [`After the lag, ${node} had a total_throttled of `, h('b', {}, number(total_throttled)), ' for ', code(group),
    `. The ${number(throttled)} searches that it throttled during the lag are not in that count. `];
  return ['Released. ', count, misplacedText(nodesUp(await fetchStatus()))];
}

/**
 * Says which nodes have counted throttled searches for the default group, if any has.
 * @param {NodeUp[]} nodes
 */
function misplacedText(nodes) {
  const counts = nodes.map(n => ({name: n.name, count: n.default_group_throttled}));
  return counts.some(c => c.count) && ['The 429s stay on ', code(defaultGroup), `: ${countsText(counts)}.`];
}

/**
 * @param {() => Promise<unknown>} step returns its finding
 * @param {boolean} clear removes the earlier findings
 */
async function runTour(step, clear = false) {
  const finding = h('p', {class: 'soft'}, 'Running…');
  if (clear) $('findings').replaceChildren();
  listCommands([]);
  $('findings').append(finding);
  const buttons = $('tour').querySelectorAll('button');
  for (const button of buttons) button.disabled = true;
  finding.replaceWith(h('p', {}, await step().catch(failure)));
  for (const button of buttons) button.disabled = false;
}

function connectTour() {
  $('tour-first').onclick = () => runTour(() => showWindow('late-limit'), true);
  $('tour-later').onclick = () => runTour(() => showWindow('uncounted-429s'));
  $('tour-release').onclick = () => runTour(release);
}
