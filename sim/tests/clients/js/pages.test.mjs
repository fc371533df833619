// The pages that --out writes, in a real Chromium. Their folders are in WLMSIM_PAGES, by
// kind; the Go test TestThePages writes them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import test, { after, before } from 'node:test';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

const folder = process.env.WLMSIM_PAGES;
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
// Contexts and tabs are slow to create. The pages store nothing, so the tests can share them.
const idleTabs = [];
let browser, context;
before(async () => {
  browser = await chromium.launch({ executablePath: process.env.WLMSIM_CHROMIUM, args: ['--no-sandbox'] });
  context = await browser.newContext();
});
after(() => browser.close());

// open opens a page, and fails the test on any error and any request but for the file itself.
const open = async (t, kind, hash = '', { colorScheme = 'light', viewport = { width: 1400, height: 1000 } } = {}) => {
  const page = idleTabs.pop() ?? await context.newPage();
  await page.emulateMedia({ colorScheme });
  await page.setViewportSize(viewport);
  const wrong = [], url = pathToFileURL(`${folder}/${kind.endsWith('.html') ? kind : kind + '/index.html'}`).href;
  page.on('console', (m) => wrong.push(m.text()));
  page.on('pageerror', (e) => wrong.push(e.stack));
  page.on('request', (r) => { if (r.url() !== url && !r.url().startsWith('data:')) wrong.push(`request to ${r.url()}`); });
  await page.goto(url + hash);
  await drawn(page, hash);
  // Charts and scrollable tables are completed by a ResizeObserver, which runs within the first frame.
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
  t.after(async () => {
    await page.removeAllListeners().goto('about:blank');
    idleTabs.push(page);
  });
  t.after(() => assert.deepEqual(wrong, []));
  return page;
};
const drawn = (page, hash) => page.waitForFunction((h) => document.body.dataset.drawn === (h || '#'), hash);
// page.url() can lag behind the page's own location.
const parameter = (page, name) => page.evaluate((n) => new URLSearchParams(location.hash.slice(1)).get(n), name);
const step = async (page) => Number(await parameter(page, 'step'));

for (const [kind, hash, text] of [
  ['race', '', 'Failed: a throttled search is counted against the wrong group'],
  ['cluster', '', 'Passed'],
  ['load', '', 'Failed: p99 latency of quiet is'],
  ['many', '', 'Failed: '],
  ['folder', '', 'All 11 passed'],
  ['folder', '#run=5', 'Passed: \\d+ of \\d+ searches'],
  ['drawn', '', '✕ 12 of 20 did not pass'],
  ['size', '', 'Start with node_limit 3 for each user in group "portal"'],
  ['gallery', '', 'How search throttling affects users'],
  ['gallery/a-late-answer-is-a-refusal.html', '', 'A slow network causes a 429 on an idle cluster'],
]) {
  for (const colorScheme of ['light', 'dark']) {
    for (const width of [400, 1400]) {
      test(`${kind}${hash} in ${colorScheme}, ${width} pixels wide`, async (t) => {
        const page = await open(t, kind, hash, { colorScheme, viewport: { width, height: 900 } });
        assert.match(await page.locator('h1').innerText(), new RegExp(`^${text}`));
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0, 'it scrolls sideways');
        await page.evaluate(axe);
        // Describing and returning every element that passes would take longer than the checks.
        const violations = await page.evaluate(async () => (await window.axe.run({ resultTypes: ['violations'] })).violations);
        const serious = violations.filter((v) => ['serious', 'critical'].includes(v.impact));
        assert.deepEqual(serious.map((v) => `${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`), []);
      });
    }
  }
}

test('a campaign shows each entry once, with a dot for each run', async (t) => {
  const page = await open(t, 'drawn');
  assert.deepEqual(await page.locator('.entry > summary').allInnerTexts(), [
    '✕ failed in 2 of 20 runs: expect short == 200',
    '✕ failed in 10 of 20 runs: expect long == 200',
    '– not checked in 20 of 20 runs: steps.gc',
  ]);
  assert.match(await page.locator('.entry').last().innerText(), /never took effect\n.*\n.*move the step.*\notherwise add seeds, or narrow the range/);
  const entry = page.locator('.entry').nth(1);
  assert.deepEqual(await entry.locator('.drawn-key code').allInnerTexts(), ['steps.boom.at']);
  assert.equal(await entry.locator('.strip .in-entry i').count(), 10);
  assert.equal(await entry.locator('.strip .others i').count(), 10);
  // The window is 756ms..5.819s of ten seconds.
  assert.equal(await entry.locator('.strip b').getAttribute('style'), 'left: 7.5%; width: 50.6%');
  await entry.getByText('No clear window in 1 range').click();
  await entry.locator('.strip .untried').waitFor();
  assert.equal(await entry.locator('.strip .untried i').count(), 10);
});

