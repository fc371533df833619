// The live page in a real Chromium, after the README's steps. WLMSIM_URL is the node that got their
// searches, and WLMSIM_PROFILE is the cluster's profile. With WLMSIM_SCREENSHOTS, a picture goes into that directory.
import assert from 'node:assert/strict';
import test, { after } from 'node:test';
import { chromium } from 'playwright-core';

const profile = process.env.WLMSIM_PROFILE;
const browser = await chromium.launch({ executablePath: process.env.WLMSIM_CHROMIUM, args: ['--no-sandbox'] });
after(() => browser.close());
const page = await browser.newPage({ viewport: { width: 1400, height: 1000 } });
/** @type {string[]} */
const errors = [];
// The cluster has a limit, so it refuses to show a late one, and the browser logs that response.
page.on('console', (m) => { if (!m.location().url.endsWith('/demo/late-limit')) errors.push(m.text()); });
page.on('pageerror', (e) => errors.push(e.message));
await page.goto(`${process.env.WLMSIM_URL}/_wlmsim/ui`);

/** @type {(selector: string, hasText: string | RegExp) => Promise<void>} */
const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

/**
 * Presses a button of the registration lag, and returns its finding.
 * @param {string} name
 */
async function press(name) {
  await page.getByRole('button', { name, exact: true }).click();
  await page.locator('#tour-release:enabled').waitFor();
  return page.locator('#findings p').last().innerText();
}

const miscounted = profile === 'submitted' ? 'Counted for the wrong group' : 'Throttled before its counters exist';

test('the page has the profile and the README’s counts', async () => {
  await page.getByText('Totals since the start').click();
  await shows('#searches tr', /^m110005000$/);
  await shows('#groups tr', /^analytics10 per node, by username5 on m1$/);
  assert.equal(await page.locator('#profile').innerText(), `, profile ${profile}`);
});

test('a later group is throttled in the registration lag', async () => {
  assert.match(await press('Show uncounted 429s'), new RegExp(`^wlmsim-demo on m\\d: 1 served, 2 throttled \\(429: over the node limit\\), 0 errors\\. ${miscounted}`));
  assert.match(await press('Release'), /^Released/);
});

test('only 3.10 offers to show a late limit', async () => {
  assert.equal(await page.locator('#tour-first').isVisible(), profile === '3.10');
  if (profile !== '3.10') return;
  assert.match(await press('Show a late limit'), /this cluster has a limit for group "analytics"\./);
});

test('a group can be added after the demonstrations', async () => {
  await page.fill('#limit [name=group]', 'later');
  await page.fill('#limit [name=node_limit]', '1');
  await page.getByRole('button', { name: 'Set limit' }).click();
  await shows('#limit output', '✓ created group "later" with node_limit 1');
});

// The recent searches can include the five 429s of the burst before.
for (const { group, want, recentCauses } of [
  { group: 'analytics', want: '10 served, 5 throttled', recentCauses: /429s by cause: \d+ node limit(\.|$)/ },
  { group: 'later', want: '1 served, 14 throttled', recentCauses: /429s by cause: (1[4-9]|2\d) node limit(\.|$)/ },
]) {
  test(`a burst joins ${group}, whatever the rule says`, async () => {
    await shows('#groups tr', /^analytics10 per node/);
    await shows('#groups tr', /^later1 per node/);
    await page.selectOption('#burst-group', group);
    await page.fill('#burst [name=searches]', '15');
    await page.getByRole('button', { name: 'Send burst' }).click();
    // This comes first, because the 429s are among the recent searches for only ten seconds.
    await shows('#recent', recentCauses);
    await shows('#burst output', 'served');
    assert.equal(await page.innerText('#burst output b'), `${want} (429: over the node limit), 0 errors`);
  });
}

test('the page agrees with the status, and knows every cause', async () => {
  const { nodes } = await (await fetch(new URL('/_wlmsim/ctl/status', page.url()))).json();
  for (const { name, served, throttled, causes } of nodes) {
    await shows('#searches tr', new RegExp(`^${name}${served}00${throttled}000$`));
    assert.deepEqual(causes ?? { node_limit: 0 }, { node_limit: throttled });
  }
  if (process.env.WLMSIM_SCREENSHOTS) await page.screenshot({ path: `${process.env.WLMSIM_SCREENSHOTS}/${profile}.png`, fullPage: true });
  assert.deepEqual(errors, []);
});
