'use strict';
// The entries of a campaign: each failure once, with a strip for each range that its seeds drew from.

/**
 * These types are the JSON of entries.go.
 * @typedef {{from: string, to: string, window?: number[], in_entry?: number[], others?: number[], untried?: number[]}} Strip
 * @typedef {{name: string, text: string, strip?: Strip}} DrawnKey
 * @typedef {object} Entry
 * @property {string} variant
 * @property {string} verdict
 * @property {string} title
 * @property {string} [distinction]
 * @property {string} message
 * @property {string[]} [bugs]
 * @property {number} line
 * @property {number} runs
 * @property {number} of
 * @property {{seed: string, place: number}[]} [links]
 * @property {string} repeat
 * @property {string} [replay_caveat]
 * @property {DrawnKey[]} [keys]
 */

const openEntries = 4;                                       // The later ones begin folded.
const crowdedStrip = 300;                                    // With more runs, the dots are smaller.

/**
 * Makes a fold whose contents are built when it first opens, since a strip can have thousands of dots.
 * @param {{class?: string, open?: boolean}} attributes
 * @param {unknown} summary
 * @param {() => unknown} contents
 */
function lazyDetails(attributes, summary, contents) {
  const details = h('details', attributes, h('summary', {}, summary));
  const fill = () => details.append(h('div', {}, contents()));
  if (attributes.open) fill();
  else details.addEventListener('toggle', fill, {once: true});
  return details;
}

/**
 * Draws a range with a dot for each run. Those of the entry are above the line, and the others below it.
 * @param {Strip} strip
 */
function stripPicture({from, to, window: span, in_entry: inEntry = [], others = [], untried = []}) {
  /** @param {number} place */
  const percent = place => `${place / 10}%`;
  // Steps of the golden ratio spread the dots evenly over the height of their row, so that few hide each other.
  /** @type {(kind: string, places: number[]) => HTMLElement} */
  const dots = (kind, places) => h('div', {class: kind},
    places.map((place, i) => h('i', {style: `left: ${percent(place)}; top: ${Math.round((50 + i * 61.8) % 100)}%`})));
  const crowded = inEntry.length + others.length + untried.length > crowdedStrip;
  return h('div', {class: crowded ? 'strip crowded' : 'strip', 'aria-hidden': 'true'},
    span && h('b', {style: `left: ${percent(span[0])}; width: ${percent(span[1] - span[0])}`}),
    inEntry.length > 0 && dots('in-entry', inEntry), h('hr'),
    others.length > 0 && dots('others', others), untried.length > 0 && dots('untried', untried),
    h('p', {}, h('span', {}, from), h('span', {}, to)));
}

/** @param {DrawnKey} key */
const keyFigure = ({name, text, strip}) => h('div', {class: 'drawn-key'}, h('p', {}, code(name), ' ', text), strip && stripPicture(strip));

/**
 * Says what the dots of some strips mean.
 * @param {DrawnKey[]} keys
 * @param {string} others the name of the runs below the line
 */
function stripLegend(keys, others) {
  /** @type {(kind: 'in_entry' | 'others' | 'untried', text: string) => unknown} */
  const item = (kind, text) => keys.some(k => k.strip?.[kind]) && h('span', {class: kind.replace('_', '-')}, h('i'), text);
  return h('p', {class: 'strip-legend soft'},
    item('in_entry', 'one of these runs'), item('others', others), item('untried', 'not tried: no effect, or no verdict'));
}

/**
 * Shows the windows first, then the choices of nodes, and folds the other ranges.
 * @param {DrawnKey[]} keys
 */
function entryKeys(keys) {
  const windows = keys.filter(k => k.text && k.strip), others = keys.filter(k => !k.text);
  /** @param {DrawnKey[]} some */
  const figures = some => [some.map(keyFigure), stripLegend(some, 'another run')];
  return [
    figures(windows),
    keys.filter(k => k.text && !k.strip).map(keyFigure),
    others.length > 0 && lazyDetails({}, `No clear window in ${many(others.length, 'range')}`, () => figures(others)),
  ];
}

/** @param {Entry} entry */
function seedLinks({links = [], runs}) {
  const seeds = links.map(({seed, place}, i) => [i > 0 && ', ', place ? h('a', {href: `#run=${place}`}, seed) : seed]);
  return [runs === 1 ? 'seed ' : 'seeds ', seeds, runs > links.length && ` and ${number(runs - links.length)} more`];
}

/**
 * Shows an entry, or what the seeds of a file without a failure have tried.
 * @param {Entry} entry
 * @param {number} position
 */
function entrySection(entry, position) {
  const {variant, message, line, bugs = [], keys = []} = entry;
  const attributes = {class: entry.verdict === 'failed' ? 'entry failed' : 'entry', open: position < openEntries};
  if (entry.verdict === 'passed') {
    return lazyDetails(attributes, [`What ${many(entry.of, 'run')} of `, code(variant), ' have tried'],
      () => [keys.map(keyFigure), stripLegend(keys, 'a run that passed')]);
  }
  const summary = [verdict(entry.verdict), ` in ${number(entry.runs)} of ${many(entry.of, 'run')}: `, h('b', {}, entry.title),
    entry.distinction && [' (', code(entry.distinction), ')']];
  return lazyDetails(attributes, summary, () => [
    h('p', {class: 'soft'}, code(variant), line > 0 && `, line ${line}`, '; ', seedLinks(entry)),
    message && h('p', {class: 'message'}, message),
    bugs.map(bug => h('p', {}, bug)),
    entryKeys(keys),
    command(entry.repeat, entry.replay_caveat),
  ]);
}
