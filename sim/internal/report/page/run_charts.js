'use strict';
// The charts of a run: their common time axis, the overview at the top, and the searches of each load.

const curvePoints = 120, shownLoads = 12, shownFaults = 8, fewSearches = 20, overviewHeight = 200;

/** @param {number} ns */
const seconds = ns => ns / 1e9;

/**
 * @typedef {object} Clock
 * @property {Change[]} changes
 * @property {number} width of a bin, in seconds
 * @property {number} bins
 * @property {(ns: number) => number} bin
 * @property {Timeline} draw
 */

/**
 * Returns the changes of a run, and the time axis of its charts, which is the clock of the file.
 * @param {Run} r
 * @param {RunTimeline} [timeline]
 * @returns {Clock}
 */
function clockOf(r, timeline) {
  /** @type {Change[]} */
  const changes = [...stepChanges(r, timeline), ...loadStarts(r, shownFaults / 2)].sort((a, b) => a.from - b.from);
  const end = Math.max(r.timeline?.periods?.at(-1)?.to ?? seconds(timeline?.end ?? 0), ...changes.map(c => c.to), .001);
  const nice = [1, 2, 5].flatMap(n => [.001, .01, .1, 1, 10, 100].map(m => n * m)).sort((a, b) => a - b);
  const width = nice.find(w => end / w <= curvePoints) ?? end / curvePoints, bins = Math.ceil(end / width) + 1;
  const draw = {
    xs: Array.from({length: bins}, (_, i) => i * width), end, faults: changes.map(c => ({...inNanoseconds(c), bands: c.bands?.map(inNanoseconds)})),
    onclick: timeline && showFrom,
  };
  return {changes, width, bins, bin: ns => within(Math.floor(seconds(ns) / width), 0, bins - 1), draw};
}

/** @param {{from: number, to: number}} period in seconds */
const inNanoseconds = ({from, to}) => ({from: from * 1e9, to: to * 1e9});

/** @type {(r: Run, timeline?: RunTimeline) => Change[]} */
const stepChanges = (r, timeline) => r.marks ?? timeline?.faults ?? [];

/**
 * Shows the rows from a time on.
 * @param {number} at in seconds
 */
function showFrom(at) {
  /** @type {HTMLDetailsElement} */ ($('step-by-step')).open = true;
  addEventListener('hashchange', () => $('order')?.scrollIntoView(), {once: true});
  go({at: +at.toFixed(4), step: undefined});
}

/**
 * Draws the outcomes of all loads, or else of the steps' searches, and the latencies that failed checks
 * mention. The chart for the first of these checks comes first.
 * @param {Run} r
 * @param {RunTimeline | undefined} timeline
 * @param {{name: string, message: string}[]} failed
 */
function overviewCharts(r, timeline, failed) {
  const clock = clockOf(r, timeline), series = loadsOf(r).flatMap(l => l.series ?? []);
  const own = timeline?.clients.filter(c => c.series === 'steps') ?? [];
  const enough = own.length >= (r.step_rows ? fewSearches : 1);
  const searches = series.length ? outcomeChart('Searches of all loads per second, by when they were sent', series, clock.draw, overviewHeight)
    : enough && outcomeChart('Searches per second, by when they were sent', [seriesOf(own, clock)], clock.draw, overviewHeight);

  const latencies = failed.map(c => latenciesIn(c, r));
  const latency = latencyChart(latencies.flat(), clock.draw, overviewHeight);
  return (latencies[0]?.length ? [latency, searches] : [searches, latency]).filter(Boolean);
}

/**
 * Lists the changes that may explain the charts, by the letters that mark them there.
 * @param {Run} r
 * @param {RunTimeline} [timeline]
 */
function changeList(r, timeline) {
  const {changes} = clockOf(r, timeline);
  if (!changes.length) return undefined;
  const shown = shownFaults + changes.length - stepChanges(r, timeline).length; // The starts of loads displace no fault.
  /** @param {Change} c */
  const when = c => c.to > c.from ? `from ${+c.from.toFixed(2)} s to ${+c.to.toFixed(2)} s` :
    c.pending_until ? `sent at ${+c.from.toFixed(2)} s, pending until ${+c.pending_until.toFixed(2)} s` : `at ${+c.from.toFixed(2)} s`;
  const items = changes.map(c => h('li', {}, c.description, h('span', {class: 'soft'}, ', ', h('span', {class: 'when'}, when(c)))));
  const folded = items.slice(shown), omitted = r.timeline?.more_changes;
  return h('section', {id: 'changes'}, h('h3', {}, 'Faults and changes'), h('ol', {type: 'A'}, items.slice(0, shown)),
    folded.length > 0 && h('details', {}, h('summary', {}, `${number(folded.length)} more`), h('ol', {type: 'A', start: shown + 1}, folded)),
    omitted && h('p', {class: 'soft'}, `The charts omit ${many(omitted, 'further occurrence')} of faults or changes.`));
}

