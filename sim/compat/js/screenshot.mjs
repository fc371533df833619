// Saves the README's picture of the live page during the registration lag; see make screenshot.
// Usage: node screenshot.mjs WLMSIM CHROMIUM FILE
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chromium } from 'playwright-core';

const [wlmsim, executablePath, path] = process.argv.slice(2);
const flags = 'up --allow-faults --http 127.0.0.1:0 --format json --exit-with-parent'.split(' ');
const up = spawn(wlmsim, flags, { stdio: ['ignore', 'pipe', 'inherit'] });
const [cluster] = await once(up.stdout, 'data');
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
try {
  const page = await browser.newPage({ viewport: { width: 1200, height: 900 } });
  await page.goto(`${JSON.parse(String(cluster)).nodes[0].url}/_wlmsim/ui`);
  await page.getByText('3 of 3 nodes up').waitFor();
  await page.click('#tour-first');
  await page.getByText('The limit is not enforced').waitFor();
  await page.click('#tour-later');
  await page.getByText('Throttled before its counters exist').waitFor();
  await page.getByText('2 node limit').waitFor();
  await page.evaluate(() => scrollTo(0, 0));
  const nodes = await page.locator('#nodes').boundingBox();
  await page.screenshot({ path, fullPage: true, clip: { x: 0, y: 0, width: 1200, height: (nodes?.y ?? 0) + (nodes?.height ?? 0) } });
} finally {
  await browser.close();
  up.kill();
}
