// The live page in a real Chromium, beside failures, reloads, other tabs and restarts of wlmsim up. Each test starts
// its own cluster with the binary WLMSIM_BINARY.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { chromium } from 'playwright-core';

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {import('node:test').TestContext} TestContext */

const browser = await chromium.launch({ executablePath: process.env.WLMSIM_CHROMIUM, args: ['--no-sandbox'] });
const scratch = mkdtempSync(join(tmpdir(), 'wlmsim-'));
after(async () => {
  await browser.close();
  rmSync(scratch, { recursive: true });
});

/**
 * Starts wlmsim up, until the test ends.
 * @param {TestContext} t
 * @param {...string} flags
 */
async function up(t, ...flags) {
  const always = 'up --allow-faults --http 127.0.0.1:0 --format json --exit-with-parent'.split(' ');
  const child = spawn(String(process.env.WLMSIM_BINARY), [...always, ...flags]);
  let log = '';
  child.stderr.on('data', (text) => { log += text; });
  const exited = once(child, 'close');
  /** @param {NodeJS.Signals} signal */
  const end = (signal) => { child.kill(signal); return exited; };
  t.after(() => end('SIGINT'));
  const [described] = await Promise.race([once(child.stdout, 'data'), exited.then(() => [])]);
  assert.ok(described, log);
  /** @type {{control: string, ui: string, nodes: {url: string}[]}} */
  const { control, ui, nodes } = JSON.parse(described);

  /** @type {(method: string, url: string, body?: object) => Promise<any>} */
  const call = async (method, url, body) => {
    const response = await fetch(url, { method, body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
    assert.ok(response.ok, await response.clone().text());
    return response.json();
  };
  const status = () => call('GET', `${control}/_wlmsim/ctl/status`);
  return {
    ui, end, status,
    /** Runs wlmsim ctl, and returns all that it has printed. @type {(line: string) => Promise<{code: number, lines: string}>} */
    terminal: (line) => new Promise((resolve) => {
      execFile(String(process.env.WLMSIM_BINARY), ['ctl', '--control', control, ...line.split(' ')],
        (error, out, errors) => resolve({ code: Number(error?.code ?? 0), lines: out + errors }));
    }),
    /** With these flags, another wlmsim up takes this one's place in an open page. */
    samePage: ['--control', new URL(control).host],
    /** @type {(command: string, body?: object) => Promise<any>} */
    ctl: (command, body = {}) => call('POST', `${control}/_wlmsim/ctl/${command}`, body),
    /** @type {(method: string, path: string, body?: object) => Promise<any>} */
    rest: (method, path, body) => call(method, nodes[0].url + path, body),
    /** Lists the groups and the faults. */
    contents: async () => {
      /** @type {{groups?: {name: string, setting: string}[], faults: {description: string}[]}} */
      const { groups = [], faults } = await status();
      return [...groups.map((g) => `${g.name}: ${g.setting}`), ...faults.map((f) => f.description)];
    },
  };
}

/**
 * Opens the page in a new browser, and fails the test on a script error in any of that browser's tabs.
 * @param {TestContext} t
 * @param {string} url
 * @param {import('playwright-core').BrowserContextOptions} options
 */
async function open(t, url, options = {}) {
  const context = await browser.newContext(options);
  context.setDefaultTimeout(120_000);
  /** @type {Error[]} */
  const errors = [];
  context.on('weberror', (e) => errors.push(e.error()));
  t.after(async () => {
    await context.close();
    assert.deepEqual(errors, []);
  });
  return openTab(context, url);
}

/** @type {(context: import('playwright-core').BrowserContext, url: string) => Promise<Page>} */
async function openTab(context, url) {
  const page = await context.newPage();
  await page.goto(url);
  await shows(page, 'h1', / up/);
  return page;
}

/** @type {(page: Page, selector: string, hasText: string | RegExp) => Promise<void>} */
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

/** @type {(page: Page, name: string) => import('playwright-core').Locator} */
const button = (page, name) => page.getByRole('button', { name, exact: true });

/**
 * Presses a button of the registration lag, and returns its finding.
 * @param {Page} page
 * @param {string} name
 */
async function press(page, name) {
  await button(page, name).click();
  await page.locator('#tour-release:enabled').waitFor();
  return page.locator('#findings p').last().innerText();
}

const late = /^wlmsim-demo on m\d: 3 served, 0 throttled, 0 errors\. The limit is not enforced/;
const uncounted = /^wlmsim-demo on m\d: 1 served, 2 throttled \(429: over the node limit\), 0 errors\. Throttled before its counters exist/;
const stillZero = /^Released\. After the lag, m\d had a total_throttled of 0 for wlmsim-demo\. The 2 searches that it throttled/;
const nothingToRelease = /^There was nothing to release\.$/;
const limits = { timeout: 300_000 };

// live.test.mjs has three nodes with fast failure detection.
for (const flags of [['--nodes', '3'], ['--nodes', '1', '--failure-detection', 'fast']]) {
  test(`both demonstrations work on a new cluster, and leave nothing: ${flags.join(' ')}`, limits, async (t) => {
    const cluster = await up(t, ...flags), page = await open(t, cluster.ui);
    assert.match(await press(page, 'Show uncounted 429s'), uncounted);
    // The forms must not offer the demonstration's groups as their default.
    await shows(page, '#groups', 'wlmsim-demo-earlier');
    assert.deepEqual([await page.inputValue('#load-group'), await page.inputValue('#limit [name=group]')], ['', 'analytics']);
    await page.reload();
    assert.match(await press(page, 'Release'), stillZero);
    assert.deepEqual(await cluster.contents(), []);

    assert.match(await press(page, 'Show a late limit'), late);
    // Under another host name, a tab shares no storage with the first.
    const other = await openTab(page.context(), cluster.ui.replace('127.0.0.1', 'localhost'));
    assert.match(await press(other, 'Show a late limit'), late);
    assert.match(await press(page, 'Release'), /^Released\.$/);
    assert.deepEqual(await cluster.contents(), []);
  });
}

test('a demonstration that is refused or fails changes nothing', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1'), page = await open(t, cluster.ui);
  /** @type {(name: string, reason: RegExp) => Promise<void>} */
  const changesNothing = async (name, reason) => {
    const before = await cluster.contents();
    assert.match(await press(page, name), reason);
    assert.deepEqual(await cluster.contents(), before);
    assert.match(await press(page, 'Release'), nothingToRelease);
    assert.deepEqual(await cluster.contents(), before);
  };

  await cluster.rest('PUT', '/_wlm/workload_group', { name: 'all', resiliency_mode: 'soft', resource_limits: { cpu: 1 } });
  await changesNothing('Show a late limit', /create group "wlmsim-demo": .*cpu/i);
  await cluster.rest('DELETE', '/_wlm/workload_group/all');

  await cluster.ctl('limit', { group: 'wlmsim-demo', node_limit: 0 });
  await changesNothing('Show a late limit', /needs the name "wlmsim-demo"/);
  await cluster.rest('DELETE', '/_wlm/workload_group/wlmsim-demo');

  await cluster.ctl('limit', { group: 'demo', node_limit: 2 });
  await changesNothing('Show a late limit', /has a limit for group "demo"\. To see a late limit, first set each limit to 0, or start a cluster without limits/);

  await cluster.ctl('hold', { node: 'm1', step: 'applier.published' });
  await changesNothing('Show uncounted 429s', /needs a cluster without faults/);
  await cluster.ctl('heal');

  await cluster.rest('PUT', '/_wlmsim/throttle', { next: 3 });
  await changesNothing('Show uncounted 429s', /without an injected failure/);
  assert.match((await cluster.status()).injected, /3 more searches/);
  await cluster.rest('DELETE', '/_wlmsim/throttle');

  await cluster.rest('PUT', '/_cluster/settings', { persistent: { 'wlm.workload_group.mode': 'monitor_only' } });
  await changesNothing('Show uncounted 429s', /create group "wlmsim-demo"/);
});

test('Release keeps a hold that the user has put in the demonstration’s place', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1'), page = await open(t, cluster.ui);
  assert.match(await press(page, 'Show uncounted 429s'), uncounted);
  await button(page, 'Heal').click();
  await shows(page, '#groups tr', /^wlmsim-demo1 per node0$/);
  await cluster.ctl('hold', { node: 'm1', step: 'wlm.acquired' });
  assert.match(await press(page, 'Release'), stillZero);
  assert.deepEqual(await cluster.contents(), ['hold m1 at wlm.acquired']);
});

