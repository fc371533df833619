'use strict';
// Searches per second and their latency for each load or group, with the faults as bands and the
// changes of limits, the leader and the members as lines. wlmsim up keeps the history.

const shownSeconds = 60;
const summedSeconds = 10;
const shownSpans = 26;                                        // one for each letter
const shownParts = 6;
const chartHeight = 120;

/** @type {Series[]} */
const latencySeries = [
  {label: 'p50', stroke: '--work', width: 2, values: [], dots: true, gaps: true},
  {label: 'p99', stroke: '--ink', dash: [4, 3], values: [], dots: true, gaps: true}];

/** @type {Series[]} */
const rateSeries = Object.entries(outcomeColors).map(([name, color]) => outcomeSeries(labelOf(name), color, []));

/** @type {Interval} */
const nothing = {served: 0, partial: 0, throttled: 0, rejected: 0, failed: 0, p50_ms: null, p99_ms: null};

/** The ways to split a sample. @type {Record<string, {counted: string, parts: (s: Sample) => Record<string, Interval>}>} */
const splits = {
  load: {counted: 'searches', parts: s => s.loads ?? {}},
  group: {counted: 'attempts', parts: s => s.groups ?? {}},
  nothing: {counted: 'attempts', parts: s => ({all: s})},
};

/**
 * Lists counts that add up, as ctl burst does: a partial search is not also counted as served.
 * @param {Searches[]} parts
 */
function searchesText(...parts) {
  const [served, ...others] = [...Object.keys(outcomeColors), 'in_flight'];
  const allInFull = metric(served, parts) === metric('served', parts);
  return listOf([allInFull ? 'served' : served, ...others.filter(name => name === 'throttled' || metric(name, parts) > 0)], parts);
}

/** @param {number} ms since 1970 */
const clockTime = ms => new Date(ms).toLocaleTimeString('en-GB');

class Charts {
  /** @type {Timeline} */
  timeline = {xs: [], faults: [], start: -shownSeconds, end: 0, ongoing: true};
  /** @type {Map<string, ReturnType<typeof curve>[]>} by title */
  figures = new Map();

  /**
   * @param {ClusterHistory} history
   * @param {boolean} loadsRun whether the status lists a load
   */
  draw({now, samples, faults, changes}, loadsRun) {
    /** @param {number} ms */
    const secondsAt = ms => Math.max(-shownSeconds, (ms - now) / 1000);
    /** @param {{to?: number}} interval */
    const shown = ({to = now}) => secondsAt(to) > -shownSeconds;
    const spans = [...faults, ...changes].filter(shown).sort((a, b) => a.from - b.from).slice(-shownSpans);
    this.timeline.faults.splice(0, Infinity, ...spans.map(f => ({from: secondsAt(f.from) * 1e9, to: secondsAt(f.to ?? now) * 1e9})));
    replaceIfChanged('spans', h('ol', {type: 'A'}, spans.map(f => h('li', {}, code(f.description),
      f.to === f.from ? `, at ${clockTime(f.from)}` : f.to ? `, ${clockTime(f.from)} to ${clockTime(f.to)}` : `, since ${clockTime(f.from)}`))));

    const hasLoads = samples.some(s => s.loads), latest = samples.filter(s => secondsAt(s.to) > -summedSeconds);
    replaceIfChanged('recent', recentNumbers(latest, hasLoads && loadsRun));

    const select = /** @type {HTMLSelectElement} */ ($('split'));
    chooseSplit(select, hasLoads, loadsRun);
    this.drawParts(splits[select.value], samples.filter(shown), secondsAt);
  }