test('a stopped campaign counts only its finished runs, and names each symptom', async (t) => {
  const page = await open(t, 'stopped');
  const title = await page.locator('h1').innerText();
  assert.match(title, /^✕ \d+ of \d+ did not pass; the campaign was stopped$/);
  const [failed, counted] = title.match(/\d+/g).map(Number);
  const entries = await page.locator('.entry.failed > summary').allInnerTexts();
  assert.deepEqual(entries.map((text) => text.match(/\((.*)\)$/)[1]).sort(), ['status 429', 'status 503']);
  assert.ok(entries.every((text) => text.includes(` of ${counted} runs`)), entries.join());
  assert.equal(entries.reduce((sum, text) => sum + Number(text.match(/\d+/)[0]), 0), failed);
  assert.deepEqual((await page.locator('#list th[scope=rowgroup]').allTextContents()).slice(0, 2), ['Did not pass', 'Stopped']);
});

test('the rows of a campaign add up, and an entry leads to its runs', async (t) => {
  const page = await open(t, 'drawn');
  const rows = await page.locator('#list .what').allInnerTexts();
  assert.deepEqual(rows.map((text) => parseInt(text)), [12, 8]);
  await page.getByRole('link', { name: '18', exact: true }).click();
  await drawn(page, '#run=18');
  assert.match(await page.locator('h1').innerText(), /^Failed: .*short/);
});

test('keys step through a race, and a link opens it at a step', async (t) => {
  const page = await open(t, 'race');
  await page.keyboard.press('ArrowRight');
  const next = await step(page);
  assert.ok(next > 0);
  await drawn(page, await page.evaluate(() => location.hash));
  await page.keyboard.press('ArrowLeft');
  assert.ok(await step(page) < next);
  const linked = await open(t, 'race', '#outcome=2&step=5');
  assert.match(await linked.locator('#steps [aria-current]').innerText(), /^5\n/);
  assert.match(await linked.locator('#outcomes .current').innerText(), /^✕ forbidden\t200/);
});

for (const kind of ['bounds', 'race', 'gone', 'cluster']) {
  for (const by of ['button', 'key']) {
    test(`every row of an exploration is reached backward and forward: ${kind}, by ${by}`, async (t) => {
      const page = await open(t, kind, '#step=9999');
      const rows = page.locator('#steps a'), last = await rows.count() - 1;
      /** @type {(name: string, key: string, want: number) => Promise<void>} */
      const move = async (name, key, want) => {
        await (by === 'key' ? page.keyboard.press(key) : page.getByRole('button', { name }).click());
        await page.waitForFunction(() => document.body.dataset.drawn === location.hash);
        assert.equal(await rows.evaluateAll((all) => all.findIndex((a) => a.hasAttribute('aria-current'))), want);
      };
      assert.ok(last > 5);

      for (let i = last - 1; i >= 0; i--) await move('← Back', 'ArrowLeft', i);
      assert.ok(await page.getByRole('button', { name: '← Back' }).isDisabled());

      for (let i = 1; i <= last; i++) await move('Next →', 'ArrowRight', i);
      assert.ok(await page.getByRole('button', { name: 'Next →' }).isDisabled());
    });
  }
}

test('an exploration opens on a failure, or else on a known bug', async (t) => {
  for (const [kind, want] of [['race', /^✕ /], ['known', /^known bug/], ['fails', /^expected failure/], ['bounds', /^allowed/]]) {
    const page = await open(t, kind);
    assert.match(await page.locator('#outcomes .current').innerText(), want);
    assert.equal(await page.locator('#steps [aria-current]').count(), 1);
  }
});

test('an exploration tells the buckets from before and after a change of by apart', async (t) => {
  const page = await open(t, 'by');
  await page.locator('#steps a', { hasText: 'acquires permit 1 of 1 (bucket 2)' }).click();
  await page.waitForFunction(() => document.body.dataset.drawn === location.hash);
  assert.match((await page.locator('#node .bucket').allInnerTexts()).join('; '), /^., under an earlier limit per username; ., limit 1$/);
});