test('a refused demonstration leaves the running one, and Release keeps a group that only has its name', limits, async (t) => {
  const flags = ['--nodes', '1', '--data-dir', join(scratch, 'namesake')];
  const cluster = await up(t, ...flags), page = await open(t, cluster.ui);
  assert.match(await press(page, 'Show uncounted 429s'), uncounted);
  await cluster.ctl('hold', { node: 'm1', step: 'wlm.acquired' });
  const before = await cluster.contents();
  assert.match(await press(page, 'Show uncounted 429s'), /needs a cluster without faults/);
  assert.deepEqual(await cluster.contents(), before);

  await cluster.ctl('heal');
  await cluster.rest('DELETE', '/_wlm/workload_group/wlmsim-demo');
  await cluster.ctl('limit', { group: 'wlmsim-demo', node_limit: 1 });
  assert.match(await press(page, 'Release'), /^Released\.$/);
  assert.deepEqual(await cluster.contents(), ['wlmsim-demo: 1 per node']);
  await cluster.end('SIGKILL');
  assert.deepEqual(await (await up(t, ...flags)).contents(), ['wlmsim-demo: 1 per node']);
});

test('a reload during a demonstration does not get in the way of its release', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1'), page = await open(t, cluster.ui);
  await button(page, 'Show uncounted 429s').click();
  await shows(page, '#faults', 'hold m1');
  await page.reload();
  // The reload undoes the demonstration, unless that has already finished.
  assert.match(await press(page, 'Release'), /^Released|^There was nothing to release/);
  assert.deepEqual(await cluster.contents(), []);
});

