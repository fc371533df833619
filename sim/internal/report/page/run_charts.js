'use strict';
// The charts of a run: their common time axis, the overview at the top, and the searches of each load.

const shownLoads = 12, fewSearches = 20, overviewHeight = 200;

/** @param {number} ns */
const seconds = ns => ns / 1e9;

/**
 * Returns the time axis of a run's charts, which is the clock of the file.
 * @param {Run} run
 * @param {RunTimeline} [timeline]
 * @returns {Timeline}
 */
function timeAxis(run, timeline) {
  const {end, marks = []} = (timeline ?? run).axis;
  return {xs: [], end, faults: marks.map(c => ({...inNanoseconds(c), bands: c.bands?.map(inNanoseconds)})), onclick: timeline && showFrom};
}

/** @param {{from: number, to: number}} period in seconds */
const inNanoseconds = ({from, to}) => ({from: from * 1e9, to: to * 1e9});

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
 * Draws the outcomes of all loads, or else of the steps' searches, and the latencies that failed checks mention.
 * @param {{run: Run, step_rows?: unknown}} r
 * @param {RunTimeline | undefined} timeline
 */
function overviewCharts({run, step_rows: stepRows}, timeline) {
  const axis = timeAxis(run, timeline), series = run.all_loads ?? run.loads?.[0].series;
  const own = timeline?.clients.filter(c => c.series === 'steps') ?? [];
  const searches = series ? outcomeChart('Searches of all loads per second, by when they were sent', series, axis, overviewHeight)
    : timeline && own.length >= (stepRows ? fewSearches : 1) && outcomeChart('Searches per second, by when they were sent', seriesOf(own, timeline, {}), axis, overviewHeight);
  const latency = run.latency && latencyChart(run.latency, axis, overviewHeight);
  return (run.latency?.leads ? [latency, searches] : [searches, latency]).filter(Boolean);
}

/**
 * Lists the changes that may explain the charts, by the letters that mark them there.
 * @param {Axis} axis
 */
function changeList({marks, unfolded, omission}) {
  if (!marks) return undefined;
  const items = marks.map(c => h('li', {}, c.description, h('span', {class: 'soft'}, ', ', h('span', {class: 'when'}, c.when))));
  const folded = items.slice(unfolded);
  return h('section', {id: 'changes'}, h('h3', {}, 'Faults and changes'), h('ol', {type: 'A'}, items.slice(0, unfolded)),
    folded.length > 0 && h('details', {}, h('summary', {}, `${number(folded.length)} more`), h('ol', {type: 'A', start: unfolded + 1}, folded)),
    omission && h('p', {class: 'soft'}, omission));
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
 * @param {Run} run
 * @param {RunTimeline | undefined} timeline
 * @param {RunAddress} filters
 */
function drawCurves(box, run, timeline, filters) {
  box.replaceChildren();
  const axis = timeAxis(run, timeline), chosen = timeline?.clients.filter(c => isChosen(c, filters)) ?? [];
  const filtered = filters.node || filters.user || filters.group, loads = run.loads ?? [];
  const tallied = filtered ? [] : loads.map(({name, series}) => ({name, counted: 'searches', series}));
  const others = Map.groupBy(chosen.filter(c => c.series), c => c.series ?? '');
  for (const {name} of tallied) others.delete(name);
  if ((others.get('steps')?.length ?? 0) < fewSearches) others.delete('steps');

  const charts = [...tallied, ...timeline ? [...others].map(([name, attempts]) => ({name, counted: 'attempts', series: seriesOf(attempts, timeline, filters)})) : []];
  if (charts.length) {
    const caption = captionOf(tallied.length > 0, others.size > 0, loads.find(l => others.has(l.name)));
    box.append(h('h2', {}, 'Searches'), h('p', {class: 'soft'}, caption, filtered && timeline && [allAttempts(timeline), filters.group && aboutInferredGroups(timeline.clients)]),
      h('div', {id: 'series'}, charts.slice(0, shownLoads).map(({name, counted, series}) => seriesCharts(name, counted, series, axis))));
  }
  if (charts.length > shownLoads) box.append(h('p', {class: 'soft'}, `${many(charts.length - shownLoads, 'more load')} not shown.`));
  if (!timeline || !chosen.some(c => c.series)) return;

  const used = new Set(chosen.flatMap(c => c.buckets ?? []));
  drawPermits(box, timeline.buckets.filter((_, i) => used.has(i)), clockOf(timeline.attempts, axis), timeline.dropped ? timeline.end : undefined);
  const dropped = timeline.dropped ? `; ${number(timeline.dropped)} later ones were not kept` : '';
  box.append(h('p', {class: 'soft'}, `Permits and attempts are based on ${number(timeline.events)} events${dropped}.`,
    filtered && used.size > 0 && ' A filter chooses among the buckets, but each chart has all searches of its bucket.', ' Click a chart to jump to the steps at that time.'));
}

/**
 * Gives the totals to which a filter's values add up. With retries, they exceed those of the searches.
 * @param {RunTimeline} timeline
 */
function allAttempts({clients, attempts: {layers}}) {
  const counts = layers.map(({label}, i) => `${number(clients.filter(c => c.layer === i + 1).length)} ${label}`);
  return ` Without a filter, the attempts are: ${counts.join(', ')}.`;
}

/** @param {RunClient[]} clients */
function aboutInferredGroups(clients) {
  const inferred = clients.filter(c => c.inferred).length;
  return inferred > 0 && ` ${many(inferred, 'attempt')} of this run reached no coordinator. Each counts for the group that its sender names, or had before and after it, or else for “(unknown)”.`;
}

/**
 * Says what the charts of searches count.
 * @param {boolean} hasSearches some chart counts the searches of a load
 * @param {boolean} hasAttempts some chart counts attempts
 * @param {{round_trip?: string}} [load] one of the loads whose attempts are counted
 */
function captionOf(hasSearches, hasAttempts, load) {
  const roundTrip = load?.round_trip ? `the clients’ mean round trip of ${load.round_trip} is added` : 'the clients’ round trip is not included';
  return [
    hasSearches ? 'By the time at which they were sent, as the clients saw them.' : 'By the time at which they were sent.',
    hasAttempts && ' A chart of attempts counts each retry.',
    load && ` The latency of a load’s attempts is measured at their nodes, and ${roundTrip}.`,
  ];
}

/**
 * Adds up the attempts of one series that the filters have left, by the layers and bins that attempts.go has given them.
 * @param {RunClient[]} chosen
 * @param {RunTimeline} timeline
 * @param {RunAddress} filters
 * @returns {LoadSeries}
 */
function seriesOf(chosen, {attempts: {interval, bins, layers, latencies}}, {user = '', node = '', group = ''}) {
  const counted = layers.map(layer => ({...layer, counts: new Array(bins).fill(0)}));
  for (const {layer, bin = 0} of chosen) {
    if (layer) counted[layer - 1].counts[bin]++;
  }
  const median = new Array(bins).fill(null), p95 = [...median];
  for (const [bin, ...values] of latencies[[user, node, group, chosen[0].series].join('\n')] ?? []) [median[bin], p95[bin]] = values;
  return {interval, layers: counted.filter(({counts}, i) => i === 0 || counts.some(Boolean)), median, p95};
}
