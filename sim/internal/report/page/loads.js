'use strict';
// The loads of a run: their table, the timeline and the charts. All three show the result's one
// tally, which counts each search once, as its client saw it, at the time when it was sent.

/**
 * These types are the JSON of run.go and series.go.
 * @typedef {{interval: number, layers: {name: string, label: string, counts: number[]}[], median?: (number | null)[], p95?: (number | null)[]}} LoadSeries
 * @typedef {{description: string, throttled: number, from: number, to: number, until?: number, rejected?: number, queued?: number, first: number, last: number, after?: string, intermittent?: boolean}} Explanation
 *
 * @typedef {object} Run
 * @property {SearchTable} [load_table]
 * @property {string} [note_on_steps]
 * @property {SearchTable} [timeline_table]
 * @property {Explanation[]} [explanations]
 * @property {boolean} [has_unseen_429s]
 * @property {Axis} axis
 * @property {{name: string, series: LoadSeries, round_trip?: string}[]} [loads]
 * @property {LoadSeries} [all_loads]
 * @property {LatencyChart} [latency]
 */

/** @param {Run} run */
const loadTable = ({load_table: table, note_on_steps: note}) => !table ? [] : [
  h('h2', {}, 'Searches by load'), h('p', {class: 'soft'}, 'As the clients saw them: each search counts once, by its last attempt.'),
  wide(searchTable(table, 'loads')), note && h('p', {class: 'soft'}, note)];

/** @param {Run} run */
const timelineTable = ({timeline_table: table}) => !table ? [] : [
  h('h2', {}, 'Timeline'), h('p', {class: 'soft'}, 'The same searches, in the period in which they were sent.'), wide(searchTable(table, 'timeline'))];

/**
 * Draws the outcomes of a series, stacked.
 * @param {string} title
 * @param {LoadSeries} series
 * @param {Timeline} timeline
 * @param {number} [height]
 */
function outcomeChart(title, {interval, layers}, timeline, height) {
  const xs = [...layers[0].counts, 0].map((_, i) => i * interval); // the last step needs an end
  return curve(title, {...timeline, xs}, layers.map(({name, label, counts}) =>
    outcomeSeries(`${label} (${number(counts.reduce((a, b) => a + b))})`, outcomeColors[name], [...counts, 0].map(n => n / interval))), height);
}

/**
 * Draws the outcomes of a series and its latency.
 * @param {string} name
 * @param {string} counted searches or attempts
 * @param {LoadSeries} series
 * @param {Timeline} timeline
 */
function seriesCharts(name, counted, series, timeline) {
  const {interval, median = [], p95 = []} = series;
  return h('div', {class: 'load'}, outcomeChart(`${name}: ${counted} per second`, series, timeline),
    curve(`${name}: latency of served ${counted}`, {...timeline, format: time, xs: median.map((_, i) => (i + .5) * interval)}, [
      {label: 'median', stroke: '--work', width: 2, values: median, dots: true, gaps: true},
      {label: 'p95', stroke: '--ink', dash: [4, 3], values: p95, dots: true, gaps: true}]));
}
