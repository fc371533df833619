'use strict';
// Charts over time, for the result pages and the live page.

/**
 * @typedef {object} Timeline
 * @property {number[]} xs seconds, unless there is a unit
 * @property {string} [unit] of xs, start and end; default s
 * @property {number} [start] of the axis; default 0
 * @property {number} end
 * @property {number} [top] a value that the y axis includes
 * @property {(value: number) => string} [format] labels the y axis; default: the bare number
 * @property {{from: number, to: number, bands?: {from: number, to: number}[]}[]} faults in nanoseconds. A fault without
 *   a duration is drawn as a line. A repeated fault has one letter, and each of its bands is shaded.
 * @property {boolean} [ongoing] faults may be added after the chart is drawn
 * @property {(seconds: number) => void} [onclick]
 */

/**
 * @typedef {object} Series
 * @property {string} label
 * @property {(number | null)[]} values
 * @property {string} stroke a custom property, as is fill
 * @property {string} [fill]
 * @property {number} [width]
 * @property {number[]} [dash]
 * @property {boolean} [steps]
 * @property {boolean} [dots]
 * @property {boolean} [gaps] null interrupts the line
 * @property {boolean} [stacked] it is drawn on top of the series before it
 */

/** The color of each layer of outcomes, by the name of its metric. @type {Record<string, string>} */
const outcomeColors = {
  served_in_full: '--work', only_timed_out: '--timed-out', partial: '--partial', gave_up: '--soft', status_other: '--fault',
  throttled: '--throttled', node_limit: '--throttled', queue_full: '--throttled', shared_limit: '--shared', owner_unavailable: '--owner',
  rejected: '--rejected', resource_limit: '--resource', full_pool: '--rejected',
};

/** The letters of faults stand above the plot, where they cover no data, on this many lines of this many pixels. */
const letterLines = 2, letterSize = 12;

/**
 * Returns the pixels above a plot.
 * @param {Timeline} timeline
 */
const topPadding = ({faults, ongoing}) => faults.length || ongoing ? letterLines * letterSize : 8;

/** @type {(label: string, color: string, values: number[]) => Series} */
const outcomeSeries = (label, color, values) => ({label, values, stroke: color, fill: color, width: 0, steps: true, stacked: true});

/**
 * Adds to each stacked series what lies below it.
 * @param {Series[]} series
 * @param {import('uplot').AlignedData} data
 * @returns {import('uplot').AlignedData}
 */
function stack(series, [xs, ...columns]) {
  for (let i = 1; i < series.length; i++) {
    if (series[i].stacked) columns[i] = Array.from(columns[i], (value, x) => (value ?? 0) + (columns[i - 1][x] ?? 0));
  }
  return [xs, ...columns];
}

/**
 * Draws series over time, with faults as bands. The figure's setData replaces the values.
 * @param {string} title
 * @param {Timeline} timeline
 * @param {(Series | false)[]} given
 * @param {number} plotHeight with the x axis, and without the letters
 * @param {number[]} [ticks]
 */
function curve(title, timeline, given, plotHeight = 162, ticks = undefined) {
  const series = given.filter(s => !!s), height = plotHeight + topPadding(timeline);
  const box = h('figure', {style: 'margin: 0 0 12px'}, h('figcaption', {}, h('h3', {}, title)));
  /** @type {import('uplot').AlignedData} */
  let data = stack(series, [timeline.xs, ...series.map(s => s.values)]);
  /** @type {import('uplot') | undefined} */
  let plot;
  new ResizeObserver(() => {
    const width = Math.floor(box.clientWidth);
    if (!width) return;
    if (!plot) plot = new uPlot({width, height, ...plotOptions(timeline, series, ticks)}, data, box);
    else if (plot.width !== width) plot.setSize({width, height});
  }).observe(box);
  /** @param {import('uplot').AlignedData} next */
  const setData = next => {
    data = stack(series, next);
    plot?.setData(data);
  };
  return Object.assign(box, {setData});
}

/**
 * @param {Timeline} timeline
 * @param {Series[]} series
 * @param {number[]} [ticks]
 * @returns {Omit<import('uplot').Options, 'width' | 'height'>}
 */
function plotOptions(timeline, series, ticks) {
  const {start = 0, end, unit = 's', top = 0, format, faults, onclick} = timeline;
  const line = {stroke: css('--line'), width: 1};
  const axis = {stroke: css('--soft'), grid: line, ticks: line, font: '12px sans-serif'};
  return {
    padding: [topPadding(timeline), 18, 0, 0],
    scales: {x: {time: false, range: [start, end]}, y: {range: (_, least, most) => [0, Math.max(most * 1.1, top * 1.1, 1)]}},
    axes: [{...axis, size: 26, values: (_, all) => all.map(v => `${v} ${unit}`)},
      {...axis, size: axisWidth, splits: ticks && (() => ticks), ...format && {values: (_, all) => all.map(format)}}],
    cursor: {y: false, sync: {key: 'time'}, drag: {x: false, y: false}},
    legend: {live: false, markers: {dash: (_, i) => series[i - 1]?.dash ? 'dashed' : 'solid'}},
    hooks: {
      drawClear: [u => drawBands(u, faults)],
      draw: [u => drawMarks(u, faults)],
      ready: [u => u.over.addEventListener('click', () => onclick?.(+u.posToVal(u.cursor.left ?? 0, 'x').toFixed(4)))],
    },
    bands: series.flatMap((s, i) => s.stacked && i > 0 ? [{series: [i + 1, i]}] : []),
    series: [{}, ...series.map(s => ({
      label: s.label, stroke: css(s.stroke), width: s.width ?? 1, dash: s.dash, fill: s.fill && css(s.fill) + (s.stacked ? '' : '99'), spanGaps: !s.gaps,
      paths: s.steps ? uPlot.paths.stepped?.({align: 1}) : undefined,
      points: {show: !!s.dots && s.values.filter(v => v !== null).length < 20, size: 4, filter: s.dots ? isolatedPoints : undefined},
    }))],
  };
}

