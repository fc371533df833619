'use strict';
// The buttons that demonstrate the registration lag. wlmsim up runs and undoes a demonstration, and its status says
// what the cluster did. So all tabs show the same.

/** @type {DemoReport} */
let demoReport = {version: 0};

/** What only this tab is told about its latest click, such as an error. It goes when the report changes. @type {unknown} */
let tourReply;

/** How many kinds of obstacle to a demonstration the latest status had. */
let tourObstacles = 0;

/**
 * Shows the status's report. An error such as "heal yours first" goes once the user has removed an obstacle.
 * @param {ClusterStatus} status
 */
function refreshTour(status) {
  const hasLimit = groupsOf(status).some(g => !g.demo && isLimited(g));
  const obstacles = [status.faults.length > 0, status.injected, hasLimit].filter(Boolean).length;
  if (obstacles < tourObstacles && tourReply instanceof Error) tourReply = undefined;
  tourObstacles = obstacles;
  drawTour(status.page.demo);
}

/** @param {DemoReport} report */
function drawTour(report = demoReport) {
  if (report.version < demoReport.version) return;            // A status can arrive after the response to a later click.
  if (report.version > demoReport.version) tourReply = undefined;
  demoReport = report;
  const {before, finding, after, commands = []} = report;
  replaceIfChanged('findings', h('div', {}, before && h('p', {}, before, finding && [' ', h('b', {}, finding)], after),
    !!tourReply && h('p', {}, tourReply instanceof Error ? failure(tourReply) : tourReply)));
  $('tour-curl').hidden = !commands.length;
  replaceIfChanged('tour-commands', h('span', {}, commands.map(curlOf).join('\n')));
}

/** @param {string} step the last part of its route */
async function runTour(step) {
  const buttons = $('tour').querySelectorAll('button');
  for (const button of buttons) button.disabled = true;
  tourReply = 'Waiting for wlmsim up…';
  drawTour();
  const reply = await send([`demo/${step}`, {}]).then(({note}) => note, error => error);
  // Draw the report first, since a change of it removes the reply.
  await fetchStatus().then(refreshTour, () => {}); // poll reports the failure
  tourReply = reply;
  drawTour();
  for (const button of buttons) button.disabled = false;
}

function connectTour() {
  $('tour-first').onclick = () => runTour('late-limit');
  $('tour-later').onclick = () => runTour('uncounted-429s');
  $('tour-release').onclick = () => runTour('release');
}