test('after a restart, nothing is left of a demonstration, and no result looks current', limits, async (t) => {
  const flags = ['--nodes', '1', '--data-dir', join(scratch, 'data')];
  const first = await up(t, ...flags), page = await open(t, first.ui);
  await first.ctl('limit', { group: 'first', node_limit: 2 });
  await page.fill('#burst [name=takes]', '1ms');
  await button(page, 'Send burst').click();
  await shows(page, '#burst output', 'served');
  assert.match(await press(page, 'Show uncounted 429s'), uncounted);

  await first.end('SIGKILL');
  await shows(page, 'h1', 'No response from wlmsim up');
  assert.equal(await page.locator('#findings').evaluate((e) => getComputedStyle(e).opacity), '0.5');
  const second = await up(t, ...flags, ...first.samePage);
  await shows(page, 'h1', '1 of 1 node up');
  assert.deepEqual(await second.contents(), ['first: 2 per node']);
  assert.equal((await page.locator('#findings, output, #tour-commands').allTextContents()).join(''), '');
  assert.equal(await page.inputValue('#burst [name=takes]'), '1ms');

  // The user's hold has the ID that the demonstration's had.
  await second.ctl('hold', { node: 'm1', step: 'applier.published' });
  assert.match(await press(page, 'Release'), nothingToRelease);
  assert.deepEqual(await second.contents(), ['first: 2 per node', 'hold m1 at applier.published']);
});

