// The live page in a real Chromium. WLMSIM_URL is a node of a new cluster with --allow-faults;
// the tests change it in turn. WLMSIM_SUBMITTED_URL is a single node with --profile submitted.
// WLMSIM_SCENARIO_URL is a node of a cluster with a load.
// With WLMSIM_SCREENSHOTS, pictures go into that directory.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import test, { after } from 'node:test';
import axe from 'axe-core';
import { chromium } from 'playwright-core';

const browser = await chromium.launch({ executablePath: process.env.WLMSIM_CHROMIUM, args: ['--no-sandbox'] });
after(() => browser.close());
const page = await browser.newPage({ viewport: { width: 1400, height: 1000 } });
/** @type {string[]} */
const errors = [];
/** @type {string[]} */
const requests = [];
page.on('console', (m) => errors.push(m.text()));
page.on('pageerror', (e) => errors.push(e.message));
page.on('request', (r) => requests.push(r.url()));
await page.goto(`${process.env.WLMSIM_URL}/_wlmsim/ui`);
const { origin } = new URL(page.url());

/** @type {(selector: string, hasText: string | RegExp) => Promise<void>} */
const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

/** @param {string} name */
const click = (name) => page.getByRole('button', { name, exact: true }).click();

/** @type {(command: string, body: object) => Promise<void>} */
const ctl = async (command, body) => {
  const response = await fetch(`${origin}/_wlmsim/ctl/${command}`, { method: 'POST', body: JSON.stringify(body) });
  assert.ok(response.ok, await response.text());
};

/** @type {(command: string, node: string) => Promise<void>} */
const inject = async (command, node) => {
  await page.selectOption('#fault [name=command]', command);
  await page.selectOption('#fault-node', node);
  await click('Run');
  await shows('#fault output', '✓');
};

test('under the submitted profile, the 429s land on the default group', async () => {
  const other = await browser.newPage();
  await other.goto(`${process.env.WLMSIM_SUBMITTED_URL}/_wlmsim/ui`);
  await other.locator('#profile', { hasText: 'submitted' }).waitFor();
  assert.ok(await other.locator('#tour-first').isHidden(), 'this profile has no late limit');
  await other.click('#tour-later');
  await other.locator('#findings', { hasText: '2 of the 429s landed on DEFAULT_WORKLOAD_GROUP' }).waitFor();
  await other.click('#tour-release');
  await other.locator('#findings', { hasText: /Released.*2 on m1/ }).waitFor();
  await other.locator('#groups tr', { hasText: /^DEFAULT_WORKLOAD_GROUPno limit2 on m1/ }).waitFor();
  await other.close();
});

test('two clicks show both windows of the registration lag', async () => {
  await shows('h1', '3 of 3 nodes up');
  await click('Show a late limit');
  await shows('#findings', /wlmsim-demo on m\d: 3 served, 0 throttled, 0 errors\. The limit is not enforced/);
  await click('Show uncounted 429s');
  await shows('#findings', /wlmsim-demo on m\d: 1 served, 2 throttled \(429: over the node limit\), 0 errors\. Throttled before its counters exist/);
  await shows('#groups tr', /wlmsim-demo1.*no counters on m\d/);
  const [, published, notified] = (await page.innerText('#node-row .lag')).match(/registration lag: published v(\d+), notified v(\d+)/) ?? [];
  assert.equal(+published, +notified + 1);
  await page.click('#tour summary');
  await shows('#tour pre', /ctl\/hold.*ctl\/limit.*"wlmsim-demo".*ctl\/burst/s);
});

test('the controls work while that write is pending', async () => {
  await page.selectOption('#burst-group', 'wlmsim-demo-earlier');
  await page.fill('#burst [name=takes]', '50s');
  await click('Send burst');
  // This comes first, because the 429s are among the recent searches for only ten seconds.
  await shows('#recent', /^Last 10 seconds.*Served.*Throttled[1-9].*In flight now1.*429s by cause: \d+ node limit/);
  await shows('#buckets tr', /whole group.*earlier.*m1.*1 of 1/);
  await page.getByText('Totals since the start').click();
  // The lag's two 429s were on the first follower, which is m1 if an election has deposed it.
  const throttled = (await page.innerText('#findings')).includes('on m1: 1 served') ? 11 : 9;
  await shows('#searches tr', new RegExp(`^m1\\d+0${throttled}`));
  await shows('#rates h3', 'earlier: attempts per second');
  await shows('#spans li', /group "wlmsim-demo-earlier": 1 per node, at/);
  await page.getByText('Why searches may miss a limit').click();
  await shows('#notes', 'Group "wlmsim-demo-earlier" has a limit but no rule');
});

