'use strict';
// Which limit: how many searches each throttles, how long the others take, and who is hit.

// plot draws marks whose x are shares of its width, so that nothing is measured.
function plot(height, marks) {
  const drawing = h('span', {class: 'plot'});
  drawing.innerHTML = `<svg height="${height}" aria-hidden="true">${marks.join('')}</svg>`;
  return drawing;
}
const place = (value, top) => `${100 * Math.min(value / top, 1)}%`;
// goalLines draws each goal of an axis across the band of its own load.
const goalLines = ({top, goals}, height) => goals.map((goal, i) => goal && goal.bound <= top
  && `<line x1="${place(goal.bound, top)}" x2="${place(goal.bound, top)}" y1="${height * i / goals.length}" y2="${height * (i + 1) / goals.length}" class="goal"/>`);
const beyond = (y, colour) => `<text x="100%" y="${y}" text-anchor="end" font-size="16" fill="${colour}">→</text>`;

const markerShapes = ['M-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0', 'M-4-4h8v8h-8z', 'M0-5l5 9h-10z', 'M0-5.5l5.5 5.5l-5.5 5.5l-5.5-5.5z', 'M0 5l5-9h-10z'];

/**
 * Draws the marker of a series: one of five shapes, filled or hollow, and beyond these its number.
 * @param {number} series
 * @param {string|number} x
 * @param {number} y
 * @returns {string} SVG
 */
function seriesMarker(series, x, y) {
  if (series >= 2 * markerShapes.length) return `<text x="${x}" y="${y + 4}" text-anchor="middle">${series + 1}</text>`;
  return `<svg x="${x}" y="${y}" overflow="visible"><path d="${markerShapes[series % markerShapes.length]}" class="load-${series % 2}"/></svg>`;
}

// scale writes the ends of an axis. Its goals stand in the heading, where they cannot overprint each other.
const scale = ({top_text: top}) => plot(16, ['<text x="0" y="12">0</text>', `<text x="100%" y="12" text-anchor="end">${top}</text>`]);
const goalText = goal => goal && ` (${goal.text})`;

// concurrency draws the searches in flight over time, one chart for each of the busiest buckets.
function concurrency({title, caption, unit, step, limit, top, ticks, series}) {
  const xs = [...series[0].in_flight, 0].map((_, i) => i * step);
  return h('section', {class: 'concurrency'}, h('h2', {}, title), h('p', {class: 'soft'}, caption),
    series.map(({name, in_flight: values}) => curve(name, {xs, unit, end: xs.at(-1), faults: [], top}, [
      {label: 'in flight', values: [...values, values.at(-1)], stroke: '--work', fill: '--work', steps: true},
      {label: 'limit', values: xs.map(() => limit), stroke: '--ink', dash: [4, 4]},
    ], 110, ticks)));
}

// requests shows how to try the limit.
const requests = all => !all ? [] : [h('h2', {}, 'Try it in monitor mode'),
  h('p', {}, 'With ', code('wlm.workload_group.mode'), ' enabled, watch ', code('total_would_throttle'), ' in ', code('_wlm/stats'), '.'),
  all.map(r => [h('p', {class: 'soft'}, r.when), h('pre', {}, `${r.method} ${r.path}\n${JSON.stringify(r.body)}`)])];

/**
 * Shows a sentence of the answer. If it ends in an advised command, that gets a box. No line breaks inside an option.
 * @param {string} text
 * @param {string[]} commands
 * @returns {HTMLElement[]}
 */
function answerSentence(text, commands) {
  const advised = commands.find(line => text.endsWith(line));
  if (advised) return [h('p', {}, text.slice(0, -advised.length)), ...command(advised)];
  return [h('p', {}, text.split(/(--[a-z]\S*(?: '.*?'\S*)?)/).map((part, i) => i % 2 ? h('span', {class: 'option'}, part) : part))];
}

