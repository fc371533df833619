// Saves the picture in the guide to scenarios: the entry that its race.yaml gets on the page; see make screenshot.
// Usage: node strip.mjs WLMSIM CHROMIUM GUIDE FILE
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

const [wlmsim, executablePath, guide, path] = process.argv.slice(2);
const text = readFileSync(guide, 'utf8');
const scenario = text.match(/`race\.yaml`:\s+```yaml\n([^`]+)/), command = text.match(/^wlmsim (run race\.yaml .*--out out)/m);
if (!scenario || !command) throw new Error(`${guide} does not save race.yaml and run it with --out out`);

const directory = mkdtempSync(join(tmpdir(), 'wlmsim-'));
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
try {
  writeFileSync(join(directory, 'race.yaml'), scenario[1]);
  spawnSync(wlmsim, command[1].split(' '), { cwd: directory, stdio: 'inherit' });
  const page = await browser.newPage({ viewport: { width: 860, height: 800 } });
  await page.goto(pathToFileURL(join(directory, 'out', 'index.html')).href);
  await page.locator('.entry').first().screenshot({ path });
} finally {
  await browser.close();
  rmSync(directory, { recursive: true });
}