test('commands that are pending in two tabs stop neither the polling nor Heal', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1'), first = await open(t, cluster.ui);
  const second = await openTab(first.context(), cluster.ui);
  await cluster.ctl('limit', { group: 'g', node_limit: 100 });
  await cluster.ctl('hold', { node: 'm1', step: 'wlm.acquired' });
  for (const tab of [first, second]) {
    await tab.selectOption('#burst-group', 'g');
    await tab.fill('#burst [name=searches]', '1');
    await tab.fill('#burst [name=takes]', '1ms');
    for (let i = 0; i < 3; i++) await button(tab, 'Send burst').click();
  }
  await shows(second, '#burst output', 'not sent: 4 commands are pending in this browser');
  await shows(second, '#buckets tr', '4 of 100');
  await button(second, 'Heal').click();
  await shows(first, '#burst output', '1 served');
  await button(second, 'Send burst').click();
  await shows(second, '#burst output', '1 served');

  // A browser that blocks site data refuses locks, and commands must still be sent.
  await first.evaluate(() => { navigator.locks.request = () => Promise.reject(new DOMException('blocked', 'SecurityError')); });
  await button(first, 'Set limit').click();
  await shows(first, '#limit output', '✓');
});

test('a refused login says so', limits, async (t) => {
  const flags = ['--nodes', '1', '--secure', join(scratch, 'secrets'), '--admin', 'admin'];
  const first = await up(t, ...flags, '--password', 'the-old-password');
  const page = await open(t, first.ui, { ignoreHTTPSErrors: true, httpCredentials: { username: 'admin', password: 'the-old-password' } });
  await first.end('SIGINT');
  await shows(page, 'h1', 'No response from wlmsim up');
  await up(t, ...flags, ...first.samePage, '--password', 'the-new-password');
  await shows(page, 'h1', 'has refused the login');

  // A browser with a window asks for the password, and meanwhile lets the request with credentials time out.
  await page.evaluate(() => {
    const send = fetch;
    window.fetch = (url, options) => options?.credentials === 'omit' ? send(url, options) : Promise.reject(new DOMException('', 'TimeoutError'));
  });
  assert.match(await page.evaluate('fetchStatus().catch(error => error.message)'), /has refused the login/);
});

test('the cards have the roles, and the recent counts say whose they are', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1', '--coordinators', '1'), page = await open(t, cluster.ui);
  await shows(page, '#node-row li', /^m1 .*· manager, data$/);
  await shows(page, '#node-row li', /^c1 .*· coordinating only$/);
  await cluster.ctl('kill', { node: 'c1' });
  await shows(page, '#node-row li', /^c1 .*killed.*· coordinating only/);
  await shows(page, '#recent h2', 'Last 10 seconds as the nodes saw them');
  await button(page, 'Start load').click();
  await shows(page, '#recent h2', 'Last 10 seconds of the loads, as their clients saw them');
});

test('a form does only what the user has asked for', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1', '--coordinators', '1'), page = await open(t, cluster.ui);
  for (const group of ['a', 'b']) await cluster.ctl('limit', { group, node_limit: 5 });
  await shows(page, '#load-group', 'b');
  // A click's effects on the form are there when the click returns, so the following checks need not wait.
  const submits = await page.evaluateHandle(() => {
    /** @type {string[]} */
    const forms = [];
    addEventListener('submit', (event) => forms.push(/** @type {Element} */ (event.target).id));
    return forms;
  });

  await t.test('a double click injects one fault', async () => {
    await page.selectOption('#fault [name=command]', 'slow');
    await page.fill('#fault [name=latency]', '1ms');
    await button(page, 'Run').dblclick();
    await shows(page, '#fault output', '✓ fault f1 started');
    assert.deepEqual(await submits.jsonValue(), ['fault']);
    assert.equal((await cluster.status()).faults.length, 1);
    await cluster.ctl('heal');
  });

  await t.test('a double click starts one load, and Enter in a field does not stop it', async () => {
    await button(page, 'Start load').dblclick();
    for (const field of ['user', 'group', 'rate']) await page.press(`#load [name=${field}]`, 'Enter');
    await page.keyboard.press('Escape');
    assert.deepEqual(await submits.jsonValue(), ['fault', 'load']);
    await shows(page, '#load output', /^Running.* [1-9]\d* served/);
    assert.equal((await cluster.status()).loads.length, 1);
  });

  await t.test('neither a load nor a typed limit moves to another group when its own is deleted', async () => {
    await page.fill('#limit [name=node_limit]', '9');
    await cluster.rest('DELETE', '/_wlm/workload_group/a');
    await shows(page, '#load output', /^Running.*group named "a"/);
    await page.locator('#load-group option:checked', { hasText: '(missing) a' }).waitFor({ state: 'attached' });
    assert.equal(await page.inputValue('#limit [name=group]'), 'a');
    await button(page, 'Stop load').press('Enter');
    await shows(page, '#load output', /^Stopped/);
    await page.press('#load [name=rate]', 'Enter');
    await shows(page, '#load output', /^✕ no running node has a group named "a"/);
  });
});

