// What a report shows in a real Chromium if its server blocks scripts. The Go test TestPagesWithoutScripts serves
// the reports at WLMSIM_PAGES_URL, each with the Content-Security-Policy that the query names.
import assert from 'node:assert/strict';
import test, { after } from 'node:test';
import { chromium } from 'playwright-core';

const jenkins = "sandbox allow-same-origin; default-src 'none'; img-src 'self'; style-src 'self';";
const browser = await chromium.launch({ executablePath: process.env.WLMSIM_CHROMIUM });
const page = await browser.newPage();
after(() => browser.close());

/** @param {string} kind */
async function open(kind, policy = jenkins) {
  await page.goto(`${process.env.WLMSIM_PAGES_URL}/${kind}/?policy=${encodeURIComponent(policy)}`);
  return { title: await page.innerText('h1'), rows: await page.locator('li').allInnerTexts(), text: await page.innerText('body') };
}

for (const policy of [jenkins, "sandbox; default-src 'none'", "default-src 'self'"]) {
  test(`the verdicts are listed, failures first, under ${policy}`, async () => {
    const { title, rows, text } = await open('failed', policy);
    assert.equal(title, '1 of 2 did not pass');
    assert.equal(rows.length, 2);
    assert.match(rows[0], /^Failed \(.*<i>burst\.yaml, groups\.g\.node_limit=1, .*load\.app\.throttled/);
    assert.match(rows[1], /^Passed \(.*node_limit=3/);
    assert.match(text, /download this file and open it from your disk/);
  });
}

test('a reproduced bug is named', async () => {
  const { title, rows, text } = await open('bug');
  assert.match(text, /Profile "submitted" imitates the pull request/);
  assert.doesNotMatch(text, /reviewed/);
  assert.match(title, /reproduced a known bug/);
  assert.match(rows[0], /^Passed, and reproduced 2 known bugs .*another user or role/);
});

test('the answer of size is not called passed', async () => {
  const { rows, text } = await open('size');
  assert.match(rows[0], /^Answer\b.*node_limit\D+3/);
  assert.match(rows[0], /^PUT \/?_wlm\/workload_group/m);
  assert.doesNotMatch(text, /passed/i);
});

test('an interrupted campaign says so', async () => {
  const { title, rows } = await open('stopped');
  assert.match(title, /the campaign was stopped$/);
  assert.match(rows[0], /^Failed/);
});

for (const policy of ['', 'sandbox allow-scripts']) {
  test(`the scripts replace the list under the policy "${policy}"`, async () => {
    for (const kind of ['failed', 'bug', 'size']) {
      await open(kind, policy);
      await page.waitForFunction(() => document.body.dataset.drawn === '#');
      assert.doesNotMatch(await page.innerText('main'), /download this file/);
    }
  });
}