test('a legend lists only what occurred', async () => {
  const legend = page.locator('#rates figure', { hasText: 'earlier: attempts per second' }).locator('.legend');
  await legend.getByText('throttled').waitFor();
  assert.match(await legend.textContent() ?? '', /^(served in full)?throttled$/);
});

for (const colorScheme of /** @type {const} */ (['light', 'dark'])) {
  for (const width of [400, 1400]) {
    test(`the page is accessible in ${colorScheme}, ${width} pixels wide`, async () => {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 1000 });
      await page.evaluate(axe.source);
      const { violations } = /** @type {axe.AxeResults} */ (await page.evaluate("axe.run({ resultTypes: ['violations'] })"));
      if (process.env.WLMSIM_SCREENSHOTS) await page.screenshot({ path: `${process.env.WLMSIM_SCREENSHOTS}/${colorScheme}-${width}.png`, fullPage: true });
      assert.deepEqual(violations.filter((v) => v.impact === 'serious' || v.impact === 'critical').map((v) => `${v.id}: ${v.nodes[0].html}`), []);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0, 'it scrolls sideways');
    });
  }
}

test('after the release the throttled searches are still uncounted', async () => {
  await click('Release');
  await shows('#findings', /Released.*total_throttled of 0 for wlmsim-demo/);
});

test('a burst needs a role for a limit by role', async () => {
  await ctl('limit', { group: 'roles', node_limit: 2, by: 'role' });
  await page.selectOption('#burst-group', 'roles');
  await page.fill('#burst [name=takes]', '100ms');
  await click('Send burst');
  await shows('#burst output', /10 served, 0 throttled.*no bucket.*no role/);
  await page.fill('#burst [name=role]', 'analyst');
  await page.fill('#burst [name=takes]', '50s');
  await click('Send burst');
  await shows('#buckets tr', 'analystrolesm12 of 2');
});

test('the limit form starts from the current values of its group', async () => {
  await ctl('limit', { group: 'whole', node_limit: 5 });
  await ctl('limit', { group: 'pooled', node_limit: 0, shared_limit: 4, by: 'role' });
  await shows('#groups tr', 'pooled4 shared, by role');
  await page.fill('#limit [name=group]', 'whole');
  assert.equal(await page.inputValue('#limit [name=node_limit]'), '5');
  await page.fill('#limit [name=node_limit]', '3');
  await click('Set limit');
  await shows('#groups tr', /^whole3 per node0/);
  await shows('#limit output', '✓');
  await page.fill('#limit [name=group]', 'pooled');
  await page.click('#limit summary');
  await shows('#limit pre', /"by": "role".*"pooled".*"shared_limit": 4/);
  await click('Set limit');
  await shows('#limit output', '✓');
  await shows('#groups tr', 'pooled4 shared, by role');
});

/**
 * Opens the page of the cluster with a load, and shows it 20 nodes: one is down, and one lags.
 * @param {{width: number, height: number}} viewport
 */
async function openCrowded(viewport) {
  const other = await browser.newPage({ viewport });
  await other.route('**/_wlmsim/ctl/status', async (route) => {
    const status = await (await route.fetch()).json();
    const groups = ['analytics', 'reports', 'shop'].map((name) => ({ id: name, name, by: 'username', node_limit: 2, shared_limit: 0, total_throttled: 1234 }));
    const running = status.nodes.find((/** @type {object} */ n) => 'groups' in n);
    status.nodes = Array.from({ length: 20 }, (_, i) => ({ ...running, name: `d${i + 1}`, groups }));
    status.groups = groups.map(({ id, name }) => ({ id, name, setting: '2 per node, by username' }));
    status.nodes[1].published_version++;
    status.nodes[2] = { name: 'd3', url: running.url, roles: running.roles, state: 'killed' };
    status.faults = [{ id: 'f1', description: 'hold d2 at applier.published', step: 'applier.published' }];
    await route.fulfill({ json: { ...status, leader: 'd1', quorum: 'd3 is down. The other two voters still have a quorum.', notes: ['a note'] } });
  });
  await other.goto(`${process.env.WLMSIM_SCENARIO_URL}/_wlmsim/ui`);
  await other.locator('#groups tr', { hasText: '23,446 on 19 nodes' }).first().waitFor();
  // If the history arrives before the first status, the page shows a chart by group for a second.
  await other.locator('#rates h3', { hasText: 'victim: searches per second' }).waitFor();
  await other.locator('#rates .legend span').first().waitFor();
  await other.locator('#rates canvas').first().waitFor();
  return other;
}

