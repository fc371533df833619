// What particular pages say and do, in a real Chromium. The Go test TestThePages/kinds writes the pages.
import assert from 'node:assert/strict';
import test from 'node:test';
import { drawn, open, page } from './tab.mjs';

/** @param {string} selector */
const texts = (selector) => page.locator(selector).allInnerTexts();

/** @param {string} query */
async function find(query) {
  await page.getByLabel('Find').fill(query);
  await drawn(`#${new URLSearchParams({ find: query })}`);
}

test('size highlights the recommended limit, and not the one that would do for the file as it is', async () => {
  await open('size-guessed');
  assert.match(await page.innerText('h1'), /^Start with node_limit 8 /);
  assert.deepEqual(await texts('tr.best a, tr.current a'), ['8']);
  assert.ok((await texts('table.sizes a')).includes('6 (as logged)'));
});

test('size highlights the closest limit to a missed goal, but none if it withholds its answer', async () => {
  await open('size-closest');
  assert.deepEqual(await texts('tr.best a'), ['2 (closest)']);
  const withheld = ['no-goal', 'missed-without-groups', 'no-limit-needed', 'enforced', 'unknown-users', 'few-polled', 'failing',
    'missed-with-steps', 'too-few'];
  for (const kind of withheld) {
    await open(`size-${kind}`);
    assert.deepEqual(await texts('tr.best'), [], kind);
  }
});

test('size offers the advised command to copy, and marks a p95 that lost searches spoil', async () => {
  await open('size-missed-with-steps');
  assert.match(await page.innerText('.sentences pre'), /^wlmsim\s+run\s/);
  await open('size-too-few');
  assert.doesNotMatch(await page.innerText('h1'), /seeds/);
  assert.match(await page.innerText('.sentences pre'), /^wlmsim\s+size\s.*--seeds 1\.\.\d+/s);
  await open('size-lost');
  assert.match(await page.innerText('table.sizes .fault >> nth=0'), /^✕/);
});

test('size names its columns and its lines, and has a sentence above each request', async () => {
  await open('size-no-groups');
  assert.deepEqual(await texts('table.sizes a'), ['as in the file', 'no limit']);
  await open('size-two-groups');
  assert.deepEqual((await texts('table.sizes th')).slice(0, 2), ['jobs.node_limit', 'web.node_limit']);
  await open('size-warning');
  assert.match(await page.innerText('p:has(+ pre) >> nth=0'), /^[A-Z].*\w\.$/);
});

test('a bug that a switch has turned on names the switch, unless the profile has the bug anyway', async () => {
  const note = /\(turned on by switch missing_counters=default_group\)/;
  await open('run-switch');
  for (const cells of ['.side-by-side .bug >> nth=0 >> td', '#list .what']) {
    assert.deepEqual((await texts(cells)).map((text) => note.test(text)), [true, false], cells);
  }
  await open('run-switch', '#run=1');
  assert.match(await page.innerText('h1'), note);
  await open('run-switch', '#run=2');
  assert.doesNotMatch(await page.innerText('main'), /turned on by/);
  await open('run-switch-seeds');
  assert.match(await page.innerText('#list'), /known bug\s+turned on by a switch/);
});

/** Draws the overview's first chart again, and returns the letters above it. */
const drawnLetters = () => page.evaluate(`{
  const letters = new Set(), {fillText} = CanvasRenderingContext2D.prototype;
  CanvasRenderingContext2D.prototype.fillText = function (text, ...place) {
    if (/^[A-Z]+$/.test(text)) letters.add(text);
    fillText.call(this, text, ...place);
  };
  shown = undefined;
  draw().then(() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done([...letters])))));
}`);

test('a fault that repeats 150 times has one mark, and the crash after it has its own', async () => {
  await open('run-flapping');
  const [repeated, crash] = await texts('#changes li');
  assert.match(repeated, /, at least \d+ times, from 1 s to 15\.93 s$/);
  assert.match(crash, /^crash of m1, from 17 s/);
  assert.match(await page.innerText('.causes'), /^Errors by cause: .*status 503/);
  assert.match(await page.innerText('#changes p'), /^The charts omit \d+ further occurrences/);
  assert.deepEqual((await drawnLetters()).slice(0, 2), ['A', 'B']);
});

test('each of 30 distinct changes has a letter and a name', async () => {
  await open('run-many-changes');
  await page.locator('#changes summary').click();
  assert.match(await page.locator('#changes li:visible').nth(29).innerText(), /^put_group web node_limit=30, at 3 s$/);
  assert.deepEqual((await drawnLetters()).slice(25), ['Z', 'AA', 'AB', 'AC', 'AD']);
});

test('a few repetitions keep their own times', async () => {
  await open('run-few-changes');
  assert.deepEqual(await texts('#changes .when'), ['at 1 s', 'at 2 s']);
});

