// "Step by step" in a real Chromium must display what Go has computed, whatever the filters are. The pages are in
// WLMSIM_PAGES; the Go test TestThePages/timeline writes them.
import assert from 'node:assert/strict';
import test, { after, afterEach } from 'node:test';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

const browser = await chromium.launch({ executablePath: process.env.WLMSIM_CHROMIUM, args: ['--no-sandbox'] });
const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
/** @type {Error[]} */
const errors = [];
page.on('pageerror', (error) => errors.push(error));
afterEach(() => assert.deepEqual(errors.splice(0), []));
after(() => browser.close());

/**
 * Opens a page, and returns its timeline.
 * @param {string} kind
 */
async function open(kind) {
  await page.goto(pathToFileURL(`${process.env.WLMSIM_PAGES}/${kind}/index.html`).href);
  await page.waitForFunction(() => document.body.dataset.drawn);
  return page.evaluate('timelineOf(1)');
}

/**
 * Goes to an address, and presses Next until the last row. It returns what is displayed for each row.
 * @param {Record<string, string>} address
 */
const stepThrough = (address) => page.evaluate(async (hash) => {
  /** @param {() => void} change */
  const redrawn = (change) => new Promise((done) => {
    addEventListener('hashchange', done, { once: true });
    change();
  });
  /** @param {string} selector */
  const texts = (selector) => [...document.querySelectorAll(selector)].map((e) => e.textContent.trim());
  await redrawn(() => { location.hash = hash; });
  const seen = [];
  for (;;) {
    seen.push({ text: texts('#steps [aria-current] .text')[0], nodes: texts('#node > p:not(.fault)')[0], groups: texts('#node thead th'), cells: texts('#node tbody td') });
    const next = /** @type {HTMLButtonElement} */ (document.querySelector('#node nav button:nth-child(2)'));
    if (next.ariaDisabled === 'true') return seen;
    await redrawn(() => next.click());
  }
}, `#${new URLSearchParams(address)}`);

/**
 * Returns what must be displayed for a row.
 * @param {RunRow} row
 */
function displayOf({ name = '', text, panel = [] }) {
  const groups = panel.flatMap((node) => node.groups ?? []);
  /** @param {GroupState} g */
  const count = (g) => `${g.throttled ?? 0}${g.of_other_groups ? `, including ${g.of_other_groups} from another group` : ''}`;
  return {
    text: `${name} ${text}`.trim(),
    nodes: panel.map((node) => `${node.name} ${node.state}`).join('; '),
    groups: groups.map((g) => g.name),
    cells: [
      ...groups.map((g) => g.counters ? 'yes' : 'no'),
      ...groups.map((g) => g.buckets.map((b) => `${b.names?.join(' ') ?? 'none'}, ${b.limit}`).join('')),
      ...groups.map((g) => g.counters ? count(g) : 'none'),
    ],
  };
}

test('each row of a run and its panel display the computed values, and a filter only hides rows', async () => {
  /** @type {RunTimeline} */
  const { rows, clients } = await open('eventful');
  const fromZero = rows.filter((row) => row.at >= 0);
  assert.deepEqual(await stepThrough({ at: '0' }), fromZero.map(displayOf));

  const choices = await page.locator('.filters select').evaluateAll((selects) => selects.map((s) => [...s.children].slice(1).map((o) => o.textContent)));
  assert.deepEqual(choices, [['d1', 'd2', 'm1'], ['alice', 'bob'], ['g', 'late']]);
  const single = ['node', 'user', 'group'].flatMap((key, i) => choices[i].map((value) => ({ [key]: value })));
  for (const filters of [...single, { node: 'd1', user: 'bob', group: 'g' }]) {
    const seen = (await stepThrough({ ...filters, at: '0' })).map((display) => JSON.stringify(display));
    let next = 0;
    for (const row of fromZero) {
      const isShown = seen[next] === JSON.stringify(displayOf(row)), client = clients[(row.client ?? 0) - 1];
      if (client?.series) assert.equal(isShown, Object.entries(filters).every(([key, value]) => client[key] === value), `${row.name} ${row.text}`);
      if (isShown) next++;
    }
    assert.ok(seen.length > 0);
    assert.equal(seen[next], undefined, `under ${JSON.stringify(filters)}, a row differs from the one without a filter`);
  }
});

test('a short run is shown whole, with its most telling row selected', async () => {
  /** @type {RunTimeline} */
  const { rows } = await open('eventful');
  assert.equal(await page.locator('#steps a').count(), rows.filter((row) => row.at >= 1e9).length);
  assert.match(await page.innerText('#steps [aria-current]'), /b \(bob\) is throttled/);
});

test('Next reaches every row, however many there are at one instant', async () => {
  /** @type {RunTimeline} */
  const { rows } = await open('simultaneous');
  assert.deepEqual((await stepThrough({ at: '0' })).map((display) => display.text), rows.filter((row) => row.at >= 0).map((row) => displayOf(row).text));
});

test('each row of a schedule and its panel display the computed values', async () => {
  const schedules = await open('explored'), schedule = await page.innerText('#order pre');
  const [, text] = schedule.match(/--schedule '(.*)'/s) ?? [];
  assert.deepEqual(await stepThrough({ step: '1', part: '1' }), schedules[text].rows.map(displayOf));
});