/**
 * Finds an element and measures it in one step. A locator takes two, and a poll can replace the element between them.
 * @param {typeof page} on
 * @param {string} selector
 */
function bottomOf(on, selector) {
  return on.evaluate((s) => {
    const element = document.querySelector(s);
    if (!element) throw new Error(`the page has no ${s}`);
    return element.getBoundingClientRect().bottom;
  }, selector);
}

test('the first screen has 20 nodes, the groups, a chart and the controls, and no curl command', async () => {
  const other = await openCrowded({ width: 1280, height: 800 });
  for (const part of ['#node-row li:nth-child(20)', '#groups tr:nth-child(3)', '#rates figure', '#load', '#fault']) {
    const bottom = await bottomOf(other, part);
    assert.ok(bottom > 0 && bottom <= 800, `${part} ends at ${bottom}`);
  }
  assert.ok(await bottomOf(other, '#controls') <= 900, 'a window that is 900 pixels high has the burst form too');
  assert.doesNotMatch(await other.innerText('main'), /_wlmsim\/ctl/);
  await other.unrouteAll({ behavior: 'ignoreErrors' });
  await other.close();
});

test('on a phone, the controls begin on the first screen, and no column is lost', async () => {
  const other = await openCrowded({ width: 390, height: 844 });
  const bottom = await bottomOf(other, '#tour-first');
  assert.ok(bottom > 0 && bottom <= 844, `the first button ends at ${bottom}`);
  await other.getByText('Totals since the start').click();
  await other.waitForFunction(() => [...document.querySelectorAll('.wide td:not(:empty)')].every((td) => td.checkVisibility() && td.getBoundingClientRect().right <= innerWidth));
  await other.unrouteAll({ behavior: 'ignoreErrors' });
  await other.close();
});

/**
 * Opens the page of the cluster with a load at 1440×900, and lets edit change each status.
 * @param {import('node:test').TestContext} t
 * @param {(status: any, running: object) => void} edit also gets a node that is up
 */
async function openEdited(t, edit) {
  const other = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  t.after(async () => {
    await other.unrouteAll({ behavior: 'ignoreErrors' });
    await other.close();
  });
  await other.route('**/_wlmsim/ctl/status', async (route) => {
    const status = await (await route.fetch()).json();
    edit(status, status.nodes.find((/** @type {object} */ n) => 'groups' in n));
    await route.fulfill({ json: status });
  });
  await other.goto(`${process.env.WLMSIM_SCENARIO_URL}/_wlmsim/ui`);
  return other;
}

test('the first screen has the permits of three groups on three nodes, and they move no control', async (t) => {
  const groups = ['analytics', 'reports', 'shop'].map((name) => ({ id: name, name, by: 'username', node_limit: 20, shared_limit: 0, total_throttled: 0 }));
  /** @type {(group: string, principal: string, held: number) => object} */
  const bucket = (group, principal, held) => ({ group, by: 'username', principal, shared: false, held });
  /** @type {object[]} */
  let buckets = [];
  const other = await openEdited(t, (status, running) => {
    status.nodes = ['m1', 'm2', 'm3'].map((name) => ({ ...running, name, groups, buckets }));
  });
  await other.getByText('No search holds a permit').waitFor();
  const idle = await bottomOf(other, '#burst');

  // The many users of shop must not displace the other groups.
  buckets = [...['al', 'bo', 'cy', 'di'].map((user) => bucket('shop', user.repeat(30), 20)), bucket('analytics', 'al', 1), bucket('reports', 'al', 1)];
  await other.getByText('and 9 other buckets').waitFor();
  assert.deepEqual(await other.locator('#buckets td:nth-child(2)').allInnerTexts(), groups.flatMap((g) => [g.name, g.name, g.name]));
  assert.ok(await bottomOf(other, '#buckets') <= 900);
  assert.ok(await other.locator('#buckets .wide').evaluate((e) => e.scrollHeight <= e.clientHeight && e.scrollWidth <= e.clientWidth), 'the permits scroll');
  assert.equal(await bottomOf(other, '#burst'), idle);
  assert.ok(idle <= 900, `the controls end at ${idle}`);

  // Nor may they displace their own group's shared bucket.
  buckets = [...buckets, { ...bucket('shop', 'ed', 1), shared: true }];
  await other.locator('#buckets').getByText('shared, owner m1').waitFor();
});

