'use strict';
// The chart of the latencies that failed expectations are about.

/**
 * A Latency is one line of the chart, such as the p99 of a load.
 * @typedef {{name: string, statistic: string, series: LoadSeries}} Latency
 */

/** The styles of the lines. There are no more lines than these. */
const latencyStyles = [{stroke: '--fault', width: 2}, {stroke: '--ink', dash: [4, 3]}, {stroke: '--work', width: 2}, {stroke: '--shared', width: 2, dash: [2, 2]}];

/**
 * Returns the latencies that an expectation mentions, if any search was served.
 * @param {string} expectation
 * @param {Run} r
 * @param {LoadSeries} [ofSteps] the searches of the steps, if there are enough for a chart
 * @returns {Latency[]}
 */
function latenciesIn(expectation, r, ofSteps) {
  const ofLoads = [...expectation.matchAll(/\.latency(?:_all)?\.(\w+)/g)].flatMap(({1: word, index}) => {
    const statistic = word === 'median' ? 'p50' : word;
    return lastLoadIn(expectation.slice(0, index + 1), r).flatMap(({name, series}) => series ? {name, statistic, series} : []);
  });
  const all = ofSteps && /\btook\b/.test(expectation) ? [...ofLoads, {name: 'the steps', statistic: 'max', series: ofSteps}] : ofLoads;
  return all.filter(l => l.series.points.some(p => p.latency_ms?.[l.statistic] !== undefined));
}

/**
 * Returns the load that a part of an expression names last. If it names none, as in a loop, it returns all.
 * @param {string} expression
 * @param {Run} r
 */
function lastLoadIn(expression, r) {
  /** @param {{name: string}} load */
  const position = ({name}) => Math.max(...[`load.${name}.`, `["${name}"]`, `['${name}']`].map(text => expression.lastIndexOf(text)));
  const last = Math.max(...loadsOf(r).map(position));
  return loadsOf(r).filter(l => position(l) === last);
}

/**
 * Draws the first few distinct latencies, or returns nothing if there are none.
 * @param {Latency[]} all
 * @param {Timeline} timeline
 * @param {number} height
 */
function latencyChart(all, timeline, height) {
  if (!all.length) return undefined;
  const shown = [...new Map(all.map(l => [`${l.statistic} of ${l.name}`, l]))].slice(0, latencyStyles.length);

  // The steps have another interval than the loads, so the lines are joined on one time axis. There, null
  // is an interval without a served search, and undefined a time that belongs to another line.
  const [xs, ...columns] = uPlot.join(shown.map(([, {statistic, series: {interval, points}}]) => [
    points.map((_, i) => (i + .5) * interval), points.map(p => p.latency_ms?.[statistic] ?? null)]));
  const lines = shown.map(([label], i) => ({label, ...latencyStyles[i], values: /** @type {(number | null)[]} */ (columns[i]), dots: true, gaps: true}));
  return curve('Latency of served searches, by when they were sent', {...timeline, format: time, xs: [...xs]}, lines, height);
}
