// The pages say what the terminal says, and their commands do what they promise. The Go test TestThePages/agreement
// writes the pages from the scenarios in WLMSIM_FILES.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { drawn, folder, open, page } from './tab.mjs';

/** @param {string} selector */
const texts = (selector) => page.locator(selector).allInnerTexts();

/** @param {string} kind */
const terminal = (kind) => readFileSync(`${folder}/${kind}/terminal.txt`, 'utf8');

/**
 * Runs a command of a page in a shell, and returns its exit code.
 * @param {string | null} command
 */
const exitCodeOf = (command) =>
  spawnSync('sh', ['-c', `wlmsim() { "$WLMSIM_BINARY" "$@"; }; ${command}`], { cwd: process.env.WLMSIM_FILES }).status;

test('each outcome that violates the expect of a step is marked, and its command gives its verdict', async () => {
  await open('violated');
  const rows = (await texts('#outcomes tbody tr')).map((text) => text.split('\t').slice(0, 2).join(' '));
  assert.deepEqual(rows, ['✕ violates an expectation 429', '✕ violates an expectation 429', 'allowed 200', 'allowed 200']);
  assert.equal(terminal('violated').match(/^ +429 .* violates an expectation$/gm)?.length, 2);
  for (const [i, want] of [1, 1, 0, 0].entries()) {
    await open('violated', `#outcome=${i + 1}`);
    const command = await page.textContent('#order pre');
    assert.match(String(command), /--set 'about=see --schedule x'/);
    assert.equal(exitCodeOf(command), want, String(command));
  }
});

test('an outcome with good and bad schedules counts the bad ones, and replays one of them', async () => {
  await open('unobserved');
  const labels = await texts('#outcomes a');
  assert.equal(labels.length, 2);
  for (const [i, label] of labels.entries()) {
    assert.match(label, /^✕ violates an expectation in \d+ of \d+ schedules$/);
    assert.ok(terminal('unobserved').includes(label.replace('✕ ', '')), label);
    await open('unobserved', `#outcome=${i + 1}`);
    assert.equal(exitCodeOf(await page.textContent('#order pre')), 1);
  }
});

test('each goal of size is drawn at its own load', async () => {
  await open('two-goals');
  const keys = await texts('table.sizes .key');
  const lines = await page.locator('table.sizes:not(.users) tbody tr').first().locator('.drawn').last().locator('.goal').evaluateAll((all) =>
    all.map((line) => ['x1', 'y1', 'y2'].map((name) => parseFloat(String(line.getAttribute(name))))));
  const [carts, pages] = ['carts (goal 900 ms)', 'pages (goal 500 ms)'].map((key) => lines.find(([, top]) => top === 22 * keys.indexOf(key)));
  assert.ok(carts && pages && lines.length === 2, `${keys}: ${lines}`);
  assert.deepEqual([carts[2] - carts[1], pages[2] - pages[1]], [22, 22]);
  assert.ok(Math.abs(carts[0] / pages[0] - 900 / 500) < 1e-6);
});

test('a sizing of generated users mentions no log', async () => {
  await open('generated');
  assert.deepEqual((await texts('table.sizes a')).filter((text) => text.includes('(')), ['2 (as assumed)']);
});

test('a run has the percentage of the comparison and the terminal, and the note on the searches of steps', async () => {
  assert.match(terminal('sixteen'), /throttled % +6\.2%/);
  await open('sixteen');
  assert.match(await page.innerText('.comparison'), /throttled %\t6\.2%/);
  await open('sixteen', '#run=1');
  assert.deepEqual(await texts('#loads td:is([data-label=Sent], [data-label="Throttled %"])'), ['16', '6.2%']);
  assert.match(await page.innerText('.numbers'), /^Sent\s+17/);
  assert.match(await page.innerText('section:has(#loads)'), /The run's total includes 1 search that the file's steps sent\./);
});

test('a filter keeps partial results partial, and has their latencies', async () => {
  /** @param {string} counted */
  const legend = async (counted) => {
    const labels = page.locator('#series figure', { hasText: `carts: ${counted} per second` }).locator('.u-label');
    await labels.first().waitFor();
    return labels.allInnerTexts();
  };
  await open('partial');
  const unfiltered = await legend('searches');
  assert.match(unfiltered.join(), /^served in full \(\d+\),partial \(\d\d\)$/);
  for (const hash of ['#user=ann', '#node=m1&user=ann']) {
    await open('partial', hash);
    assert.deepEqual(await legend('attempts'), unfiltered);
    const latency = page.locator('#series figure', { hasText: 'latency of served attempts' }).locator('canvas');
    await latency.waitFor();
    await page.waitForFunction((canvas) => {
      const { width, height } = /** @type {HTMLCanvasElement} */ (canvas);
      const pixels = /** @type {HTMLCanvasElement} */ (canvas).getContext('2d')?.getImageData(0, 0, width, height).data;
      return pixels?.some((red, i) => i % 4 === 0 && pixels[i + 2] > red + 40); // Only the median is blue.
    }, await latency.elementHandle());
  }
});

test('the headline of a run without a result is a whole sentence, which the terminal has too', async () => {
  for (const [kind, want] of /** @type {const} */ ([
    ['slow-link', /^the cluster did not start; likely cause: with a latency of up to 2s, no leader lasts/],
    ['timeout', /^timeout after 20ms.*\w$/],
  ])) {
    await open(kind);
    const headline = (await page.innerText('h1')).replace(/^Inconclusive[^:]*: /, '');
    assert.match(headline, want);
    assert.ok(terminal(kind).includes(`process: ${headline}\n`), terminal(kind));
  }
});

test('entries of different runs have different titles', async () => {
  await open('same-title');
  assert.deepEqual((await texts('.entry > summary')).map((text) => text.match(/\((.*)\)$/)?.[1]),
    [1, 2, 3, 4, 5, 6].map((limit) => `groups.shop.node_limit=${limit}`));
});

test('a command that does not give the verdict beside it says so, and the advice can be followed', async () => {
  const caveat = /runs one seed, which passes by itself\. To get this verdict, replace --seed with your --seeds/;
  assert.match(terminal('untried'), caveat);
  await open('untried');
  assert.match(await page.innerText('.entry .caveat'), caveat);
  assert.match(await page.innerText('.entry .message'), /move the step, or set allow_no_effect: true on it/);
  await page.locator('.entry a').first().click();
  await drawn('#run=1');
  assert.match(await page.innerText('.caveat'), caveat);

  const oneSeed = String(await page.textContent('main > pre')), allSeeds = oneSeed.replace('--seed 1', '--seeds 1..3');
  const commands = [oneSeed, allSeeds, `${allSeeds} --set steps.2.at=12s..14s`, `${allSeeds} --set steps.2.allow_no_effect=true`];
  assert.deepEqual(commands.map(exitCodeOf), [0, 3, 0, 0]);
});
