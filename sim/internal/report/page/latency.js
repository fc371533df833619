'use strict';
// The chart of the latencies that failed expectations are about.

/** @typedef {{title: string, interval: number, lines: {label: string, values: (number | null)[]}[], leads?: boolean}} LatencyChart the JSON of latency.go */

const latencyStyles = [{stroke: '--fault', width: 2}, {stroke: '--ink', dash: [4, 3]}, {stroke: '--work', width: 2}, {stroke: '--shared', width: 2, dash: [2, 2]}];

/**
 * @param {LatencyChart} chart
 * @param {Timeline} timeline
 * @param {number} height
 */
function latencyChart({title, interval, lines}, timeline, height) {
  const xs = lines[0].values.map((_, i) => (i + .5) * interval);
  return curve(title, {...timeline, format: time, xs}, lines.map((line, i) => ({...line, ...latencyStyles[i], dots: true, gaps: true})), height);
}
