'use strict';
// Which limit: how many searches each throttles, how long the others take, and who is hit.

// plot draws marks whose x are shares of its width, so that nothing is measured.
function plot(height, marks) {
  const drawing = h('span', {class: 'plot'});
  drawing.innerHTML = `<svg height="${height}" aria-hidden="true">${marks.join('')}</svg>`;
  return drawing;
}
const place = (value, top) => `${100 * Math.min(value / top, 1)}%`;
const rule = (value, top, height) => value <= top ? `<line x1="${place(value, top)}" x2="${place(value, top)}" y2="${height}" class="goal"/>` : '';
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

const exactPercent = share => `${+(100 * share).toPrecision(12)}%`;
const exactTime = ms => ms < 1000 ? `${ms} ms` : `${+(ms / 1000).toPrecision(12)} s`;

// scale writes the ends of an axis, and the goal on it. goalWords does not round, since the user chose the goal.
function scale(top, goal, words, goalWords) {
  const at = goal !== undefined && goal <= top;
  return plot(16, [!(at && goal < .2 * top) && `<text x="0" y="12">0</text>`, at && `<text x="${place(goal, top)}" y="12" text-anchor="middle">goal ${goalWords(goal)}</text>`,
    !(at && goal > .7 * top) && `<text x="100%" y="12" text-anchor="end">${words(top)}</text>`].filter(Boolean));
}

// concurrency draws the searches in flight over time, one chart for each of the busiest buckets, all on one scale.
function concurrency({group, by, limit, step_seconds: step, busiest}) {
  if (!busiest?.length) return [];
  const steps = busiest[0].in_flight.length, peak = series => Math.max(...series.in_flight);
  const [unit, seconds] = step * steps > 3 * 3600 ? ['h', 3600] : step * steps > 300 ? ['min', 60] : ['s', 1];
  const xs = Array.from({length: steps + 1}, (_, i) => i * step / seconds), top = Math.max(limit, ...busiest.map(peak));
  const ticks = [0, limit, top].filter(v => v === limit || Math.abs(v - limit) > top / 5);
  const attribute = about.throttling.attributes.find(a => a.key === by);
  const whose = attribute ? ` of the busiest ${attribute.plural}` : '';
  return h('section', {class: 'concurrency'}, h('h2', {}, `Concurrent searches${whose} in group ${group}`),
    h('p', {class: 'soft'}, `The most in flight on one node in each ${time(1000 * step)} of the trace, without a limit. The dashed line is node_limit ${limit}.`),
    busiest.map(series => curve(`${series.name}: up to ${peak(series)}`, {xs, unit, end: xs[steps], faults: [], top}, [
      {label: 'in flight', values: [...series.in_flight, series.in_flight[steps - 1]], stroke: '--work', fill: '--work', steps: true},
      {label: 'limit', values: xs.map(() => limit), stroke: '--ink', dash: [4, 4]},
    ], 110, ticks)));
}

// requests shows how to try the limit.
const requests = all => !all ? [] : [h('h2', {}, 'Try it in monitor mode'),
  h('p', {}, 'With ', code('wlm.workload_group.mode'), ' enabled, watch ', code('total_would_throttle'), ' in ', code('_wlm/stats'), '.'),
  all.map(r => [h('p', {class: 'soft'}, r.when), h('pre', {}, `${r.method} ${r.path}\n${JSON.stringify(r.body)}`)])];

