'use strict';
// The chart of the latencies that failed expectations are about.

/**
 * A Latency is one line of the chart, such as the p99 of a load.
 * @typedef {{name: string, statistic: string, series: LoadSeries}} Latency
 */

/** The styles of the lines. There are no more lines than these. */
const latencyStyles = [{stroke: '--fault', width: 2}, {stroke: '--ink', dash: [4, 3]}, {stroke: '--work', width: 2}, {stroke: '--shared', width: 2, dash: [2, 2]}];

/** Matches a latency, and its load if that is named in the same chain, as in load.a.from(1s).latency.p99. */
const latencyMention = /(?:\bload(?:\.(?<name>[\w-]+)|\[["'](?<quoted>[^\]]+)["']\])(?:\.\w+|\((?:[^()]|\([^()]*\))*\))*?)?\.(?<field>latency|latency_all)\.(?<word>\w+)/g;

/**
 * Returns the latencies that a failed check mentions and that the chart can show. A series has only
 * those of served searches, so it stands for all finished searches only if they were all served.
 * @param {{name: string}} check
 * @param {Run} r
 * @returns {Latency[]}
 */
function latenciesIn(check, r) {
  const loads = loadsOf(r), onlyLoad = loads.length === 1 ? loads[0].name : '';
  return [...check.name.matchAll(latencyMention)].flatMap(({groups = {}}) => {
    const name = groups.name ?? groups.quoted ?? onlyLoad, statistic = groups.word === 'median' ? 'p50' : groups.word;
    const series = loads.find(l => l.name === name)?.series, tally = r.loads?.[name];
    if (!series || tally?.latency_ms?.[statistic] === undefined) return [];

    const allServed = metric('served', [tally]) === metric('sent', [tally]) - metric('in_flight', [tally]);
    return allServed || groups.field === 'latency' ? {name, statistic, series} : [];
  });
}

/**
 * Draws the first few distinct latencies, or returns nothing if there are none.
 * @param {Latency[]} all
 * @param {Timeline} timeline
 * @param {number} height
 */
function latencyChart(all, timeline, height) {
  if (!all.length) return undefined;
  const distinct = [...new Map(all.map(l => [`${l.statistic} of ${l.name}`, l]))], shown = distinct.slice(0, latencyStyles.length);
  const omission = shown.length < distinct.length ? ` (${shown.length} of ${distinct.length})` : '';
  const lines = shown.map(([label, {statistic, series}], i) => (
    {label, ...latencyStyles[i], values: series.points.map(p => p.latency_ms?.[statistic] ?? null), dots: true, gaps: true}));
  const {interval, points} = all[0].series; // All loads of a run have the same intervals.
  const xs = points.map((_, i) => (i + .5) * interval);
  return curve(`Latency of served searches, by when they were sent${omission}`, {...timeline, format: time, xs}, lines, height);
}