test('a slow start is sent once, shows its failure, and needs --allow-faults', async (t) => {
  let allowed = true, polls = 0, state = 'killed';
  const other = await openEdited(t, (status, running) => {
    status.allow_faults = allowed;
    status.nodes = [running, { name: 'k', state, restart_in_ms: 1000 * ++polls }, { name: 's', state: 'stopped' }, { name: 'u', state: 'unresponsive' }];
  });
  /** @type {import('playwright-core').Route[]} */
  const starts = [];
  await other.route('**/_wlmsim/ctl/start', (route) => { starts.push(route); });
  const button = other.getByRole('button', { name: /^Start(ing)? k/ });
  await button.focus();
  assert.deepEqual(await other.locator('#node-row li:has(button) b').allInnerTexts(), ['k', 's']);
  await other.waitForFunction((before) => document.getElementById('node-row')?.textContent !== before, await other.textContent('#node-row'));
  assert.ok(await button.evaluate((e) => e === document.activeElement), 'the countdown has replaced the button');

  await Promise.all([other.waitForRequest('**/ctl/start'), button.dblclick()]);
  await button.and(other.locator('[aria-disabled=true]:focus', { hasText: 'Starting…' })).waitFor();
  await other.keyboard.press('Enter');
  assert.deepEqual(starts.map((route) => route.request().postDataJSON()), [{ node: 'k' }]);
  await starts[0].fulfill({ status: 500, json: { error: { reason: 'start node k: <i>no</i> port' } } });
  await other.locator('#start-messages', { hasText: 'start node k: <i>no</i> port' }).waitFor();
  await button.and(other.locator('[aria-disabled=false]:focus')).waitFor();
  // The page compares with the state in the second status after the response.
  for (let i = 0; i < 3; i++) await other.waitForRequest('**/ctl/status');
  state = 'stopped';
  await other.locator('#start-messages p').waitFor({ state: 'detached' });

  await other.route('**/_wlmsim/ctl/start', (route) => route.fulfill({ json: { warning: 'k is slow' } }));
  await button.click();
  await other.locator('#start-messages', { hasText: 'k is slow' }).waitFor();

  // Other commands that are pending leave no connection for a start.
  await other.route('**/_wlmsim/ctl/burst', () => {});
  await other.evaluate('for (let i = 0; i < maxPending; i++) void send(["burst", {}]).catch(() => {})');
  await button.and(other.locator('[aria-disabled=true]')).waitFor();

  allowed = false;
  await other.locator('#no-faults').waitFor();
  assert.equal(await other.locator('#node-row button:enabled').count(), 0);
});

test('names stay text, on the page and in its curl commands', async () => {
  const name = `<i>o'neil</i> $(echo x) "&amp;`;
  await page.fill('#limit [name=group]', name);
  assert.equal(JSON.parse(execSync(`${await page.innerText('#limit pre')} -sS --noproxy '*'`, { encoding: 'utf8' })).name, name);
  await page.selectOption('#burst-group', name);
  await page.fill('#burst [name=user]', name);
  await click('Send burst');
  await shows('#buckets tr', `${name}${name}m12 of 2`);
  await page.fill('#limit [name=node_limit]', '5');
  await click('Set limit');
  await shows('#buckets tr', '2 of 5');
  assert.equal(await page.locator('i').count(), 0);
});

test('a page of another origin cannot kill a node', async (t) => {
  const server = createServer((_, response) => response.end('another site')).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const other = await browser.newPage();
  await other.goto(`http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`);
  await other.evaluate((url) => fetch(url, { method: 'POST', mode: 'no-cors', body: '{"node": "all"}' }), `${origin}/_wlmsim/ctl/kill`);
  await other.close();
  assert.doesNotMatch(await (await fetch(`${origin}/_wlmsim/ctl/status`)).text(), /killed/);
});