/**
 * Returns the width in pixels that the y axis needs for its labels. Most charts get the same, so that they line up.
 * @param {import('uplot')} _
 * @param {string[] | null} labels null until the chart has its scale
 */
const axisWidth = (_, labels) => Math.max(46, ...(labels ?? []).map(label => 16 + 7 * String(label ?? '').length));

/**
 * Selects the points that get a dot: all if there are few, and otherwise those between two gaps, which no line reaches.
 * @param {import('uplot')} u
 * @param {number} series
 * @param {boolean} showAll
 */
function isolatedPoints(u, series, showAll) {
  if (showAll) return null;
  const values = Array.from(u.data[series], value => value ?? null);
  return [...values.keys()].filter(i => values[i] !== null && (values[i - 1] ?? values[i + 1] ?? null) === null);
}

/**
 * @param {import('uplot')} u
 * @param {Timeline['faults']} faults
 */
function drawBands(u, faults) {
  const {ctx, bbox} = u;
  ctx.save();
  ctx.fillStyle = css('--window');
  for (const [from, to] of positionsOf(u, faults.flatMap(f => f.bands ?? f))) {
    ctx.fillRect(from, bbox.top, Math.max(devicePixelRatio, to - from), bbox.height);
  }
  ctx.restore();
}

/** @type {(u: import('uplot'), faults: Timeline['faults']) => number[][]} */
const positionsOf = (u, faults) => faults.map(f => [f.from, f.to].map(ns => u.valToPos(ns / 1e9, 'x', true)));

/**
 * Draws a line where each fault or change begins, over the series, which may hide its band. Its letter is above the plot.
 * A dashed line marks the end of a fault during another one.
 * @param {import('uplot')} u
 * @param {Timeline['faults']} faults
 */
function drawMarks(u, faults) {
  const {ctx, bbox} = u, ratio = devicePixelRatio, starts = positionsOf(u, faults).map(([from]) => from);
  const size = letterSize * ratio, widest = size * letterOf(starts.length - 1).length;
  // On a narrow chart, the faults for whose letters there is no room get only their lines.
  const lettered = starts.slice(0, Math.max(26, letterLines * Math.floor(ctx.canvas.width / widest)));
  const places = placeLetters(lettered, size, letterLines, ctx.canvas.width);
  const firstTop = bbox.top - size * (1 + Math.max(...places.map(p => p.line)));
  ctx.save();
  Object.assign(ctx, {font: `${size}px sans-serif`, textAlign: 'left', textBaseline: 'alphabetic', fillStyle: css('--ink')});
  starts.forEach((start, i) => {
    const top = places[i] ? firstTop + places[i].line * size : bbox.top;
    ctx.fillRect(start, top, ratio, bbox.top + bbox.height - top);
  });
  // A band's edge shows where its fault ends, unless another band covers that edge.
  const bands = positionsOf(u, faults.flatMap(f => f.bands ?? f)).filter(([from, to]) => from < to);
  for (const [, end] of bands.filter(([, to]) => bands.some(other => other[0] < to && to < other[1]))) {
    for (let y = bbox.top; y < bbox.top + bbox.height; y += 6 * ratio) ctx.fillRect(end, y, ratio, 3 * ratio);
  }
  places.forEach(({x, line}, i) => {
    const letter = letterOf(i), left = x + 2 * ratio, top = firstTop + line * size;
    ctx.clearRect(left, top, ctx.measureText(letter).width, size); // The line of a later event may pass here.
    ctx.fillText(letter, left, top + size - 2 * ratio);
  });
  ctx.restore();
}

/**
 * Returns the letter that a list of type A gives to an item: A to Z, and then AA, AB and so on.
 * @type {(index: number) => string}
 */
const letterOf = index => index < 0 ? '' : letterOf(Math.floor(index / 26) - 1) + String.fromCharCode(65 + index % 26);

/**
 * Puts each letter on the first line of text where it covers no other, or further right if there is none.
 * Letters that would then pass the right edge push the others to the left.
 * @param {number[]} starts the x at which each belongs
 * @param {number} size the width of a letter
 * @param {number} lines
 * @param {number} right the x of the edge
 */
function placeLetters(starts, size, lines, right) {
  /** @type {{x: number, line: number, width: number}[]} */
  const placed = [];
  for (const [i, start] of starts.entries()) {
    const place = {x: start, line: 0, width: size * letterOf(i).length};
    while (placed.some(other => other.line === place.line && other.x < place.x + place.width && place.x < other.x + other.width)) {
      place.line = (place.line + 1) % lines;
      if (place.line === 0) place.x += size;
    }
    placed.push(place);
  }

  const edges = new Array(lines).fill(right);
  for (const place of placed.toSorted((a, b) => b.x - a.x)) {
    place.x = Math.min(place.x, edges[place.line] - place.width);
    edges[place.line] = place.x;
  }
  return placed;
}
