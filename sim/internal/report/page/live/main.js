'use strict';
// Polls the status and keeps the page up to date.

const pollMs = 250;
const historyMs = 1000;
let charts = new Charts();
let loadsRun = false;                                         // as of the latest status
/** Identifies the wlmsim up that sent the latest status. @type {string | undefined} */
let instance;

async function poll() {
  const status = await fetchStatus().catch(showNoStatus);
  setTimeout(poll, pollMs);
  document.body.classList.toggle('stale', !status);
  if (!status) return drawLoads();
  if (instance && status.instance !== instance) forgetResults();
  instance = status.instance;
  loadsRun = Boolean(status.loads);
  drawStatus(status);
  drawLoads(status.page.loads);
  refreshTour(status);
  refreshControls(status);
}

/** @param {unknown} error */
function showNoStatus(error) {
  const problem = error instanceof ResponseError ? error.message : 'No response from wlmsim up: retrying';
  replaceIfChanged('headline', h('span', {class: 'fault'}, problem));
}

/** Removes what an earlier wlmsim up has responded. What the user has typed stays. */
function forgetResults() {
  for (const result of document.querySelectorAll('output, #findings, #recent, #rates, #more-rates, #spans')) result.replaceChildren();
  [demoReport, tourReply] = [{version: 0}, undefined];
  if (!loadStopper) ownLoad = {};
  startOutcomes.clear();
  lastBy.clear();
}

async function pollHistory() {
  const history = await fetchHistory().catch(() => undefined);  // poll reports the failure
  setTimeout(pollHistory, historyMs);
  if (history) charts.draw(history, loadsRun);
}

matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { charts = new Charts(); });
ignoreDoubleClicks();
connectForms();
connectTour();
poll();
pollHistory();