test('a limit shows who is refused under it', async (t) => {
  const page = await open(t, 'size');
  assert.match(await page.locator('tr.best').innerText(), /^3 ✓/);
  await page.getByRole('link', { name: '1', exact: true }).click();
  await drawn(page, '#line=1');
  assert.match(await page.locator('h2').first().innerText(), /^With node_limit 1, mallory is throttled most/);
});

test('the closest row is marked if no limit meets the goal', async (t) => {
  const page = await open(t, 'missed');
  assert.match(await page.locator('tr.best').innerText(), /\(closest\)/);
});

test('no row is highlighted if no limit is recommended', async (t) => {
  const page = await open(t, 'unsized');
  assert.equal(await page.locator('tr.best, tr.current').count(), 0);
  await page.getByRole('link', { name: '1', exact: true }).click();
  await drawn(page, '#line=1');
  assert.match(await page.locator('h2').first().innerText(), /^With node_limit 1, /);
});

test('a chart raises or removes the limit when it changes, not at the next search', async (t) => {
  const page = await open(t, 'raised');
  const bySecond = 'timelineOf(1).then(({buckets}) => limitIn(buckets[0].limit, {bin: ns => Math.floor(ns / 1e9), bins: 13}))';
  assert.deepEqual(await page.evaluate(bySecond), [null, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, null, null]);
});

test('429s of an unavailable owner are not blamed on the node limit', async (t) => {
  const page = await open(t, 'owner');
  assert.equal(await page.locator('.causes').innerText(), '429s by cause: 4 owner unavailable.');
  await page.locator('#overview').getByText('throttled: owner unavailable (4)').waitFor();
  assert.deepEqual(await page.locator('#permits h3:visible').allInnerTexts(), ['g on all nodes (shared limit): 4 attempts throttled (4 owner unavailable)']);
  await page.getByText('Step by step').click();
  assert.match(await page.locator('#steps').innerText(), /is throttled: the shared bucket’s owner did not respond/);
  assert.doesNotMatch(await page.locator('#steps').innerText(), /permits held/);
});

test('the caption of the permits says that the chart draws peaks, under a node limit and a shared limit', async (t) => {
  const peaks = 'The blue area is the most permits that were held at once in each interval. ';
  const caption = async (kind) => (await open(t, kind)).locator('#permits > p').first().innerText();
  assert.equal(await caption('hang'), `${peaks}A search is throttled if it arrives while its bucket is at the dashed limit.`);
  assert.ok((await caption('owner')).startsWith(`${peaks}A search that finds its node’s bucket at the dashed limit asks for a shared permit.`));
});

test('expectations that were not checked are not folded as passed', async (t) => {
  const page = await open(t, 'hang');
  const summaries = (verdict) => page.evaluate(`checks(Array.from({length: 9}, (_, i) => ({name: 'expect a > ' + i, verdict: '${verdict}', message: ''})))
    .flatMap(part => [...part.querySelectorAll('summary')].map(summary => summary.textContent))`);
  assert.deepEqual(await summaries('passed'), ['9 expectations passed']);
  assert.deepEqual(await summaries('not checked'), []);
});

test('a bucket with permits that no owner counts is shown, although it has throttled nobody', async (t) => {
  const page = await open(t, 'forgot');
  await page.locator('#permits').getByText('A red area has the shared permits of running searches').waitFor();
  const chart = page.locator('#permits figure:visible', { hasText: 'held, but not counted' }).first();
  assert.match(await chart.innerText(), /0 attempts throttled[^]*counted by an owner/);
});

test('a run with loads has no columns of zeros, and folds its steps and the buckets without 429s', async (t) => {
  const page = await open(t, 'owner');
  assert.deepEqual(await page.locator('#loads th.num').allInnerTexts(), ['Sent', 'Served', 'Throttled', 'Throttled %', 'Median', 'p95', 'Max']);
  assert.equal(await page.locator('#steps').isVisible(), false);
  await page.getByText('1 bucket without 429s').click();
  await page.locator('figure', { hasText: 'g on c1: 0 attempts throttled' }).locator('canvas').waitFor();
  await page.locator('#overview .u-over').click();
  await page.locator('#order').waitFor();
  assert.equal(await (await open(t, 'owner', '#at=2')).locator('#steps').isVisible(), true);
});

