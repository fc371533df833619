// What the pages say first, in a real Chromium: headlines, profiles side by side, and the figures of size.
// Their folders are in WLMSIM_PAGES; the Go test TestThePages/headlines writes them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import test from 'node:test';
import { drawn, folder, open, page } from './tab.mjs';

test('the first screen has the four bugs of the review beside their fixes', async () => {
  await open('review');
  assert.equal(await page.innerText('h1'), 'All 8 passed; 4 reproduced a known bug');
  const tables = await page.locator('.side-by-side').all();
  const wanted = [
    /^A search over the limit is admitted, .*\t200; .*\t429 /s,
    /^A throttled search is counted against the default group .*DEFAULT_WORKLOAD_GROUP.*\t.*not counted/s,
    /^A user or role name leaves its node, .*Every step has the same result/s,
    /^A search counts against the limit of another user or role, .* as a,b .*\t429 .*\t200/s,
  ];
  assert.equal(tables.length, wanted.length);
  for (const [i, table] of tables.entries()) {
    assert.match(await table.locator('tbody').innerText(), wanted[i]);
    assert.deepEqual(await table.locator('.bug').first().locator('td').allInnerTexts(), ['! reproduced', '✓ not reproduced']);
    assert.ok(await table.evaluate((e) => e.getBoundingClientRect().bottom <= innerHeight), `table ${i + 1} is cut off`);
  }
  assert.equal(await page.locator('.side-by-side .bug').count(), 4);
  assert.match(await page.innerText('h1 + p'), /^Profile "submitted" imitates the pull request .* before code review\. Profile "reviewed" .* comments applied\.$/);
  assert.equal(await page.locator('#list').getByText('! known bug').count(), 4);
});

test('the tables of profiles are accessible, and do not widen the page of a phone', async () => {
  await page.setViewportSize({ width: 400, height: 800 });
  await open('review');
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0);
  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const serious = `axe.run({resultTypes: ['violations']}).then(r => r.violations.filter(v => /serious|critical/.test(v.impact)).map(v => v.id))`;
  assert.deepEqual(await page.evaluate(serious), []);
  await page.setViewportSize({ width: 1280, height: 800 });
});

test('a headline states the bug once, and links to the same run under the other profile', async () => {
  await open('review', '#run=1');
  assert.match(await page.innerText('h1'), /^Passed, and reproduced a known bug:\s+A search over the limit is admitted, [^\n]*is being changed\.$/);

  await open('review', '#run=7');
  assert.doesNotMatch(await page.innerText('h1'), /does not merge/);
  assert.match(await page.innerText('#subtitle'), /^The file’s description: /);
  assert.match(await page.innerText('#origin'), /File .*a-comma-does-not-merge-users.yaml, profile submitted/);
  await page.locator('#origin').getByRole('link', { name: 'reviewed' }).click();
  await drawn('#run=8');
  assert.equal(await page.innerText('h1'), 'Passed: 1 of 3 searches was throttled');
});

test('an exploration names each known bug in its table of outcomes', async () => {
  await open('explored');
  const rows = await page.locator('#outcomes tbody tr').allInnerTexts();
  for (const bug of ['A throttled search is counted against the default group', 'A search over the limit is admitted']) {
    assert.equal(rows.filter((text) => text.startsWith('known bug') && text.includes(bug)).length, 1, bug);
  }
});

test('the page of size has the figures of the terminal', async () => {
  await open('size');
  /** @param {string} text */
  const figures = (text) => text.match(/[\d.]+(% ±[\d.]+|%| m?s)/g)?.sort();
  // The terminal splits a wide table, and repeats the limit at the start of each part.
  const lines = readFileSync(`${folder}/size.txt`, 'utf8').split('\n');
  const printed = ['1', '3', 'none'].map((limit) => lines.filter((line) => line.startsWith(`${limit}  `)).join(' '));
  const rows = await page.locator('table.sizes:not(.users) tbody tr').allInnerTexts();
  // The last two columns of the terminal are about users, who have a table of their own on the page.
  assert.deepEqual(rows.map(figures), printed.map((line) => figures(line.replace(/[\d.]+%( \(user-\d+\))? +[\d.]+%$/, ''))));
  assert.match(await page.innerText('table.sizes thead'), /g rejected/);
});
