'use strict';
// Polls the status and keeps the page up to date.

const pollMs = 250;
const rates = new Rates();

async function poll() {
  const status = await fetchStatus().catch(() => undefined);
  setTimeout(poll, pollMs);
  document.body.classList.toggle('stale', !status);
  if (!status) {
    replaceIfChanged('headline', h('span', {class: 'fault'}, 'No response from wlmsim up: retrying'));
    return;
  }
  drawStatus(status);
  refreshControls(status);
  rates.add(status, performance.now() / 1000);
}

matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { rates.chart = rates.newChart(); });
connectForms();
connectTour();
poll();
