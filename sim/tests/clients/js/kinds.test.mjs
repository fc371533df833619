// What must hold for the page of every kind of result, in a real Chromium. The Go test TestThePages/kinds writes the
// pages, each into a directory of WLMSIM_PAGES.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import test from 'node:test';
import { folder, open, page } from './tab.mjs';

/** This matches the lines in which a script has printed a value that it lacks. The JSON of a request may have a null. */
const missingValue = /^.*(undefined|NaN|Infinity|(?<!": ?)\bnull\b|\[object |: \.$).*/gm;

/** Unfolds everything on the page, and returns its headline, its text, and its links to other results, lines and outcomes. */
const read = () => page.evaluate(() => {
  for (const details of document.querySelectorAll('details')) details.open = true;
  return {
    headline: document.querySelector('h1')?.innerText ?? '',
    text: `${document.title}\n${document.querySelector('main')?.innerText}`,
    drawings: [...document.querySelectorAll('svg')].map((svg) => new XMLSerializer().serializeToString(svg)).join('\n'),
    summaries: [...document.querySelectorAll('#list .what')].map((cell) => cell.textContent),
    links: [...document.querySelectorAll('#list a, #outcomes a, table.sizes a')].map((a) => String(a.getAttribute('href'))),
  };
});

/** @param {string} text */
const inOneLine = (text) => text.replace(/\s+/g, ' ');

for (const kind of readdirSync(folder)) {
  test(`every view of the page is drawn in full: ${kind}`, async () => {
    const views = new Set(['#']);
    for (const view of views) {
      await open(kind, view);
      const { headline, text, drawings, summaries, links } = await read();
      assert.doesNotMatch(headline, /^([^:]*:)?\s*$/, `${view} has an empty headline: ${headline}`);
      assert.equal(`${text}\n${drawings}`.match(missingValue)?.join('\n'), undefined);
      assert.ok(summaries.every(Boolean), 'a row does not say what happened');
      for (const link of links) views.add(link);
    }
  });

  if (!kind.startsWith('size-')) continue;
  test(`the page has the answer and the warnings of the terminal: ${kind}`, async () => {
    await open(kind);
    const { headline, text } = await read();
    const terminal = readFileSync(`${folder}/${kind}/terminal.txt`, 'utf8');
    assert.ok(inOneLine(terminal).includes(headline.replace('✕ ', '')), `the terminal does not say: ${headline}`);
    for (const [, warning] of terminal.matchAll(/: warning: (.*)/g)) assert.ok(text.includes(warning), `the page does not say: ${warning}`);
  });
}