  /**
   * Draws the busiest loads or groups.
   * @param {typeof splits[string]} split
   * @param {Sample[]} samples
   * @param {(ms: number) => number} secondsAt
   */
  drawParts({counted, parts}, samples, secondsAt) {
    const byName = Map.groupBy(samples.flatMap(s => Object.entries(parts(s))), ([name]) => name);
    const sizes = [...byName].map(([name, all]) => ({name, size: metric('sent', all.map(([, part]) => part))}));
    const names = sizes.sort((a, b) => b.size - a.size).slice(0, shownParts).map(({name}) => name).sort();
    if (!names.length) names.push('all');                     // an empty chart, so that the first search moves nothing
    const steps = [...samples, ...samples.slice(-1)];         // the last step needs an end
    const xs = steps.map((s, i) => secondsAt(i < samples.length ? s.from : s.to));
    const before = this.figures;
    this.figures = new Map(names.map(name => {
      const title = `${name || 'no group'}: ${counted} per second`, [rates, latency] = before.get(title) ?? this.newFigures(title);
      /** @param {Sample} s */
      const part = s => Object.hasOwn(parts(s), name) ? parts(s)[name] : nothing;
      plot(rates, rateSeries, xs, Object.keys(outcomeColors).map(name => steps.map(s => metric(name, [part(s)]) * 1000 / (s.to - s.from))));
      plot(latency, latencySeries, samples.map(s => secondsAt(s.to)), [samples.map(s => part(s).p50_ms), samples.map(s => part(s).p99_ms)]);
      return [title, [rates, latency]];
    }));
    const figures = [...this.figures.values()].flat(), drawn = [...$('rates').children];
    if (figures.length !== drawn.length || figures.some((f, i) => f !== drawn[i])) $('rates').replaceChildren(...figures);
    replaceIfChanged('more-rates', h('div', {class: 'soft small'}, byName.size > names.length && `The ${names.length} busiest of ${byName.size} are shown.`));
  }

  /** @param {string} title */
  newFigures(title) {
    return [
      curve(title, this.timeline, rateSeries, chartHeight),
      curve('Latency if served', {...this.timeline, format: time}, latencySeries, chartHeight)];
  }
}

/**
 * Switches to the split by load when the loads start, and back to the nodes' counts when the last load has ended,
 * because only those include a burst. In between, the user's choice stays.
 * @param {HTMLSelectElement} select
 * @param {boolean} hasLoads whether the history has searches of a load
 * @param {boolean} loadsRun
 */
function chooseSplit(select, hasLoads, loadsRun) {
  const follows = hasLoads && loadsRun, followed = select.hasAttribute('data-follows-loads');
  if (follows && !followed) select.value = 'load';
  if (select.value === 'load' && (!hasLoads || (followed && !follows))) select.value = 'group';
  select.toggleAttribute('data-follows-loads', follows);
  select.options[0].hidden = !hasLoads;
}

/**
 * Replaces the values of a figure, and lists in its legend the series that have any.
 * @param {ReturnType<typeof curve>} figure
 * @param {Series[]} series
 * @param {number[]} xs
 * @param {(number | null)[][]} columns one for each series
 */
function plot(figure, series, xs, columns) {
  figure.setData([xs, ...columns]);
  const legend = legendOf(series.filter((_, i) => columns[i].some(Boolean)));
  const before = figure.querySelector('.legend');
  if (legend.isEqualNode(before)) return;
  before?.remove();
  figure.append(legend);
}

/** @param {Series[]} series */
function legendOf(series) {
  /** @param {Series} s */
  const shapeOf = s => s.fill ? 'area' : s.dash ? 'dashed' : 'solid';
  return h('div', {class: 'legend small'}, series.map(s => h('span', {class: shapeOf(s), style: `--color: var(${s.stroke})`}, s.label)));
}

/**
 * Shows how the latest searches ended and how many are in flight: those of the loads if any
 * are running, since only their clients see a node that is down.
 * @param {Sample[]} latest
 * @param {boolean} hasLoads
 */
function recentNumbers(latest, hasLoads) {
  /** @type {(s: Sample) => Searches[]} */
  const partsOf = s => hasLoads ? Object.values(s.loads ?? {}) : [s];
  // Each sample has the searches that were in flight at its end, so only the newest counts for them.
  const ended = latest.flatMap(partsOf).map(s => ({...s, in_flight: 0})), inFlight = metric('in_flight', latest.slice(-1).flatMap(partsOf));
  return h('div', {},
    h('h2', {}, `Last ${summedSeconds} seconds`, h('span', {class: 'soft'}, hasLoads ? ' of the loads, as their clients saw them' : ' as the nodes saw them, without failed connections')),
    headlineNumbers([...outcomeNumbers(ended).filter(n => n.label !== labelOf('sent')), {label: `${labelOf('in_flight')} now`, value: number(inFlight), bad: inFlight > 0 && !metric('sent', ended)}]),
    causesLine(ended));
}
