'use strict';
// The loads of a run: their table, the timeline and the charts. All three show the result's one
// tally, which counts each search once, as its client saw it, at the time when it was sent.

/**
 * @typedef {{latency_ms?: Record<string, number>, slowest_error_ms?: number}} Tally the counts of result.Searches, which only metric() reads
 * @typedef {{description: string, attempts: number, monitored?: boolean, not_applied?: boolean, would_throttle?: number, peak?: number, node_limit?: number}} Met
 * @typedef {{interval: number, points: Tally[]}} LoadSeries
 * @typedef {{description: string, throttled: number}} FullBucket
 * @typedef {FullBucket & {from: number, to: number, until?: number, rejected?: number, first?: number, last?: number, after?: string, intermittent?: boolean}} Explanation
 * @typedef {{from: number, to: number, description: string, in_flight?: number, loads?: Record<string, Tally>, full_buckets?: FullBucket[]}} Period
 *
 * @typedef {object} Run
 * @property {Tally} searches
 * @property {Record<string, Tally>} loads
 * @property {{name: string, from?: number, met?: Met[], series?: LoadSeries, coordinators?: string[], round_trip_ms?: number}[]} [load_details]
 * @property {StepRow[]} [step_rows]
 * @property {Met[]} [idle_groups]
 * @property {Change[]} [marks]
 * @property {{changes?: Change[], more_changes?: number, periods?: Period[], shown_periods?: Period[], explanations?: Explanation[]}} [timeline]
 */

/**
 * Returns the headings of the outcomes and latencies that occurred in a run, and a function for their cells.
 * @param {Run} r
 */
function tallyColumns(r) {
  /** @type {[heading: string, cell: (s: Tally) => string][]} */
  const columns = [];
  const occurred = columnsOf([r.searches]).filter(name => ['sent', 'served'].includes(name) || metric(name, [r.searches]) > 0);
  for (const name of occurred) {
    columns.push([capitalized(headingOf(name)), s => number(metric(name, [s]))]);
    if (name === 'throttled') columns.push(['Throttled %', s => percentOf(name, [s])]);
  }
  if (r.searches.latency_ms) columns.push(['Median', s => time(s.latency_ms?.p50)], ['p95', s => time(s.latency_ms?.p95)], ['Max', s => time(s.latency_ms?.max)]);
  const withCauses = causesOf([r.searches]).length > 0, withErrors = errorCausesOf([r.searches]).length > 0;
  return {
    heads: [...columns.map(([heading]) => h('th', {class: 'num'}, heading)), ...withCauses ? [h('th', {}, '429s by cause')] : [],
      ...withErrors ? [h('th', {}, 'Errors by cause')] : []],
    /** @param {Tally} s */
    cells: s => [columns.map(([, cell]) => h('td', {class: 'num'}, cell(s))), withCauses && h('td', {}, listCauses([s])),
      withErrors && h('td', {}, listOf(errorCausesOf([s]), [s]),
        (s.slowest_error_ms ?? 0) >= 1000 && `; the slowest took ${time(s.slowest_error_ms)}`)],
  };
}

/**
 * Returns the loads in the order of the file. A result of an earlier release has only their names.
 * @param {Run} r
 * @returns {NonNullable<Run['load_details']>}
 */
const loadsOf = r => r.load_details ?? Object.keys(r.loads ?? {}).map(name => ({name}));

/**
 * Returns the starts of loads after time 0, in the form of a timeline's changes. Loads that start together
 * share one. If there are too many, it keeps those that sent the most searches.
 * @param {Run} r
 * @param {number} most
 */
function loadStarts(r, most) {
  const mostNames = 4;
  /** @param {{name: string}} load */
  const sent = load => metric('sent', [r.loads[load.name]]);
  const late = loadsOf(r).filter(l => l.from).sort((a, b) => sent(b) - sent(a));
  return [...Map.groupBy(late, l => l.from)].slice(0, most).map(([from, loads]) => {
    const names = loads.length > mostNames ? many(loads.length, 'load') : loads.map(l => `load "${l.name}"`).join(', ');
    return {from: from ?? 0, to: from ?? 0, description: `${names} ${loads.length > 1 ? 'start' : 'starts'}`};
  });
}

/** @param {Run} r */
function loadTable(r) {
  if (!loadsOf(r).length) return [];
  const {heads, cells} = tallyColumns(r);
  /** @type {(m: Met, i: number, all: Met[]) => HTMLElement} */
  const metLine = (m, _, all) => h('div', {}, m.description, !!m.peak && m.peak < (m.node_limit ?? 0) && `, peak ${number(m.peak)}`,
    m.monitored && !m.not_applied && `, would throttle ${many(m.would_throttle ?? 0, 'attempt')}`,
    all.length > 1 && h('span', {class: 'soft'}, ` (${many(m.attempts, 'attempt')})`));
  return [h('h2', {}, 'Searches by load'), h('p', {class: 'soft'}, 'As the clients saw them: each search counts once, by its last attempt.'), wide(labelled(h('table', {id: 'loads'},
    h('thead', {}, row(h('th', {}, 'Load'), h('th', {}, 'Via'), h('th', {}, 'Group and limit'), heads)),
    h('tbody', {}, loadsOf(r).map(({name, met, coordinators}) => row(h('td', {}, code(name)), h('td', {}, coordinators?.join(', ') ?? '–'), h('td', {}, met?.map(metLine) ?? '–'), cells(r.loads[name]))),
      r.idle_groups?.map(g => row(h('td'), h('td'), h('td', {}, g.description), h('td', {colspan: heads.length}, h('b', {}, 'no searches'))))))))];
}