test('a cause that recurs says so', async (t) => {
  const page = await open(t, 'hang');
  const cause = `{from: 0, to: 30, first: 1, last: 20, throttled: 7, after: 'd1 paused', intermittent: true, description: 'full'}`;
  const text = await page.evaluate(`fullBuckets({explanations: [${cause}]})[1].textContent`);
  assert.match(String(text), /1 to 20 s7On and off, starting after d1 paused: full$/);
});

for (const kind of ['commas', 'live']) {
  test(`the report names the buckets that the pull request charges: ${kind}`, async (t) => {
    const page = await open(t, kind);
    await page.locator('#permits h3').first().waitFor();
    assert.deepEqual(await page.locator('#permits h3').allInnerTexts(), ['admin on c1: 3 attempts throttled', 'Lee on c1: 2 attempts throttled']);
    assert.equal(await page.locator('.causes').innerText(), '429s by cause: 5 node limit.');
    assert.match(await page.innerText('main'), /reproduced 2 known bugs:\s+A user or role name leaves its node, .*\s+A search counts against the limit of another user/);
  });
}

test('the start of a load is marked like a fault', async (t) => {
  const page = await open(t, 'owner');
  assert.match(await page.innerText('#changes'), /load "a" starts, at 2 s/);
});

test('a long hang is explained, and its latency chart has readable labels and a gap', async (t) => {
  const page = await open(t, 'hang');
  assert.match(await page.innerText('#holders'), /1\.\d+ to 13(\.\d+)? s\s+\d+\s+After d1 paused: Group "shop" reached its limit on c1\. Load "checkout" held all 4 permits, waiting for d1 \(paused\)/);
  const canvas = page.locator('figure', { hasText: 'latency of served searches' }).locator('canvas');
  await canvas.waitFor();
  // A line is the only blue in the chart. Nothing was served in the middle of the run.
  const [blueColumns, inkAtLeftEdge] = await canvas.evaluate((c) => {
    const { data } = c.getContext('2d').getImageData(0, 0, c.width, c.height);
    const pixels = (x) => Array.from({ length: c.height }, (_, y) => data.subarray(4 * (y * c.width + x)));
    const hasBlue = (share) => pixels(Math.round(share * c.width)).some(([red, , blue, alpha]) => alpha > 0 && blue > red + 40);
    return [[0.5, 0.91, 0.915, 0.92].map(hasBlue), pixels(0).some(([, , , alpha]) => alpha > 0)];
  });
  assert.equal(blueColumns[0], false, 'a line crosses the outage');
  assert.ok(blueColumns.includes(true), 'no line follows the outage');
  assert.equal(inkAtLeftEdge, false, 'a label of the y axis is cut off');
});

test('the first screen has the headline numbers and the chart of outcomes', async (t) => {
  for (const kind of ['owner', 'load']) {
    const page = await open(t, kind, '', { viewport: { width: 1440, height: 900 } });
    for (const part of ['.numbers', '#overview figure:last-of-type .u-legend']) {
      await page.locator(part).waitFor();
      const { y, height } = await page.locator(part).boundingBox();
      assert.ok(y + height < 900, `${kind}: ${part} ends at ${y + height}`);
    }
  }
});

const desktop = { viewport: { width: 1440, height: 900 } };
/** @type {(locator: import('playwright-core').Locator) => Promise<{top: number, bottom: number}>} */
const boxOf = (locator) => locator.evaluate((e) => e.getBoundingClientRect().toJSON());

for (const [kind, count, rows, title, legend] of [
  ['load', /^\d checks? failed$/, undefined, /^Latency/, /p99 of quiet/],
  ['many', /^7 checks failed/, 3, /^Latency/, /^\s*p99 of most\s+p50 of (long_name_)+\s*$/],
  ['count', /^1 check failed$/, 1, /^Searches of all loads/, /throttled/],
]) {
  test(`the first screen of a failed run has its failed checks and their chart: ${kind}`, async (t) => {
    const page = await open(t, kind, '', desktop), chart = page.locator('#overview figure').first();
    assert.match(await page.innerText('#failures h2'), count);
    if (rows) assert.equal(await page.locator('#failures tbody tr:visible').count(), rows);
    assert.match(await chart.locator('h3').innerText(), title);
    assert.match(await chart.locator('.u-legend').innerText(), legend);
    const [failures, figure] = [await boxOf(page.locator('#failures')), await boxOf(chart)];
    assert.ok(failures.bottom <= figure.top && figure.bottom <= 900, `the checks end at ${failures.bottom}, and the chart at ${figure.bottom}`);
  });
}