test('every tab shows what wlmsim up reports', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1'), page = await open(t, cluster.ui), other = await openTab(page.context(), cluster.ui);

  await t.test('Release says if there was nothing to release', async () => {
    assert.match(await press(page, 'Release'), nothingToRelease);
  });

  await t.test('names that differ only in spaces are one group, or look different', async () => {
    for (const name of ['shop', 'shop ']) {
      await page.fill('#limit [name=group]', name);
      await page.fill('#limit [name=node_limit]', String(name.length));
      await button(page, 'Set limit').click();
      await shows(page, '#groups tr', `shop${name.length} per node`);
    }
    assert.deepEqual(await cluster.contents(), ['shop: 5 per node, by username']);

    await cluster.ctl('limit', { group: 'shop ', node_limit: 1 });
    await shows(page, '#groups tr', /^"shop "1 per node/);
    assert.deepEqual(await page.locator('#load-group option').allTextContents(), ['shop', '"shop "', '(use rules)']);
  });

  await t.test('the advice on a late limit works, and the demonstration ends in both tabs', async () => {
    assert.match(await press(page, 'Show a late limit'), /first set each limit to 0/);
    for (const name of ['shop', 'shop ']) {
      await page.fill('#limit [name=group]', name);
      await page.fill('#limit [name=node_limit]', '0');
      await button(page, 'Set limit').click();
      await shows(page, '#limit output', /✓ group "shop ?" has no limit/);
    }
    assert.match(await press(page, 'Show a late limit'), late);
    await shows(other, '#findings', late);
    await button(other, 'Heal').click();
    await shows(page, '#findings', /errors\. The lag has ended/);
    assert.match(await press(other, 'Release'), /^Released\.$/);
    await shows(page, '#findings', /^Released\.$/);
  });

  await t.test('a stopped load has the totals that its node has counted, with its last searches', async () => {
    await cluster.ctl('limit', { group: 'shop', node_limit: 1, by: 'group' });
    await page.selectOption('#load-group', 'shop');
    await page.fill('#load [name=rate]', '100/s');
    for (const name of ['ctl-1', 'ctl-2']) {
      const [before] = (await cluster.status()).nodes;
      // The hold keeps one search in flight until the load has been stopped.
      await cluster.ctl('hold', { node: 'm1', step: 'wlm.acquired' });
      await button(page, 'Start load').click();
      await shows(other, '#load output', new RegExp(`^Running\\. ${name}: 0 served, [1-9].* in flight`));
      await button(page, 'Stop load').click();
      await shows(page, '#load output', new RegExp(`^Stop\\w+\\. ${name}`));
      await cluster.ctl('heal');

      for (const tab of [page, other]) await shows(tab, '#load output', new RegExp(`^Stopped\\. ${name}`));
      const [after] = (await cluster.status()).nodes;
      for (const tab of [page, other]) {
        const text = await tab.innerText('#load output');
        assert.match(text, new RegExp(`: ${after.served - before.served} served, ${after.throttled - before.throttled} throttled`));
        assert.doesNotMatch(text, /in flight/);
      }
    }
    assert.deepEqual(await other.locator('#loads code').allTextContents(), ['ctl-1', 'ctl-2']);
  });

  await t.test('a load ends when its tab closes', async () => {
    const third = await openTab(page.context(), cluster.ui);
    await button(third, 'Start load').click();
    await shows(other, '#load output', /^Running\. ctl-3/);
    await third.close();
    await shows(other, '#load output', /^Stopped\. ctl-3/);
  });

  await t.test('every form says that wlmsim up is gone', async () => {
    await button(other, 'Start load').click();
    await shows(page, '#load output', /^Running\. ctl-4/);
    await cluster.end('SIGKILL');
    const gone = /^✕ wlmsim up did not respond/;
    await shows(other, '#load output', gone);
    await shows(page, '#load output', /^Last seen before wlmsim up stopped responding\. ctl-4/);
    for (const [name, form] of [['Set limit', 'limit'], ['Start load', 'load'], ['Run', 'fault'], ['Send burst', 'burst']]) {
      await button(page, name).click();
      await shows(page, `#${form} output`, gone);
    }
    assert.match(await press(page, 'Release'), gone);
  });
});