// showSize draws the figures of size.go.
function showSize(main, r) {
  const s = r.sizing, lines = s.lines;
  const {names: loads, titles, further, lines: figures, highlighted, remarked, remark, selected} = about.overview.sizes[results.indexOf(r) + 1], [hit] = loads;
  const goalOf = (name, metric) => s.targets?.find(t => t.name === name && t.metric === metric)?.bound;
  const goal = goalOf(hit, 'throttled'), worst = Math.max(...figures.flatMap(f => f.dots));
  const mostRefused = Math.max(.01, goal === undefined ? worst : within(worst, 1.3 * goal, 4 * goal));
  const limited = figures.filter((_, i) => !lines[i].without_limit);
  const highest = some => Math.max(1, ...some.flatMap(f => f.p95.flatMap(span => span.ms ?? []))), slowest = Math.min(highest(figures), 2 * highest(limited.length ? limited : figures));
  const timed = loads.map(name => goalOf(name, 'p95')).find(g => g !== undefined);
  const extra = further ?? [];
  const height = Math.max(30, 22 * loads.length);

  const refusals = ({throttled: {share}, dots}, meets) => {
    const colour = goal !== undefined && share >= goal && !meets ? 'var(--fault)' : 'var(--ink)';
    return plot(height, [goal !== undefined && rule(goal, mostRefused, height),
      ...share > mostRefused ? [beyond(height / 2 + 5, colour)] : dots.map(v => `<circle cx="${place(v, mostRefused)}" cy="${height / 2}" r="3.5" fill="${colour}" opacity=".5"/>`)].filter(Boolean));
  };
  const times = ({p95}) => plot(height, [timed !== undefined && rule(timed, slowest, height), ...p95.flatMap(({ms}, i) => {
    if (!ms) return [];
    const [least, median, most] = ms, y = height * (i + .5) / loads.length, x = v => place(v, slowest);
    if (median > slowest) return [beyond(y + 5, 'var(--ink)')];
    return [`<line x1="${x(least)}" x2="${x(most)}" y1="${y}" y2="${y}" class="load-${i % 2}"/>`, seriesMarker(i, x(median), y)];
  })].filter(Boolean));

  const table = h('table', {class: 'sizes'}), users = h('div', {class: 'sentences'}), failed = r.verdict !== 'passed';
  const [answer] = s.answer, summary = s.summary ?? 1, paragraphs = texts => texts.map(text => h('p', {}, text));
  const caveats = s.answer.slice(summary);
  document.title = answer;
  main.replaceChildren(
    h('p', {class: 'soft'}, results.length > 1 && [h('a', {href: '#'}, 'All results'), ' / '], code(r.file)),
    h('h1', {}, failed && h('span', {class: 'fault'}, '✕ '), answer.replace(/\.$/, '')),
    ...warnings(r),
    h('div', {class: 'sentences'}, paragraphs(s.answer.slice(1, summary)), r.about && h('p', {class: 'soft'}, r.about)),
    ...lines.every(l => l.minor) ? [] : [wide(table), users],
    h('div', {class: 'sentences'}, s.concurrency?.map(concurrency), caveats.length > 0 && h('h2', {}, 'Caveats'), paragraphs(caveats), requests(s.requests)),
    h('h2', {}, 'Run it again'), ...command(r.repeat));

  return () => {
    const now = within(+address().line || selected, 0, lines.length), line = lines[now - 1];
    table.replaceChildren(
      h('thead', {}, row(titles.map(t => h('th', {}, breakable(t))), h('th', {colspan: 2}, `Throttled in ${hit}: one dot per run`),
        h('th', {colspan: 2}, 'p95 of served searches: ', loads.map((name, i) => [i > 0 && ', ', h('span', {class: 'key'}, plot(12, [seriesMarker(i, 6, 6)]), name)])), extra.map(text => h('th', {class: 'num'}, text)), h('th', {class: 'num'}, 'Threads busy')),
      row(titles.map(() => h('th')), h('th'), h('th', {class: 'drawn'}, scale(mostRefused, goal, percent, exactPercent)), h('th'), h('th', {class: 'drawn'}, scale(slowest, timed, time, exactTime)), extra.map(() => h('th')), h('th'))),
      h('tbody', {}, lines.map((l, i) => {
        const f = figures[i];
        return h('tr', {class: [i + 1 === highlighted && 'best', i + 1 === now && 'current'].filter(Boolean).join(' ')},
          f.values.map((v, j) => h('td', {}, j ? v : h('a', {id: `line-${i + 1}`, href: link({line: i + 1}), 'aria-current': i + 1 === now && 'true'}, v || '–', i + 1 === remarked && ` ${remark}`))),
          h('td', {class: 'num', 'data-label': `Throttled in ${hit}`}, f.throttled.text), h('td', {class: 'drawn'}, refusals(f, l.meets)),
          h('td', {class: 'num'}, f.p95.map(({text}, j) => [j > 0 && h('br'), text])), h('td', {class: 'drawn'}, times(f)),
          f.further?.map(text => h('td', {class: 'num'}, text)), h('td', {class: 'num'}, f.busy));
      })));
    labelled(table);
    users.hidden = !line?.users?.length;
    if (!line) return;
    const {name: setting, users: most = [], median_user: medianUser} = figures[now - 1], top = most[0]?.share;
    users.replaceChildren(h('h2', {}, most.length ? `With ${setting}, ${most[0].name} is throttled most: ${most[0].text} of their searches` : `With ${setting}, no user is throttled`),
      ...most.length ? [h('table', {class: 'sizes users'}, h('thead', {}, row(h('th', {}, 'User'), h('th', {class: 'num'}, 'Sent'), h('th', {colspan: 2}, 'Throttled across all runs'))),
        h('tbody', {}, [...most.map(u => [u.name, number(u.sent), u]), ['median user', '', medianUser]].map(([name, sent, {share, text}]) =>
          row(h('td', {}, name), h('td', {class: 'num'}, sent), h('td', {class: 'num'}, text), h('td', {class: 'drawn'}, plot(16, [`<rect width="${place(share, top)}" y="3" height="10" fill="var(--soft)"/>`]))))))] : []);
  };
}