test('the groups are unknown until a node has the cluster state', async (t) => {
  const other = await browser.newPage();
  t.after(async () => {
    await other.unrouteAll({ behavior: 'ignoreErrors' });
    await other.close();
  });
  let version = 0;
  await other.route('**/_wlmsim/ctl/status', async (route) => {
    const status = await (await route.fetch()).json();
    const running = status.nodes.find((/** @type {object} */ n) => 'groups' in n);
    await route.fulfill({ json: { ...status, nodes: [{ ...running, groups: [], published_version: version }] } });
  });
  await other.goto(`${process.env.WLMSIM_SCENARIO_URL}/_wlmsim/ui`);
  await other.locator('#groups', { hasText: 'Unknown until a node has the cluster state.' }).waitFor();
  version = 3;
  await other.locator('#groups', { hasText: 'Set a limit to create a group.' }).waitFor();
});

test('the rows of groups say what is in force, and the forms offer no deleted group', async (t) => {
  const other = await openEdited(t, (status, running) => {
    /** @param {string} id */
    const group = (id) => ({ id, name: id, by: 'group', node_limit: 2, shared_limit: 0, total_throttled: 1 });
    status.nodes = [
      { ...running, name: 'm1', published_version: 9, groups: [group('kept')] },
      { ...running, name: 'm3', published_version: 8, groups: [group('gone'), group('kept')] }];
    status.groups = [
      { id: 'gone', name: 'gone', setting: 'deleted', deleted: true, outdated: ['m3 still has it'] },
      { id: 'kept', name: 'kept', setting: '2 per node', not_enforced: 'not enforced', outdated: ['<i>m3</i> lags'], unpublished: ['m2'] }];
    status.injected = 'An injected failure is in force.';
  });
  await other.locator('#quorum', { hasText: 'An injected failure is in force.' }).waitFor();
  assert.deepEqual(await other.locator('#groups td').allTextContents(), [
    'gone', 'deleted; m3 still has it', '1 on m3',
    'kept', '2 per node; not enforced; <i>m3</i> lags; not published on m2', '1 on m1, 1 on m3']);
  assert.deepEqual(await other.locator('#burst-group option').allTextContents(), ['kept', '(use rules)']);
});

test('the charts follow a cluster that was restarted without its scenario', async (t) => {
  let hasScenario = true;
  const other = await openEdited(t, (status) => { if (!hasScenario) delete status.loads; });
  await other.locator('#rates h3', { hasText: 'victim: searches per second' }).waitFor();
  await other.route('**/_wlmsim/ctl/history', async (route) => {
    const history = await (await route.fetch()).json();
    history.page.has_loads = false;
    await route.fulfill({ json: history });
  });
  hasScenario = false;
  await other.locator('#rates h3', { hasText: 'no group: attempts per second' }).waitFor();
});

test('the page survives the loss of any node', async () => {
  await inject('kill', 'm1');
  await shows('#node-row li', /m[23] leader/);
  await shows('h1', /^2 of 3 nodes up$/);
  await shows('#quorum', /^m1 is down\. The other two still have a quorum\.$/);
  await ctl('burst', { searches: 3 });
  await shows('#recent', /Of which partial[1-9]/);
  await ctl('kill', { node: 'm1', for: '100s' });
  await shows('#node-row li', /m1.*killed.*restarts in \d+ s/);
  await inject('kill', 'all');
  await page.reload();
  await shows('h1', '0 of 3 nodes up, no leader');
  await shows('#spans li', 'm1 killed, since');
  await inject('start', 'all');
  await shows('h1', /^3 of 3 nodes up$/);
  await inject('partition', 'm3');
  await shows('#faults', 'partition m3 | m1,m2');
  await shows('h1', '1 cut off');
  await shows('#node-row li', /m3.*cut off/);
  await click('Heal');
  await shows('#spans li', /partition m3 \| m1,m2, [\d:]+ to/);
  await page.locator('#faults p').waitFor({ state: 'detached' });
});

test('a button starts a killed or stopped node', async () => {
  for (const command of ['kill', 'stop']) {
    await inject(command, 'm3');
    await click('Start m3');
    await shows('#node-row li', /m3 (state|leader)/);
    await shows('h1', /^3 of 3 nodes up$/);
  }
  assert.equal(await page.locator('#node-row button').count(), 0);
});