test('a run or an exploration that never started gives its reason', async () => {
  const reason = /group "g" is invalid under profile reviewed/;
  for (const kind of ['run-never-started', 'explore-never-started']) {
    await open(kind);
    assert.match(await page.innerText('#list .what >> nth=0'), reason);
    assert.doesNotMatch(await page.innerText('main'), /only the metrics/);
    await open(kind, '#run=2');
    assert.match(await page.innerText('h1'), reason);
    assert.doesNotMatch(await page.innerText('main'), /add --out|output directory/);
  }
});

test('a run whose events are not on the page says how to get them', async () => {
  await open('run-seeds', '#run=12');
  assert.match(await page.innerText('#step-by-step'), /add --out to the command below/);
});

test('Find finds exactly one seed, and parts of other words', async () => {
  await open('run-seeds');
  for (const [query, rows] of Object.entries({ 'seed 1': 1, 'Seed  12 qui': 1, 'seed 13': 0, 'uie pass': 12 })) {
    await find(query);
    assert.equal(await page.locator('#list a').count(), rows, query);
  }
});

test('a large seed is exact in the list, in Find, and in the heading and the title of its run', async () => {
  await open('run-large-seeds');
  await find('quiet');
  assert.deepEqual(await texts('#list td.num'), ['9007199254740993', '9007199254740994', '9007199254740995']);
  await find('seed 9007199254740995');
  await page.locator('#list a').click();
  await drawn('#run=3');
  assert.match(await page.innerText('#origin'), /, seed 9007199254740995,/);
  assert.match(await page.title(), /, seed 9007199254740995\)$/);
});

test('the heading of an exploration, or of the default seed, names no seed', async () => {
  for (const kind of ['run-passed', 'explore-passed']) {
    await open(kind);
    assert.doesNotMatch(await page.innerText('#origin') + await page.title(), /seed/, kind);
  }
});

test('failed files with the same name show their paths', async () => {
  await open('run-failed');
  assert.deepEqual(await texts('#list code'), ['a/same.yaml', 'b/same.yaml']);
});

/** Presses Enter, and waits until the page has drawn the address to which that leads. */
async function pressEnter() {
  const before = await page.evaluate(() => location.hash || '#');
  await page.keyboard.press('Enter');
  await page.waitForFunction((hash) => document.body.dataset.drawn !== hash, before);
}

test('Next keeps the focus, up to the last row', async () => {
  for (const kind of ['run-passed', 'explore-passed']) {
    await open(kind, '#step=1');
    const next = page.getByRole('button', { name: 'Next →' });
    await next.focus();
    do {
      await pressEnter();
      assert.deepEqual(await texts(':focus'), ['Next →'], kind);
    } while (await next.isEnabled());
  }
});

test('the link to a line of size or to an outcome keeps the focus', async () => {
  for (const [kind, links] of [['size-closest', 'table.sizes a'], ['explore-passed', '#outcomes a']]) {
    await open(kind);
    await page.locator(links).last().focus();
    await pressEnter();
    assert.equal(await page.locator(`${links}:focus`).getAttribute('aria-current'), 'true', kind);
  }
});

test('a script error is shown on the page', async () => {
  await open('run-passed');
  await page.evaluate(`dispatchEvent(new PromiseRejectionEvent('unhandledrejection', {promise: Promise.resolve(), reason: '<b>why</b>'}))`);
  assert.match(await page.innerText('main'), /^A bug in wlmsim has stopped this page: <b>why<\/b>/);
});

test('a failed exploration opens on the schedule that the terminal prints, at the violation', async () => {
  await open('explore-step-failed');
  assert.deepEqual(await texts('#outcomes tr.current code'), ['b×3 a×7 c×7 b×7']);
  assert.match(await page.innerText('#steps [aria-current]'), /a.*gets 429/s);
  assert.match(await page.innerText('#node .fault'), /status is 429, expected 200/);
  await open('explore-three-failures');
  assert.match(await page.innerText('#node .fault'), /search a: status is 429/);
});

test('the filter for a group has the errors of an outage, and clearing it keeps the place', async () => {
  await open('run-outage', '#group=shop');
  await page.locator('#series .u-legend', { hasText: 'errors (45)' }).waitFor();
  assert.match(await page.innerText('main'), /Without a filter, the attempts are: 94 served, 45 errors\./);
  const filter = page.getByLabel('Group');
  await filter.scrollIntoViewIfNeeded();
  await filter.selectOption('');
  await drawn('#');
  assert.ok(await page.evaluate(() => scrollY) > 0);
});

test('profiles whose 429s have different texts say so', async () => {
  await open('run-texts');
  assert.match(await page.innerText('.side-by-side'), /the texts of the 429s differ/);
});

test('Find says if nothing matches', async () => {
  await open('run-seeds');
  await find('nothing like this');
  assert.match(await page.innerText('main'), /No result matches “nothing like this”/);
});

test('size explains its columns as the terminal does', async () => {
  await open('size-failing');
  assert.match(await page.innerText('#legend'), /The column "rejected" is/);
});