/**
 * Returns the periods of a run, with those of milliseconds merged.
 * @param {Run} r
 */
const shownPeriods = r => r.timeline?.shown_periods ?? r.timeline?.periods ?? [];

/** @param {Run} r */
function timelineTable(r) {
  const periods = shownPeriods(r);
  if (periods.length < (r.timeline?.changes ? 1 : 2)) return [];
  const {heads, cells} = tallyColumns(r);
  /** @param {Period} p */
  const rowsOf = ({from, to, description, in_flight, loads = {}}) => {
    const names = loadsOf(r).map(l => l.name).filter(name => Object.hasOwn(loads, name)), rowspan = Math.max(1, names.length);
    const lead = [h('td', {class: 'num', rowspan}, `${+from.toFixed(2)} to ${+to.toFixed(2)} s`), h('td', {rowspan}, description)];
    if (!names.length) return row(lead, h('td', {colspan: heads.length + 1}, h('b', {}, in_flight ? `${number(in_flight)} in flight` : 'no searches')));
    return names.map((name, i) => row(i === 0 && lead, h('td', {}, code(name)), cells(loads[name])));
  };
  return [h('h2', {}, 'Timeline'), h('p', {class: 'soft'}, 'The same searches, in the period in which they were sent.'), wide(labelled(h('table', {id: 'timeline'},
    h('thead', {}, row(h('th', {class: 'num'}, 'Period'), h('th', {}, 'Faults and changes'), h('th', {}, 'Load'), heads)), h('tbody', {}, periods.map(rowsOf)))))];
}

/** The causes that split the throttled and the rejected searches of a chart, and their colors. */
const causeColors = /** @type {Record<string, Record<string, string>>} */ ({
  throttled: {node_limit: '--throttled', shared_limit: '--shared', owner_unavailable: '--owner'},
  rejected: {resource_limit: '--resource', full_pool: '--rejected'},
});

/**
 * Draws the outcomes of one or more series with the same interval, stacked. The 429s are split by
 * cause, unless some have none.
 * @param {string} title
 * @param {LoadSeries[]} all
 * @param {Timeline} timeline
 * @param {number} [height]
 */
function outcomeChart(title, all, timeline, height) {
  const [{interval, points}] = all, everything = all.flatMap(s => s.points);
  const xs = Array.from({length: points.length + 1}, (_, i) => i * interval); // the last step needs an end
  /** @type {(name: string, label: string, color: string) => Series | false} */
  const layer = (name, label, color) => (metric(name, everything) > 0 || name === 'served_in_full')
    && outcomeSeries(`${label} (${number(metric(name, everything))})`, color, [...points.map((_, i) => metric(name, all.map(s => s.points[i])) / interval), 0]);
  const layers = Object.entries(outcomeColors).flatMap(([name, color]) => {
    if (causeColors[name] && !metric('other_cause', everything)) {
      return Object.entries(causeColors[name]).map(([cause, color]) => layer(cause, `${labelOf(name)}: ${labelOf(cause)}`, color));
    }
    if (metric('partial', everything)) return layer(name, labelOf(name), color);
    if (name === 'only_timed_out') return layer(name, labelOf('timed_out'), color);
    return layer(name, labelOf(name === 'served_in_full' && !metric('timed_out', everything) ? 'served' : name), color);
  });
  return curve(title, {...timeline, xs}, layers, height);
}

/**
 * Draws the outcomes of a series and its latency.
 * @param {string} name
 * @param {string} counted searches or attempts
 * @param {LoadSeries} series
 * @param {Timeline} timeline
 */
function seriesCharts(name, counted, series, timeline) {
  const {interval, points} = series;
  return h('div', {class: 'load'}, outcomeChart(`${name}: ${counted} per second`, [series], timeline),
    curve(`${name}: latency of served ${counted}`, {...timeline, format: time, xs: points.map((_, i) => (i + .5) * interval)}, [
      {label: 'median', stroke: '--work', width: 2, values: points.map(p => p.latency_ms?.p50 ?? null), dots: true, gaps: true},
      {label: 'p95', stroke: '--ink', dash: [4, 3], values: points.map(p => p.latency_ms?.p95 ?? null), dots: true, gaps: true}]));
}

/**
 * Shows how all searches of a run ended, if it had any.
 * @param {Run} r
 */
function runNumbers({searches}) {
  if (!metric('sent', [searches])) return [];
  const {p50, p95, max} = searches.latency_ms ?? {};
  return [headlineNumbers([...outcomeNumbers([searches]), {label: 'median', value: time(p50)}, {label: 'p95', value: time(p95)}, {label: 'max', value: time(max)}]), causesLine([searches])];
}