// showSize draws the figures of size.go.
function showSize(main, r) {
  const s = r.sizing, lines = s.lines;
  const view = about.overview.sizes[results.indexOf(r) + 1];
  const {names: loads, titles, further, lines: figures, highlighted, remarked, remark, selected, throttled_axis: throttledAxis, p95_axis: p95Axis} = view, [hit] = loads;
  const mostRefused = throttledAxis.top, slowest = p95Axis.top;
  const extra = further ?? [];
  const height = Math.max(30, 22 * loads.length);

  const refusals = ({throttled: {share}, dots, misses}) => {
    const colour = misses ? 'var(--fault)' : 'var(--ink)';
    return plot(height, [...goalLines(throttledAxis, height),
      ...share > mostRefused ? [beyond(height / 2 + 5, colour)] : dots.map(v => `<circle cx="${place(v, mostRefused)}" cy="${height / 2}" r="3.5" fill="${colour}" opacity=".5"/>`)].filter(Boolean));
  };
  const times = ({p95}) => plot(height, [...goalLines(p95Axis, height), ...p95.flatMap(({ms, lost}, i) => {
    if (!ms) return [];
    const [least, median, most] = ms, y = height * (i + .5) / loads.length, x = v => place(v, slowest);
    if (lost) return [beyond(y + 5, 'var(--fault)')];
    if (median > slowest) return [beyond(y + 5, 'var(--ink)')];
    return [`<line x1="${x(least)}" x2="${x(most)}" y1="${y}" y2="${y}" class="load-${i % 2}"/>`, seriesMarker(i, x(median), y)];
  })].filter(Boolean));

  const table = h('table', {class: 'sizes'}), users = h('div', {class: 'sentences'}), failed = r.verdict !== 'passed';
  const [answer] = s.answer, summary = s.summary ?? 1, paragraphs = texts => texts.map(text => answerSentence(text, view.commands ?? []));
  const caveats = s.answer.slice(summary);
  const aboutLost = figures.some(f => f.p95.some(({lost}) => lost))
    ? [h('p', {class: 'soft'}, '✕ marks a p95 that misses its goal once the searches that gave up, were rejected or failed count as too slow.')] : [];
  document.title = answer;
  main.replaceChildren(
    h('p', {class: 'soft'}, results.length > 1 && [h('a', {href: '#'}, 'All results'), ' / '], code(r.file)),
    h('h1', {}, failed && h('span', {class: 'fault'}, '✕ '), answer.replace(/\.$/, '')),
    ...warnings(r),
    h('div', {class: 'sentences'}, paragraphs(s.answer.slice(1, summary)), r.about && h('p', {class: 'soft'}, r.about)),
    ...lines.every(l => l.minor) ? [] : [wide(table), ...aboutLost, h('p', {class: 'soft', id: 'legend'}, view.legend?.join(' ')), users],
    h('div', {class: 'sentences'}, view.concurrency?.map(concurrency), caveats.length > 0 && h('h2', {}, 'Caveats'), paragraphs(caveats), requests(s.requests)),
    h('h2', {}, 'Run it again'), ...command(r.repeat));

  return () => {
    const now = within(+address().line || selected, 0, lines.length), line = figures[now - 1];
    table.replaceChildren(
      h('thead', {}, row(titles.map(t => h('th', {}, breakable(t))), h('th', {colspan: 2}, `Throttled in ${hit}`, goalText(throttledAxis.goals[0]), ': one dot per run'),
        h('th', {colspan: 2}, 'p95 of served searches: ', loads.map((name, i) => [i > 0 && ', ', h('span', {class: 'key'}, plot(12, [seriesMarker(i, 6, 6)]), name, goalText(p95Axis.goals[i]))])), extra.map(text => h('th', {class: 'num'}, text)), h('th', {class: 'num'}, 'Threads busy')),
      row(titles.map(() => h('th')), h('th'), h('th', {class: 'drawn'}, scale(throttledAxis)), h('th'), h('th', {class: 'drawn'}, scale(p95Axis)), extra.map(() => h('th')), h('th'))),
      h('tbody', {}, figures.map((f, i) =>
        h('tr', {class: [i + 1 === highlighted && 'best', i + 1 === now && 'current'].filter(Boolean).join(' ')},
          f.values.map((v, j) => h('td', {}, j ? v : h('a', {id: `line-${i + 1}`, href: link({line: i + 1}), 'aria-current': i + 1 === now && 'true'}, v || '–', i + 1 === remarked && ` ${remark}`))),
          h('td', {class: 'num', 'data-label': `Throttled in ${hit}`}, f.throttled.text), h('td', {class: 'drawn'}, refusals(f)),
          h('td', {class: 'num'}, f.p95.map(({text, lost}, j) => [j > 0 && h('br'), lost ? h('span', {class: 'fault'}, `✕ ${text}`) : text])), h('td', {class: 'drawn'}, times(f)),
          f.further?.map(text => h('td', {class: 'num'}, text)), h('td', {class: 'num'}, f.busy)))));
    labelled(table);
    users.hidden = !lines[now - 1]?.users?.length;
    if (!line) return;
    const top = line.users?.[0].share;
    users.replaceChildren(h('h2', {}, line.about_users),
      ...line.users ? [h('table', {class: 'sizes users'}, h('thead', {}, row(h('th', {}, 'User'), h('th', {class: 'num'}, 'Sent'), h('th', {colspan: 2}, 'Throttled across all runs'))),
        h('tbody', {}, line.users.map(({name, sent, share, text}) =>
          row(h('td', {}, name), h('td', {class: 'num'}, sent), h('td', {class: 'num'}, text), h('td', {class: 'drawn'}, plot(16, [`<rect width="${place(share, top)}" y="3" height="10" fill="var(--soft)"/>`]))))))] : []);
  };
}