/**
 * Reports whether the filters of the address leave a search or request visible.
 * @param {RunClient} client
 * @param {RunAddress} filters
 */
const isChosen = (client, {node, user, group}) => (!node || client.node === node) && (!user || client.user === user) && (!group || client.group === group);

/**
 * Draws each load from the result. The permits, and whatever a filter selects, come from the timeline, which
 * knows only attempts.
 * @param {HTMLElement} box
 * @param {Run} r
 * @param {RunTimeline | undefined} timeline
 * @param {RunAddress} filters
 */
function drawCurves(box, r, timeline, filters) {
  box.replaceChildren();
  const clock = clockOf(r, timeline), chosen = timeline?.clients.filter(c => isChosen(c, filters)) ?? [];
  const filtered = filters.node || filters.user || filters.group;
  const tallied = loadsOf(r).flatMap(({name, series}) => series && !filtered ? [{name, counted: 'searches', series}] : []);
  const others = Map.groupBy(chosen.filter(c => c.series), c => c.series ?? '');
  for (const {name} of tallied) others.delete(name);
  if ((others.get('steps')?.length ?? 0) < fewSearches) others.delete('steps');

  const charts = [...tallied, ...[...others].map(([name, attempts]) => ({name, counted: 'attempts', series: seriesOf(attempts, clock)}))];
  if (charts.length) {
    box.append(h('h2', {}, 'Searches'), h('p', {class: 'soft'}, captionOf(tallied.length > 0, others.size > 0, loadsOf(r).find(l => others.has(l.name)))),
      h('div', {id: 'series'}, charts.slice(0, shownLoads).map(({name, counted, series}) => seriesCharts(name, counted, series, clock.draw))));
  }
  if (charts.length > shownLoads) box.append(h('p', {class: 'soft'}, `${many(charts.length - shownLoads, 'more load')} not shown.`));
  if (!timeline || !chosen.some(c => c.series)) return;

  const used = new Set(chosen.flatMap(c => c.buckets ?? []));
  drawPermits(box, timeline.buckets.filter((_, i) => used.has(i)), clock, timeline.dropped ? timeline.end : undefined);
  const dropped = timeline.dropped ? `; ${number(timeline.dropped)} later ones were not kept` : '';
  box.append(h('p', {class: 'soft'}, `Permits and attempts are based on ${number(timeline.events)} events${dropped}.`,
    filtered && used.size > 0 && ' A filter chooses among the buckets, but each chart has all searches of its bucket.', ' Click a chart to jump to the steps at that time.'));
}

/**
 * Says what the charts of searches count.
 * @param {boolean} hasSearches some chart counts the searches of a load
 * @param {boolean} hasAttempts some chart counts attempts
 * @param {{round_trip_ms?: number}} [load] one of the loads whose attempts are counted
 */
function captionOf(hasSearches, hasAttempts, load) {
  const roundTrip = load?.round_trip_ms ? `the clients’ mean round trip of ${time(load.round_trip_ms)} is added` : 'the clients’ round trip is not included';
  return [
    hasSearches ? 'By the time at which they were sent, as the clients saw them.' : 'By the time at which they were sent.',
    hasAttempts && ' A chart of attempts counts each retry, and takes an attempt whose client gave up for an error.',
    load && ` The latency of a load’s attempts is measured at their nodes, and ${roundTrip}.`,
  ];
}

/**
 * Counts attempts in the bins of a clock, in the form of a load's series.
 * @param {RunClient[]} attempts
 * @param {Clock} clock
 * @returns {LoadSeries}
 */
function seriesOf(attempts, {width, bin, bins}) {
  const byBin = Map.groupBy(attempts, c => bin(c.from));
  return {interval: width, points: Array.from({length: bins}, (_, i) => tallyOf(byBin.get(i) ?? []))};
}

/** @param {RunClient[]} attempts */
function tallyOf(attempts) {
  const latencies = attempts.filter(c => c.status === 200).map(c => c.latency_ms ?? 0).sort((a, b) => a - b);
  const all429s = attempts.filter(c => c.status === 429), throttled = all429s.filter(c => c.cause);
  /** @param {number} share */
  const percentile = share => latencies[Math.ceil(share * latencies.length) - 1];
  return {
    sent: attempts.length, served: latencies.length, refused: throttled.length, rejected: all429s.length - throttled.length,
    failed: attempts.length - latencies.length - throttled.length,
    causes: Object.fromEntries([...Map.groupBy(throttled, c => c.cause)].map(([cause, some]) => [cause, some.length])),
    latency_ms: {p50: percentile(.5), p95: percentile(.95)},
  };
}