/** Draws the page again, after a script has changed its result r. */
const redraw = (page, script) => page.evaluate(`{ const [r] = results; ${script}; shown = undefined; draw() }`);
const latencyLegend = async (page) => {
  await page.locator('#overview figure:last-of-type .u-legend').waitFor();
  return page.locator('#overview figure', { hasText: /^Latency/ }).locator('.u-label').allInnerTexts();
};

test('an outcome whose schedule did not replay has its command instead of steps', async (t) => {
  const page = await open(t, 'cluster');
  await redraw(page, `$('history-1').remove()`);
  await page.keyboard.press('ArrowRight');
  assert.match(await page.innerText('#order'), /^The result does not include the steps.*--schedule \S/s);
});

test('the duration of a step draws no latency', async (t) => {
  const page = await open(t, 'took');
  assert.match(await page.innerText('#failures'), /a0\.took/);
  assert.deepEqual(await latencyLegend(page), []);
});

test('a long failure is cut only above a chart, and is whole in print, on focus or after a click', async (t) => {
  const failWith = (count, lines) => `delete r.run.latency; r.checks = new Array(${count}).fill({name: 'deadlock', verdict: 'failed', message: new Array(${lines}).fill('waits').join('\\n')})`;
  const messages = (page) => page.locator('#failures td:last-child > div');
  const cut = (page) => messages(page).evaluateAll((all) => all.map((e) => e.scrollHeight > e.clientHeight));
  const page = await open(t, 'many', '', desktop);
  await redraw(page, failWith(1, 8));
  assert.deepEqual(await cut(page), [false]);
  for (const count of [1, 2, 3]) {
    await redraw(page, failWith(count, 30));
    assert.deepEqual(await cut(page), new Array(count).fill(true));
    await page.locator('#overview .u-legend').waitFor();
    assert.ok((await boxOf(page.locator('#overview figure'))).bottom <= 900);
  }
  await page.emulateMedia({ media: 'print' });
  const printed = await cut(page);
  await page.emulateMedia({ media: null });
  assert.deepEqual(printed, [false, false, false]);
  const focusable = (i) => messages(page).nth(i).and(page.locator('[tabindex]'));
  await focusable(0).click();
  await focusable(1).focus();
  assert.deepEqual(await cut(page), [false, false, true]);

  const withoutChart = await open(t, 'raised', '', desktop);
  await redraw(withoutChart, failWith(3, 30));
  assert.deepEqual(await cut(withoutChart), [false, false, false]);
});

test('the first screen of a failed run links to its warnings', async (t) => {
  const page = await open(t, 'many', '', desktop), link = page.getByRole('link', { name: '2 warnings' });
  await redraw(page, `r.warnings = [{message: 'one'}, {message: 'two'}]`);
  await page.locator('#overview .u-legend').last().waitFor();
  assert.ok((await boxOf(link)).bottom <= 900);
  await link.click();
  const { top } = await boxOf(page.locator('.warning').first());
  assert.ok(top >= 0 && top < 100, `the warnings begin at ${top}`);
});

test('the two largest causes follow the chart, and one click shows the other causes or failures', async (t) => {
  const page = await open(t, 'many', '', desktop), counts = page.locator('#holders td:nth-child(2):visible');
  assert.ok((await boxOf(page.locator('#overview'))).bottom <= (await boxOf(page.locator('#holders'))).top);
  assert.deepEqual(await counts.allInnerTexts(), ['8', '5']);
  await page.getByText('2 more causes, with 3 of the 429s').click();
  assert.deepEqual(await counts.allInnerTexts(), ['8', '5', '1', '2']);
  await page.getByText('4 more', { exact: true }).click();
  assert.equal(await page.locator('#failures tbody tr:visible').count(), 7);
  assert.equal(await page.locator('main i').count(), 0);
});

test('the subtitle of a failed run is the about of its file', async (t) => {
  assert.match(await (await open(t, 'many')).innerText('#subtitle'), /^The file’s description: A <i>long<\/i> description/);
  assert.equal(await (await open(t, 'count')).locator('#subtitle').count(), 0);
});

