'use strict';
// The charts of the permits in a run's buckets.

const chartedBuckets = 6;
const aboutPeaks = 'The blue area is the most permits that were held at once in each interval.';
const aboutUncounted = 'A red area has the shared permits of running searches that no owner counts any longer, because the owner went down or reclaimed them. '
  + 'Only the blue area counts toward the dashed limit, so the two together can exceed it.';

/** @typedef {{bins: number, bin: (ns: number) => number, draw: Timeline}} Clock */

/**
 * Returns the intervals in which the charts draw the permits, which are those of the attempts.
 * @param {Attempts} attempts
 * @param {Timeline} axis
 * @returns {Clock}
 */
const clockOf = ({interval, bins}, axis) => ({
  bins, bin: ns => within(Math.floor(seconds(ns) / interval), 0, bins - 1), draw: {...axis, xs: Array.from({length: bins}, (_, i) => i * interval)},
});

/**
 * Returns a value for each bin.
 * @param {BinValue[]} changes
 * @param {Clock} clock
 */
function expanded(changes, {bins}) {
  /** @type {number[]} */
  const values = new Array(bins).fill(0);
  for (const [bin, value] of changes) values.fill(value, bin);
  return values;
}

/**
 * Returns the limit of a bucket in each bin, or null where it has none.
 * @param {BucketPoint[]} points
 * @param {Pick<Clock, 'bin' | 'bins'>} clock
 */
function limitIn(points, {bin, bins}) {
  /** @type {(number | null)[]} */
  const values = new Array(bins).fill(null);
  for (const [at, limit] of points) values.fill(limit || null, bin(at));
  return values;
}

/** @param {RunBucket} b */
const wasFull = b => b.throttled > 0 || !!b.waiting;

/**
 * Draws the buckets that had uncounted permits, and those that throttled the most attempts. It folds the others.
 * @param {HTMLElement} box
 * @param {RunBucket[]} all
 * @param {Clock} clock
 * @param {number} [cutOff] the time of the last event, if later ones were not kept; the charts end there
 */
function drawPermits(box, all, clock, cutOff) {
  if (!all.length) return;
  /** @type {(values: (number | null)[]) => (number | null)[]} */
  const known = values => values.map((value, i) => cutOff === undefined || i <= clock.bin(cutOff) ? value : null);
  const buckets = all.toSorted((a, b) => b.throttled - a.throttled || b.peak - a.peak);
  const rule = [
    buckets.some(b => b.shared)
      ? 'A search that finds its node’s bucket at the dashed limit asks for a shared permit. It is throttled if the shared bucket is full too, or if that bucket’s owner is unavailable.'
      : 'A search is throttled if it arrives while its bucket is at the dashed limit.',
    ...buckets.some(b => b.waiting) ? ['With a request queue, it waits instead, as long as that queue has room.'] : [],
  ].join(' ');
  /** @param {RunBucket} b */
  const chartOf = b => curve(b.title, clock.draw, [
    {label: b.uncounted ? 'counted by an owner' : 'permits held', fill: '--work', stroke: '--work', values: known(expanded(b.peaks, clock)), steps: true, gaps: true},
    // The red area reaches from the blue one up to the total.
    !!b.uncounted && {
      label: 'held, but not counted', fill: '--fault', stroke: '--fault', width: 0, steps: true, stacked: true,
      values: known(expanded(b.uncounted, clock)),
    },
    !!b.waiting && {label: 'searches waiting', stroke: '--owner', width: 2, values: known(expanded(b.waiting, clock)), steps: true, gaps: true},
    b.limit.some(([, limit]) => limit > 0) && {label: 'limit', stroke: '--ink', dash: [5, 4], width: 1.5, values: known(limitIn(b.limit, clock)), steps: true, gaps: true},
    !!b.monitored && {label: 'limit, only monitored', stroke: '--shared', dash: [5, 4], width: 2.5, values: known(limitIn(b.monitored, clock)), steps: true, gaps: true},
  ], 110, b.waiting ? undefined : [0, Math.max(...[...b.limit, ...b.monitored ?? []].map(([, limit]) => limit))]);
  /** @type {(some: RunBucket[], kind: string) => unknown[]} */
  const charts = (some, kind) => [
    some.length > chartedBuckets && h('p', {class: 'soft'}, `The ${chartedBuckets} of ${number(some.length)} buckets with the most ${kind}.`),
    h('div', {class: 'load'}, some.slice(0, chartedBuckets).map(chartOf))];
  const uncounted = buckets.filter(b => b.uncounted), counted = buckets.filter(b => !b.uncounted);
  const throttling = counted.filter(wasFull), others = counted.filter(b => !wasFull(b));
  box.append(h('h2', {}, 'Permits in flight'), h('div', {id: 'permits'},
    buckets.some(wasFull) && h('p', {class: 'soft'}, `${aboutPeaks} ${rule}`),
    throttling.length > 0 && charts(throttling, 'throttling'),
    uncounted.length > 0 && [h('p', {class: 'soft'}, aboutUncounted), charts(uncounted.sort((a, b) => (b.peak_with_uncounted ?? 0) - (a.peak_with_uncounted ?? 0)), 'permits held')],
    others.length > 0 && h('details', {}, h('summary', {}, `${many(others.length, 'bucket')} without 429s`), charts(others, 'permits held'))));
}
