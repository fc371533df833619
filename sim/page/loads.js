'use strict';
// The loads of a run: their table, the timeline and the charts. All three show the result's one
// tally, which counts each search once, as its client saw it, at the time when it was sent.

/**
 * @typedef {object} Tally
 * @property {number} sent
 * @property {number} served
 * @property {number} refused
 * @property {number} gave_up
 * @property {number} failed
 * @property {number} [rejected]
 * @property {number} [contended]
 * @property {number} [partial]
 * @property {number} [retried_429]
 * @property {{p50: number, p95: number}} [latency_ms]
 *
 * @typedef {{description: string, attempts: number, monitored?: boolean, not_applied?: boolean, would_throttle?: number, peak?: number, node_limit?: number}} Met
 * @typedef {{interval: number, points: Tally[]}} LoadSeries
 * @typedef {{from: number, to: number, description: string, in_flight?: number, loads?: Record<string, Tally>}} Period
 *
 * @typedef {object} Run
 * @property {Tally} searches
 * @property {Record<string, Tally>} loads
 * @property {{name: string, met?: Met[], series?: LoadSeries}[]} [load_details]
 * @property {Met[]} [idle_groups]
 * @property {{changes?: unknown[], periods?: Period[]}} [timeline]
 */

/**
 * Separates rejected searches from throttled and failed ones, as result.Searches does.
 * @param {Tally} tally
 * @returns {Record<string, number>}
 */
function countsOf({sent, served, refused, gave_up, failed, rejected = 0, contended = 0, partial = 0, retried_429 = 0}) {
  return {sent, served, throttled: refused - contended, rejected, gave_up, failed: failed - (rejected - contended), partial, retried_429};
}

/**
 * Returns the headings of the outcomes and latencies that a run has, and a function for their cells.
 * @param {Run} r
 */
function tallyColumns(r) {
  const all = {sent: 'Sent', served: 'Served', throttled: 'Throttled', rejected: 'Rejected', gave_up: 'Gave up', failed: 'Failed', partial: 'Partial', retried_429: '429s retried'};
  const shown = Object.entries(all).filter(([key]) => countsOf(r.searches)[key] || !['rejected', 'partial', 'retried_429'].includes(key));
  return {
    heads: [...shown.map(([, head]) => head), 'Median', 'p95'].map(text => h('th', {class: 'num'}, text)),
    /** @param {Tally} s */
    cells: s => [...shown.map(([key]) => number(countsOf(s)[key])), time(s.latency_ms?.p50), time(s.latency_ms?.p95)].map(text => h('td', {class: 'num'}, text)),
  };
}

/**
 * Returns the loads in the order of the file. A result of an earlier release has only their names.
 * @param {Run} r
 * @returns {NonNullable<Run['load_details']>}
 */
const loadsOf = r => r.load_details ?? Object.keys(r.loads ?? {}).map(name => ({name}));

/** @param {Run} r */
function loadTable(r) {
  if (!loadsOf(r).length) return [];
  const {heads, cells} = tallyColumns(r);
  /** @type {(m: Met, i: number, all: Met[]) => HTMLElement} */
  const metLine = (m, _, all) => h('div', {}, m.description, !!m.peak && m.peak < (m.node_limit ?? 0) && `, peak ${number(m.peak)}`,
    m.monitored && !m.not_applied && `, would throttle ${many(m.would_throttle ?? 0, 'attempt')}`,
    all.length > 1 && h('span', {class: 'soft'}, ` (${many(m.attempts, 'attempt')})`));
  return [h('h2', {}, 'Searches by load'), h('p', {class: 'soft'}, 'As the clients saw them: each search counts once, by its last attempt.'), wide(h('table', {id: 'loads'},
    h('thead', {}, row(h('th', {}, 'Load'), h('th', {}, 'Group and limit'), heads)),
    h('tbody', {}, loadsOf(r).map(({name, met}) => row(h('td', {}, code(name)), h('td', {}, met?.map(metLine) ?? '–'), cells(r.loads[name]))),
      r.idle_groups?.map(g => row(h('td'), h('td', {}, g.description), h('td', {colspan: heads.length}, h('b', {}, 'no searches')))))))];
}

/** @param {Run} r */
function timelineTable(r) {
  const {periods = [], changes} = r.timeline ?? {};
  if (periods.length < (changes ? 1 : 2)) return [];
  const {heads, cells} = tallyColumns(r);
  /** @param {Period} p */
  const rowsOf = ({from, to, description, in_flight, loads = {}}) => {
    const names = loadsOf(r).map(l => l.name).filter(name => Object.hasOwn(loads, name)), rowspan = Math.max(1, names.length);
    const lead = [h('td', {class: 'num', rowspan}, `${+from.toFixed(2)} to ${+to.toFixed(2)} s`), h('td', {rowspan}, description)];
    if (!names.length) return row(lead, h('td', {colspan: heads.length + 1}, h('b', {}, in_flight ? `${number(in_flight)} in flight` : 'no searches')));
    return names.map((name, i) => row(i === 0 && lead, h('td', {}, code(name)), cells(loads[name])));
  };
  return [h('h2', {}, 'Timeline'), h('p', {class: 'soft'}, 'The same searches, in the period in which they were sent.'), wide(h('table', {id: 'timeline'},
    h('thead', {}, row(h('th', {class: 'num'}, 'Period'), h('th', {}, 'Faults and changes'), h('th', {}, 'Load'), heads)), h('tbody', {}, periods.map(rowsOf))))];
}

/**
 * Draws the outcomes of a series, stacked, and its latency.
 * @param {string} name
 * @param {string} counted searches or attempts
 * @param {LoadSeries} series
 * @param {Timeline} timeline
 */
function seriesCharts(name, counted, {interval, points}, timeline) {
  const xs = Array.from({length: points.length + 1}, (_, i) => i * interval); // the last step needs an end
  const counts = points.map(countsOf).map(c => /** @type {Record<string, number>} */ ({...c, served: c.served - c.partial}));
  const stack = outcomes.map(o => {
    const total = counts.reduce((sum, c) => sum + c[o.key], 0), label = o.key === 'served' && counts.some(c => c.partial) ? 'served in full' : o.label;
    return (total > 0 || o.key === 'served') && outcomeSeries({...o, label: `${label} (${number(total)})`}, [...counts.map(c => c[o.key] / interval), 0]);
  });
  return h('div', {class: 'load'}, curve(`${name}: ${counted} per second`, {...timeline, xs}, stack),
    curve(`${name}: latency of served ${counted} (ms)`, {...timeline, xs: xs.slice(0, -1).map(x => x + interval / 2)}, [
      {label: 'median', stroke: '--work', width: 2, values: points.map(p => p.latency_ms?.p50 ?? null), dots: true},
      {label: 'p95', stroke: '--ink', dash: [4, 3], values: points.map(p => p.latency_ms?.p95 ?? null), dots: true}]));
}