test('notes follow the checks without the name of the file, and warnings stay', async (t) => {
  for (const kind of ['count', 'hang', 'race']) {
    const page = await open(t, kind);
    await page.evaluate(`Object.assign(results[0], {notes: [{message: 'one'}, {message: 'two', line: 3}], warnings: [{message: 'three'}]});
      shown = undefined;
      draw()`);
    assert.match(await page.innerText('main'), /Warning: \S+ three.*invariants passed[^\n]*\s+Note: one\s+Note: two \(line 3\)/s, kind);
  }
});

test('a comparison says once that a step replaces the compared value', async (t) => {
  const page = await open(t, 'values');
  const notes = await page.locator('details.comparison + .note, details.comparison + .note ~ .note').allInnerTexts();
  assert.equal(notes.length, 1);
  assert.match(notes[0], /update\.yaml: --set groups\.g\.node_limit changes only the initial value.* set steps\.1\.node_limit$/);
});

test('a file without loads begins with its steps, and has one clock', async (t) => {
  const page = await open(t, 'raised');
  assert.equal(await page.locator('h2').first().innerText(), 'Steps');
  assert.match(await page.locator('#step-rows tbody tr').first().innerText(), /^1 s\s+search "a" as al via \w+\s+200/);
  assert.equal(await page.locator('#steps .n').first().innerText(), '1.000');
  assert.equal(await page.locator('#overview canvas').count(), 0);
});

test('no column is out of sight on a phone', async (t) => {
  for (const kind of ['owner', 'load', 'race', 'size', 'raised']) {
    const page = await open(t, kind, '', { viewport: { width: 390, height: 844 } });
    const lost = await page.locator('main td:not(:empty, details td, .usual td, .drawn)').evaluateAll((cells) =>
      cells.filter((td) => !td.checkVisibility() || td.getBoundingClientRect().right > innerWidth).map((td) => td.textContent));
    assert.deepEqual(lost, [], kind);
  }
});

test('keys step through a run, and filters choose a user', async (t) => {
  const page = await open(t, 'load');
  await page.keyboard.press('ArrowRight');
  assert.ok(await step(page) > 0);
  await page.getByLabel('User').selectOption('alice');
  await page.waitForFunction(() => !document.querySelector('#steps').textContent.includes('mallory'));
  assert.equal(await parameter(page, 'user'), 'alice');
});

test('a run shows the messages between nodes, and the filters choose among them', async (t) => {
  const healed = await open(t, 'folder', '#run=5');
  assert.match(await healed.locator('#steps').innerText(), /d1 publishes state v11, 50 s after m2 committed it/);
  const page = await open(t, 'lost'), lost = page.locator('#lanes [style*=dasharray]');
  await lost.waitFor({ state: 'attached' }); // The lanes are drawn once the steps are laid out.
  assert.equal(await lost.count(), 1);
  await page.getByRole('link', { name: 'big acquires permit' }).click();
  await page.getByText('Messages: d3 → d1 ✕ lost').waitFor();
  await page.getByLabel('Node').selectOption('d2');
  await page.waitForFunction(() => !document.querySelector('#steps').textContent.includes('big'));
  await page.locator('#lanes path').first().waitFor({ state: 'attached' });
  assert.equal(await lost.count(), 0);
});

// The CPU time of the page's thread is reported, not asserted: it depends on the machine.
test('a run with more than 100,000 events is drawn', async (t) => {
  const page = await open(t, 'large'), devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  await page.reload();                                       // from here on it counts
  await drawn(page);
  const { metrics } = await devtools.send('Performance.getMetrics'), { value: took } = metrics.find((m) => m.name === 'TaskDuration');
  assert.match(await page.locator('main').innerText(), /based on 1\d\d,\d\d\d events/);
  t.diagnostic(`drawn in ${took} s of CPU time`);
});

