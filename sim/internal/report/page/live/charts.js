'use strict';
// Searches per second and their latency for each load or group, with the faults as bands and the
// changes of limits, the leader and the members as lines. wlmsim up keeps the history, and computes the values.

const shownSeconds = 60;
const shownSpans = 26;                                        // one for each letter
const chartHeight = 120;

/** @type {Series[]} */
const latencySeries = [
  {label: 'p50', stroke: '--work', width: 2, values: [], dots: true, gaps: true},
  {label: 'p99', stroke: '--ink', dash: [4, 3], values: [], dots: true, gaps: true}];

/** @type {Series[]} */
const rateSeries = about.layers.map(({name, label}) => outcomeSeries(label, outcomeColors[name], []));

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
  draw({now, faults, changes, page}, loadsRun) {
    /** @param {number} ms */
    const secondsAt = ms => Math.max(-shownSeconds, (ms - now) / 1000);
    /** @param {{to?: number}} interval */
    const shown = ({to = now}) => secondsAt(to) > -shownSeconds;
    const spans = [...faults, ...changes].filter(shown).sort((a, b) => a.from - b.from).slice(-shownSpans);
    this.timeline.faults.splice(0, Infinity, ...spans.map(f => ({from: secondsAt(f.from) * 1e9, to: secondsAt(f.to ?? now) * 1e9})));
    replaceIfChanged('spans', h('ol', {type: 'A'}, spans.map(f => h('li', {}, code(f.description),
      f.to === f.from ? `, at ${clockTime(f.from)}` : f.to ? `, ${clockTime(f.from)} to ${clockTime(f.to)}` : `, since ${clockTime(f.from)}`))));

    const follows = page.has_loads && loadsRun, {title, source, totals} = follows ? page.recent_loads : page.recent_nodes;
    replaceIfChanged('recent', h('div', {}, h('h2', {}, title, h('span', {class: 'soft'}, ' ', source)), totalsBlock(totals)));

    const select = /** @type {HTMLSelectElement} */ ($('split'));
    chooseSplit(select, page.has_loads, loadsRun);
    this.drawParts(page.splits[select.value], page.times);
  }

  /**
   * Draws the busiest loads or groups.
   * @param {Split} split
   * @param {number[]} times the start of each sample, and the end of the last
   */
  drawParts({parts, omission}, times) {
    const before = this.figures;
    this.figures = new Map(parts.map(({title, rates, p50, p99}) => {
      const figures = before.get(title) ?? this.newFigures(title);
      plot(figures[0], rateSeries, times, rates.map(values => times.map((_, i) => values?.[i] ?? values?.at(-1) ?? 0))); // the last step needs an end
      plot(figures[1], latencySeries, times.slice(1), [p50, p99]);
      return [title, figures];
    }));
    const figures = [...this.figures.values()].flat(), drawn = [...$('rates').children];
    if (figures.length !== drawn.length || figures.some((f, i) => f !== drawn[i])) $('rates').replaceChildren(...figures);
    replaceIfChanged('more-rates', h('div', {class: 'soft small'}, omission));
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
