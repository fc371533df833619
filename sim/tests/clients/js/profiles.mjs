// Saves the picture in the guide to profiles: the review's four bugs beside their fixes; see make screenshot.
// Usage: node profiles.mjs WLMSIM CHROMIUM GUIDE FILE
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

const [wlmsim, executablePath, guide, path] = process.argv.slice(2);
const command = readFileSync(guide, 'utf8').replaceAll('\\\n', '').match(/^wlmsim (demo --out review)$/m);
if (!command) throw new Error(`${guide} has no command with --out review`);

const directory = mkdtempSync(join(tmpdir(), 'wlmsim-'));
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
try {
  execFileSync(wlmsim, command[1].split(/ +/), { cwd: directory });
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  await page.goto(pathToFileURL(join(directory, 'review', 'index.html')).href);
  const height = await page.locator('.side-by-side').last().evaluate((table) => table.getBoundingClientRect().bottom + 12);
  await page.screenshot({ path, clip: { x: 0, y: 0, width: 1280, height } });
} finally {
  await browser.close();
  rmSync(directory, { recursive: true });
}