// The legends are sums over the points of the charts. served includes partial in the tables.
test('charts, timeline and table agree for every shipped scenario with a load', async (t) => {
  const page = await open(t, 'loads'), runs = await page.evaluate('results.length');
  assert.ok(runs >= 40, `${runs} runs`);
  for (let run = 1; run <= runs; run++) {
    await page.evaluate((hash) => { location.hash = hash; }, `#run=${run}`);
    await drawn(page, `#run=${run}`);
    await page.waitForFunction(() => [...document.querySelectorAll('#series figure')].every((f) => f.querySelector('.u-legend')));
    const { file, table, timeline, charts } = await page.evaluate(countsOnThePage);
    assert.ok(Object.keys(table).length > 0, file);
    assert.deepEqual(timeline ?? table, table, file);
    // A chart stacks each search once, so one that is partial and timed out is in the layer "partial" alone.
    for (const [, load] of Object.keys(charts).map((key) => key.match(/^(.*) partial$/)).filter(Boolean)) {
      const onlyTimedOut = charts[`${load} only timed out`] ?? 0, both = (table[`${load} timed out`] ?? 0) - onlyTimedOut;
      assert.ok(both >= 0 && both <= charts[`${load} partial`], file);
      delete charts[`${load} only timed out`];
      delete table[`${load} timed out`];
    }
    // A wait is no outcome, so no layer has it.
    assert.deepEqual(charts, Object.fromEntries(Object.entries(table).filter(([key]) => !key.endsWith(' queued'))), file);
  }
});

/** Returns the counts other than 0, by load and outcome, as each part of a run's page shows them. */
function countsOnThePage() {
  const add = (counts, load, outcome, text) => {
    const n = Number(text.replaceAll(',', ''));
    if (n > 0 && !['sent', '429 backoffs', 'throttled %', 'in flight'].includes(outcome)) counts[`${load} ${outcome}`] = (counts[`${load} ${outcome}`] ?? 0) + n;
  };
  const ofTable = (table) => {
    const counts = {}, heads = [...table.querySelectorAll('th')].map((th) => th.textContent.toLowerCase().replace('of which ', '')).reverse();
    for (const row of table.querySelectorAll('tbody tr:has(code)')) {
      [...row.cells].reverse().forEach((cell, i) => cell.matches('.num') && add(counts, row.querySelector('code').textContent, heads[i], cell.textContent));
    }
    return counts;
  };
  const charts = {};
  for (const figure of document.querySelectorAll('#series figure')) {
    const [, load] = figure.querySelector('h3').textContent.match(/^(.*): searches per second$/) ?? [];
    for (const label of load ? figure.querySelectorAll('.u-label') : []) {
      const [, outcome, n] = label.textContent.match(/^(.*?)(?: in full|: .*)? \((.*)\)$/);
      add(charts, load, outcome, n);
      if (['partial', 'timed out', 'only timed out'].includes(outcome)) add(charts, load, 'served', n);
    }
  }
  const timeline = document.querySelector('#timeline');
  return { file: document.querySelector('main code').textContent, table: ofTable(document.querySelector('#loads')), timeline: timeline && ofTable(timeline), charts };
}

test('a retried search counts once, a leave is one fault, and a filter shows attempts', async (t) => {
  const page = await open(t, 'retried');
  assert.deepEqual(await page.locator('#changes li').allInnerTexts(), ['d2 away, from 1.1 s to 4.1 s', 'put_group g node_limit=1, at 5 s']);
  await page.locator('#series').getByText('served (30)').waitFor();
  assert.doesNotMatch(await page.locator('#series').innerText(), /errors/);
  await page.getByText('Step by step').click();
  await page.getByLabel('Node').selectOption('d2');
  await page.getByText('a: attempts per second').waitFor();
  await page.getByText(/^errors \(\d+\)$/).waitFor();
});

test('the letters of close events do not overprint', async (t) => {
  const page = await open(t, 'hang');
  const places = await page.evaluate('placeLetters([0, 8, 16, 24, 24, 24, 24, 25], 12, 3, 500)');
  for (const a of places) {
    assert.ok(a.line < 3);
    assert.deepEqual(places.filter((b) => b.line === a.line && Math.abs(b.x - a.x) < 12), [a]);
  }
});

test('the letters of events at the end of a chart stay within it', async (t) => {
  const page = await open(t, 'hang');
  const places = await page.evaluate('placeLetters(new Array(26).fill(240), 12, 2, 258)');
  for (const a of places) {
    assert.ok(a.x >= 0 && a.x + 12 <= 258, `a letter is at ${a.x}`);
    assert.deepEqual(places.filter((b) => b.line === a.line && Math.abs(b.x - a.x) < 12), [a]);
  }
});

test('holders are listed by bucket, each within its limit', async (t) => {
  const page = await open(t, 'buckets');
  await page.locator('.bucket').first().waitFor();
  const buckets = await page.locator('.bucket').allInnerTexts();
  assert.deepEqual(buckets, ['a, limit 1 per username', 'b, limit 1 per username', 'c, shared limit 1 per username']);
});