/**
 * Fills in a form and submits it.
 * @param {Page} page
 * @param {string} form
 * @param {Record<string, string>} fields
 */
async function submit(page, form, fields) {
  for (const [name, value] of Object.entries(fields)) {
    const field = page.locator(`#${form} [name=${name}]`);
    await (await field.evaluate((e) => e.tagName) === 'SELECT' ? field.selectOption(value) : field.fill(value));
  }
  await page.click(`#${form} button`);
}

test('ctl and the page conclude the same of a command beside a fault', limits, async (t) => {
  const cluster = await up(t, '--nodes', '3', '--profile', '3.11', '--setting', 'cluster.publish.timeout=2s'), page = await open(t, cluster.ui);
  /** @type {{leader: string, nodes: {name: string}[]}} */
  const { leader, nodes } = await cluster.status();
  const follower = nodes.find((n) => n.name !== leader)?.name;
  /** @type {(group: string, node_limit: number, more?: object) => Promise<any>} */
  const limit = (group, node_limit, more) => cluster.ctl('limit', { group, node_limit, ...more });
  /** Two runs of a command differ in their counts, times, IDs and line breaks. @param {string} text */
  const words = (text) => text.replace(/--control \S+|[✓✕]/g, '').replace(/\d[\d,.]*/g, 'N').replace(/\s+/g, ' ').trim();

  /** @type {{name: string, before: () => Promise<unknown>, line: string, form: string, fields: Record<string, string>, says: RegExp, fails?: boolean}[]} */
  const rows = [{
    name: 'a limit in monitor mode',
    before: async () => { await limit('watched', 1); await cluster.rest('PUT', '/_wlm/workload_group/watched', { resiliency_mode: 'monitor' }); },
    line: 'limit watched 2', form: 'limit', fields: { group: 'watched', node_limit: '2' }, says: /warning: .*monitor/,
  }, {
    name: 'no limit, for a group with a shared limit', before: () => limit('pooled', 1, { shared_limit: 4 }),
    line: 'limit pooled 0', form: 'limit', fields: { group: 'pooled', node_limit: '0' }, says: /its shared_limit of 4 was removed too/,
  }, {
    name: 'a burst with injected 429s',
    before: async () => { await limit('wide', 50); await cluster.rest('PUT', '/_wlmsim/throttle', { next: 10 }); },
    line: 'burst m1 --group wide --takes 10ms', form: 'burst', fields: { group: 'wide', node: 'm1', takes: '10ms' }, says: /warning: when the burst began: .*inject/,
  }, {
    name: 'a burst that waits in a queue', before: () => limit('queued', 1, { queue: 3 }),
    line: 'burst m1 --group queued --takes 300ms', form: 'burst', fields: { group: 'queued', takes: '300ms' }, says: /3 searches waited/,
  }, {
    name: 'a pause of the leader', before: () => cluster.ctl('heal'),
    line: 'pause leader', form: 'fault', fields: { command: 'pause', node: 'leader' }, says: /about 33 s .* about 64 s/,
  }, {
    name: 'a load that is skipped', before: async () => { await cluster.ctl('heal'); await cluster.ctl('pause', { node: 'all' }); },
    line: 'load --group wide --rate 1000/s --for 6s', form: 'load', fields: { group: 'wide', rate: '1000/s', for: '6s' }, says: /warning: skipped \d+/, fails: true,
  }, {
    name: 'a limit that a follower lacks',
    before: async () => { await cluster.ctl('heal'); await limit('wide', 2); await cluster.ctl('partition', { sides: [[follower], ['rest']] }); },
    line: 'limit wide 9', form: 'limit', fields: { group: 'wide', node_limit: '9' }, says: /^✕ the limit is stored, but it is not in force on m\d/, fails: true,
  }];
  for (const { name, before, line, form, fields, says, fails = false } of rows) {
    await t.test(name, async () => {
      await before();
      await submit(page, form, fields);
      if (form === 'load') await shows(page, '#load output', /^Ended/);
      const conclusion = page.locator(`#${form} .conclusion`);
      const parts = await conclusion.locator('> *').first().waitFor().then(() => conclusion.locator('> *').allTextContents());
      assert.match(parts.join('\n'), says);
      assert.equal(await conclusion.locator('.failure').count(), Number(fails));

      await before();
      const { code, lines } = await cluster.terminal(line);
      assert.equal(code, fails ? 3 : 0, lines);
      for (const part of parts) assert.ok(words(lines).includes(words(part)), `ctl has not printed "${part}":\n${lines}`);
      for (const warning of words(lines).match(/warning: (\S+ ){3}/g) ?? []) assert.ok(words(parts.join(' ')).includes(warning), `the page lacks "${warning}"`);
    });
  }
});

