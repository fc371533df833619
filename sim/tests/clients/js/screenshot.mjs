// Saves the README's picture: the first screen of the live page, under load and during the registration
// lag; see make screenshot. It takes a minute, which is what the charts show.
// Usage: node screenshot.mjs WLMSIM CHROMIUM FILE
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';

// The dashboards send more searches than their limit admits, while those of the shop all fit.
const scenario = `cluster: {managers: 3, data: 3}
groups: {shop: {node_limit: 20}, analytics: {node_limit: 2}}
load:
  checkout: {group: shop, rate: 60/s, takes: {mean: 40ms}, for: 1h}
  dashboards: {group: analytics, rate: 40/s, takes: {mean: 300ms}, for: 1h}
`;

const [wlmsim, executablePath, path] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), 'wlmsim-')), file = join(directory, 'load.yaml');
writeFileSync(file, scenario);
const flags = 'up --allow-faults --http 127.0.0.1:0 --format json --exit-with-parent'.split(' ');
const up = spawn(wlmsim, [...flags, '--scenario', file], { stdio: ['ignore', 'pipe', 'inherit'] });
const [cluster] = await once(up.stdout, 'data');
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
try {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await page.goto(`${JSON.parse(String(cluster)).nodes[0].url}/_wlmsim/ui`);
  await page.getByText('6 of 6 nodes up').waitFor();
  await sleep(25_000);
  await page.fill('#limit [name=group]', 'analytics');
  await page.fill('#limit [name=node_limit]', '1');
  await page.click('#limit button');
  await sleep(25_000);
  await page.click('#tour-later');
  await page.getByText('Throttled before its counters exist').waitFor();
  await sleep(8000);
  await page.evaluate(() => scrollTo(0, 0));
  await page.screenshot({ path });
} finally {
  await browser.close();
  up.kill();
  rmSync(directory, { recursive: true });
}