test('the letters of events are above the plots', async (t) => {
  const other = await openEdited(t, () => {});
  await other.route('**/_wlmsim/ctl/history', async (route) => {
    const history = await (await route.fetch()).json();
    await route.fulfill({ json: { ...history, faults: [{ description: 'a fault', from: history.now - 5000 }] } });
  });
  // The charts are redrawn every second. This collects how far each letter reaches into its plot.
  const overlaps = await other.evaluateHandle(() => {
    const { prototype } = CanvasRenderingContext2D, { fillText } = prototype;
    /** @type {number[]} */
    const all = [];
    prototype.fillText = function (text, x, y) {
      const plot = /** @type {HTMLElement} */ (this.canvas.parentElement?.querySelector('.u-over'));
      if (/^[A-Z]$/.test(text)) all.push(y / devicePixelRatio - plot.offsetTop);
      fillText.call(this, text, x, y);
    };
    return all;
  });
  await other.waitForFunction((all) => all.length > 0, overlaps, { timeout: 60_000 });
  const overlap = Math.max(...await overlaps.jsonValue());
  assert.ok(overlap <= 0, `a letter reaches ${overlap} pixels into the plot`);
});

test('the page shows a pause that the form has injected, and marks the removal', async () => {
  await inject('pause', 'm2');
  await shows('#node-row li', /m2.*paused/);
  await shows('#node-row li', /^m2.*removed/);
  await shows('#spans li', /m2 was removed from the cluster.*, at/);
  await click('Heal');
  await shows('#spans li', /m2 has rejoined the cluster, at/);
  await shows('#node-row li', /m2 (state|leader)/);
});

test('the page shows the failures that only the clients of a load see', async () => {
  const other = await browser.newPage();
  await other.goto(`${process.env.WLMSIM_SCENARIO_URL}/_wlmsim/ui`);
  await other.locator('#rates h3', { hasText: 'victim: searches per second' }).waitFor();
  await other.selectOption('#fault-node', 'd2');
  await other.getByRole('button', { name: 'Run', exact: true }).click();
  await other.locator('#recent', { hasText: /of the loads.*Errors[1-9]/ }).waitFor();
  await other.getByText('Totals since the start').click();
  await other.locator('#loads td[data-label=Errors]', { hasText: /^[1-9]/ }).waitFor();
  await other.close();
});

test('a load runs beside the fault form, and ends with its button or its page', async (t) => {
  const other = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  t.after(() => other.close());
  await other.goto(`${process.env.WLMSIM_SUBMITTED_URL}/_wlmsim/ui`);
  const statusURL = new URL('/_wlmsim/ctl/status', other.url()).href;
  const noLoadRuns = async () => {
    while ((await (await other.request.get(statusURL)).json()).loads) await other.waitForTimeout(100);
  };
  const start = other.getByRole('button', { name: 'Start load' }), stop = other.getByRole('button', { name: 'Stop load' });

  await other.fill('#load [name=rate]', '1001/s');
  await start.click();
  await other.locator('#load output', { hasText: 'at most 1000/s' }).waitFor();

  await other.fill('#load [name=rate]', '20/s');
  await other.selectOption('#load-group', '');
  await start.click();
  await other.locator('#load output', { hasText: /^Running.* [1-9]\d* served.*no rule assigns them/ }).waitFor();
  await other.locator('#rates h3', { hasText: 'ctl-1: searches per second' }).waitFor();
  const bottom = await bottomOf(other, '#fault');
  assert.ok(bottom <= 900, `the fault form ends at ${bottom}`);

  // The charts return to the nodes' counts, which include bursts.
  await stop.click();
  await other.locator('#load output', { hasText: /^Stopped\. ctl-1: [1-9]\d* served/ }).waitFor();
  await noLoadRuns();
  await other.locator('#rates h3', { hasText: 'no group: attempts per second' }).waitFor();

  await start.click();
  await other.locator('#rates h3', { hasText: 'ctl-2: searches per second' }).waitFor();
  await other.reload();
  await noLoadRuns();
});

test('there were no errors and no outside requests', () => {
  assert.deepEqual(errors, []);
  assert.deepEqual(requests.slice(1).filter((url) => !url.startsWith(`${origin}/`)), []);
});
