'use strict';
// Polls the status and keeps the page up to date.

const pollMs = 250;
const historyMs = 1000;
let charts = new Charts();
let loadsRun = false;                                         // as of the latest status

async function poll() {
  const status = await fetchStatus().catch(() => undefined);
  setTimeout(poll, pollMs);
  document.body.classList.toggle('stale', !status);
  if (!status) {
    replaceIfChanged('headline', h('span', {class: 'fault'}, 'No response from wlmsim up: retrying'));
    return;
  }
  loadsRun = Boolean(status.loads);
  drawStatus(status);
  refreshControls(status);
}

async function pollHistory() {
  const history = await fetchHistory().catch(() => undefined);  // poll reports the failure
  setTimeout(pollHistory, historyMs);
  if (history) charts.draw(history, loadsRun);
}

matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { charts = new Charts(); });
connectForms();
connectTour();
poll();
pollHistory();