test('the forms and the faults say what the user has chosen', limits, async (t) => {
  const cluster = await up(t, '--nodes', '3'), page = await open(t, cluster.ui);

  await t.test('"Per" outlasts a limit of 0', async () => {
    for (const [node_limit, setting] of [['2', 'g2 per node, by username'], ['0', 'gno limit'], ['3', 'g3 per node, by username']]) {
      await submit(page, 'limit', { group: 'g', node_limit });
      await shows(page, '#groups tr', setting);
      await shows(page, '#limit output', '✓');
    }
  });

  await t.test('a chosen "Per" stays for a new group, but does not change an existing one', async () => {
    await page.fill('#limit [name=group]', 'other');
    await page.selectOption('#limit [name=by]', 'role');
    await page.fill('#limit [name=group]', 'g');
    assert.equal(await page.inputValue('#limit [name=by]'), 'username');
    await submit(page, 'limit', { group: 'teams' });
    await shows(page, '#limit output', /created group "teams" .* for each role/);
  });

  await t.test('a number that is too large gets a sentence', async () => {
    await submit(page, 'limit', { node_limit: '1e30' });
    await shows(page, '#limit output', /node_limit must be a whole number/);
  });

  await t.test('each fault has one line, and none is cut off', async () => {
    await cluster.ctl('pause', { node: 'all' });
    for (let i = 1; i <= 5; i++) await cluster.ctl('slow', { sides: [['m1'], ['rest']], latency: `${i}ms` });
    await shows(page, '#faults', 'Fault f6');
    assert.equal(await button(page, 'Heal').count(), 6);
    await shows(page, '#faults p', 'pause m1, pause m2, pause m3');
    assert.ok(await page.locator('#faults').evaluate((box) => box.scrollHeight <= box.clientHeight));
  });

  await t.test('the advice to heal goes with the faults', async () => {
    assert.match(await press(page, 'Show uncounted 429s'), /heal yours first/);
    await cluster.ctl('heal');
    await page.locator('#findings p').waitFor({ state: 'detached' });
  });
});

test('the untouched limit form works without principals', limits, async (t) => {
  const cluster = await up(t, '--nodes', '1', '--no-principals'), page = await open(t, cluster.ui);
  await button(page, 'Set limit').click();
  await shows(page, '#limit output', '✓ created group "analytics" with node_limit 2 for the whole group');
});
