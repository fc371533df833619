// One tab of a real Chromium, for the tests of the pages in WLMSIM_PAGES. A script error fails the current test.
import assert from 'node:assert/strict';
import { after, afterEach } from 'node:test';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

export const folder = String(process.env.WLMSIM_PAGES);
const browser = await chromium.launch({ executablePath: process.env.WLMSIM_CHROMIUM, args: ['--no-sandbox'] });
export const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
/** @type {Error[]} */
const errors = [];
page.on('pageerror', (error) => errors.push(error));
await page.addInitScript(() => addEventListener('unhandledrejection', () => { document.body.dataset.failed = ''; }));
afterEach(() => assert.deepEqual(errors.splice(0), []));
after(() => browser.close());

/**
 * Waits until the page has drawn an address. A script error ends the wait, since the page would never finish.
 * @param {string} hash
 */
export async function drawn(hash) {
  await page.waitForFunction((wanted) => document.body.dataset.drawn === wanted || 'failed' in document.body.dataset, hash);
  assert.deepEqual(errors.splice(0), []);
}

/** @param {string} kind the page's directory */
export async function open(kind, hash = '#') {
  await page.goto(pathToFileURL(`${folder}/${kind}/index.html`).href + hash);
  await drawn(hash);
}
