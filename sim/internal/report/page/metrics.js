'use strict';
// The metrics of searches, for the result pages and the live page. Their names, labels and formulas
// come from the table in package outcome, through metrics.go.

/**
 * @typedef {object} MetricTable
 * @property {Record<string, {label: string, factors: Record<string, number>}>} by_name
 * @property {string[]} columns
 * @property {string[]} usual
 * @property {string[]} causes
 * @property {string[]} error_causes
 */

/** @returns {MetricTable} */
const metricTable = () => about.metrics;

/**
 * Returns a metric of some counts, added up.
 * @param {string} name
 * @param {object[]} tallies
 */
function metric(name, tallies) {
  let sum = 0;
  for (const [path, factor] of Object.entries(metricTable().by_name[name].factors)) {
    const keys = path.split('.');
    for (const tally of tallies) sum += factor * (keys.reduce((within, key) => within?.[key], /** @type {any} */ (tally)) ?? 0);
  }
  return sum;
}

/** @param {string} name */
const labelOf = name => metricTable().by_name[name].label;

/** @param {string} text */
const capitalized = text => text[0].toUpperCase() + text.slice(1);

/** These metrics count some of the served searches again, so they follow "served" and say "of which". */
const partsOfServed = ['partial', 'timed_out'];

/** @param {string} name */
const headingOf = name => (partsOfServed.includes(name) ? 'of which ' : '') + labelOf(name);

/**
 * Returns the metrics for a table of searches: the usual ones, and the others unless they are 0.
 * @param {object[]} tallies
 */
const columnsOf = tallies => metricTable().columns.filter(name => !partsOfServed.includes(name))
  .flatMap(name => name === 'served' ? [name, ...partsOfServed] : [name])
  .filter(name => metricTable().usual.includes(name) || metric(name, tallies) > 0);

/** @param {object[]} tallies */
const causesOf = tallies => metricTable().causes.filter(name => metric(name, tallies) > 0);

/**
 * Returns the causes of the errors, or none if the counts are of a release that did not record them.
 * @param {object[]} tallies
 */
function errorCausesOf(tallies) {
  const causes = metricTable().error_causes.filter(name => metric(name, tallies) > 0);
  return causes.some(name => name !== 'other_error') ? causes : [];
}

/**
 * Returns a text such as "3 served, 2 throttled".
 * @param {string[]} names
 * @param {object[]} tallies
 */
const listOf = (names, tallies) => names.map(name => `${number(metric(name, tallies))} ${labelOf(name)}`.replace(/^1 errors$/, '1 error')).join(', ');

/**
 * Returns a text such as "16 node limit, and 35 that led to a backoff", or ''. Only the last attempt of a search has a cause.
 * @param {object[]} tallies
 */
function listCauses(tallies) {
  const causes = listOf(causesOf(tallies), tallies), retried = metric('retried_429', tallies);
  return causes && retried > 0 ? `${causes}, and ${number(retried)} that led to a backoff` : causes;
}

/** @param {number} v a fraction */
const percent = v => v > .99 && v < 1 ? '>99%' : `${100 * v >= 9.95 || !v ? (100 * v).toFixed(0) : +(100 * v).toPrecision(100 * v < .1 ? 1 : 2)}%`;

/**
 * Returns a metric as a percentage of some searches.
 * @param {string} name
 * @param {object[]} tallies
 * @param {number} of how many they are
 */
const percentOf = (name, tallies, of = metric('sent', tallies)) => of ? percent(metric(name, tallies) / of) : '–';

/**
 * Shows a few numbers in large type.
 * @param {({label: string, value: string, detail?: string, bad?: boolean} | false)[]} all
 */
const headlineNumbers = all => h('dl', {class: 'numbers'}, all.filter(n => !!n).map(({label, value, detail, bad}) =>
  h('div', {}, h('dt', {}, label === 'p95' ? label : capitalized(label)), h('dd', {class: bad && 'fault'}, value, detail && h('span', {class: 'soft'}, ' ', detail)))));

/**
 * Returns the headline numbers for how some searches ended.
 * @param {object[]} tallies
 */
function outcomeNumbers(tallies) {
  const sent = metric('sent', tallies);
  return columnsOf(tallies).filter(name => name !== 'gave_up' || metric(name, tallies) > 0).map(name => ({
    label: headingOf(name), value: number(metric(name, tallies)), bad: ['rejected', 'status_other', 'timed_out'].includes(name) && metric(name, tallies) > 0,
    detail: sent > 0 && !['sent', 'retried_429', ...partsOfServed].includes(name) ? percentOf(name, tallies) : undefined,
  }));
}

/**
 * Says what decided the 429s and the errors, if there are any.
 * @param {object[]} tallies
 */
function causesLine(tallies) {
  /** @type {(title: string, list: string) => unknown[]} */
  const listed = (title, list) => list ? [title, h('b', {}, list), '.'] : [];
  const of429s = listed('429s by cause: ', listCauses(tallies)), ofErrors = listed('Errors by cause: ', listOf(errorCausesOf(tallies), tallies));
  return of429s.length + ofErrors.length > 0 && h('p', {class: 'causes'}, of429s, of429s.length > 0 && ofErrors.length > 0 && ' ', ofErrors);
}
