'use strict';
// The space-time picture: time runs down, a lane for each thread and node, and beside each
// row what happened. A race and a run both use it; see PictureRow in timeline.d.ts.

const wordsOf = r => [r.name && h('b', {}, r.name), ' ', h('span', {class: r.wrong ? 'fault' : r.channels && 'soft'}, r.text)];

const svg = (tag, attributes) => `<${tag} ${Object.entries(attributes).map(([k, v]) => `${k}="${v}"`).join(' ')}/>`;

// picture draws rows. lanes has {id, label, node} in order; at is the place of the current
// row, and href returns the address of a row. What comes later is pale unless rows.whole is set.
function picture(rows, lanes, at, href) {
  const list = h('ol', {id: 'steps'}, rows.map((r, i) => [
    r.lag_note && h('li', {class: 'lag label'}, h('b', {}, 'Registration lag'), ': ', r.lag_note),
    h('li', {class: [r.lag && 'lag', i > at && !rows.whole && 'later'].filter(Boolean).join(' ')},
      h('a', {href: href(r), 'aria-current': i === at && 'step'},
        h('span', {class: 'n'}, r.label ?? r.number), h('span'), h('span', {class: 'text'}, wordsOf(r))))]));
  const heads = h('div', {id: 'heads', 'aria-hidden': 'true'}, lanes.map(l => h('span', {class: l.node && 'node'}, l.label)));
  const drawing = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  drawing.id = 'lanes';
  drawing.setAttribute('aria-hidden', 'true');
  const box = h('section', {id: 'picture', 'aria-label': 'What happened, step by step'}, heads, drawing, list);
  const draw = () => box.clientWidth && drawLanes(box, heads, drawing, list, rows, lanes, at);
  new ResizeObserver(draw).observe(list);
  return box;
}

function drawLanes(box, heads, drawing, list, rows, lanes, at) {
  const narrow = box.clientWidth < 560, room = box.clientWidth * .4;
  const lane = Math.min(narrow ? 44 : 66, room / lanes.length);
  const free = i => (lanes.slice(i + 1).findIndex(l => l.label) + 1 || lanes.length) * lane;     // until the next label
  heads.classList.toggle('upright', lanes.some((l, i) => l.label.length * 7 + 4 > free(i)));
  box.style.setProperty('--lane', lane + 'px');
  box.style.setProperty('--lanes', lane * lanes.length + 'px');

  const x = id => (lanes.findIndex(l => l.id === id) + .5) * lane;
  const links = [...list.querySelectorAll('a')], top = list.offsetTop, end = top + list.offsetHeight;
  const {paddingTop, lineHeight} = getComputedStyle(links[0] ?? list), middle = parseFloat(paddingTop) + parseFloat(lineHeight) / 2;
  const y = links.map(a => a.offsetTop + middle);            // of a row's first line
  const line = (x1, y1, x2, y2, style) => svg('line', {x1, y1, x2, y2, style});
  const below = [], bars = [], ways = [], marks = [];

  for (const l of lanes) below.push(line(x(l.id), top, x(l.id), end, 'stroke:var(--line)'));
  const open = new Map(), held = new Map();                  // by lane: where its activity began, and its permit
  const begin = (map, lane, i) => map.has(lane) || map.set(lane, i < 0 ? top : y[i]);
  const finish = (map, lane, to, style) => {
    if (map.has(lane)) below.push(line(x(lane), map.get(lane), x(lane), to, style));
    map.delete(lane);
  };
  const busy = `stroke:var(--ink);stroke-width:${lane < 12 ? 1 : 2}`, permit = `stroke:var(--work);stroke-width:${Math.min(12, lane * .6)}`;
  // The way of a message, as far as it is in the picture. One that is lost ends with a cross, and one whose
  // arrival is unknown ends halfway.
  const message = (x1, y1, x2, y2, {short = 0, colour = 'var(--ink)', fate} = {}) => {
    const lost = fate === 'lost';
    if (fate === 'unknown') [x2, y2] = [(x1 + x2) / 2, (y1 + y2) / 2];
    const cut = to => x1 + (x2 - x1) * (to - y1) / (y2 - y1), away = y2 > end;
    if (away) [x2, y2] = [cut(end), end];
    if (y1 < top) [x1, y1] = [cut(top), top];
    const part = 1 - (lost ? 9 : short) / (Math.hypot(x2 - x1, y2 - y1) || 1), x = x1 + (x2 - x1) * part, y = y1 + (y2 - y1) * part;
    const turn = lost ? 0 : Math.atan2(y2 - y1, x2 - x1) * 180 / Math.PI;
    ways.push(line(x1, y1, x, y, `stroke:${colour}${lost ? ';stroke-dasharray:4 3' : ''}`),
      away || fate === 'unknown' ? '' : svg('path', {d: lost ? 'M-4 -4l8 8M-4 4l8 -8' : 'M0 0l-7 -3.5v7z', transform: `translate(${x} ${y}) rotate(${turn})`, fill: colour, stroke: lost ? colour : 'none', 'stroke-width': 2}));
  };
  const answer = (lane, y, text, wrong) => {
    const width = wrong ? 44 : 30;
    marks.push(svg('rect', {x: x(lane) - width / 2, y: y - 9, width, height: 18, rx: 3, fill: `var(${wrong ? '--fault' : '--ink'})`}),
      `<text x="${x(lane)}" y="${y + 4}">${wrong ? '✕ ' : ''}${text}</text>`);
  };
  for (const before of rows.before ?? []) {                  // searches that began above the picture
    begin(open, before.lane, -1);
    if (before.holds) begin(held, before.lane, -1);
  }

  rows.forEach((r, i) => {
    for (const [from, to] of r.channels ?? []) message(x(from), y[i], x(to), y[i]);
    for (const killed of r.killed_lanes ?? []) {
      finish(held, killed, y[i], permit);
      finish(open, killed, y[i], busy);
    }
    if (!r.lane) return;
    if (r.holds) begin(held, r.lane, i);
    else finish(held, r.lane, y[i], permit);
    if (r.busy) begin(open, r.lane, i);
    else finish(open, r.lane, y[i], busy);
    const answered = r.response !== undefined;
    if (answered) answer(r.lane, y[i], r.response, r.wrong);
    if (!answered) marks.push(svg('circle', {cx: x(r.lane), cy: y[i], r: 3.5, fill: r.wrong ? 'var(--fault)' : 'var(--ink)'}));
    if (r.wrong && !answered) marks.push(`<text x="${x(r.lane) + 11}" y="${y[i] + 4}" style="fill:var(--fault)">✕</text>`);
    if (r.from) message(x(r.from), y[i], x(r.lane), y[i], {short: answered ? 18 : 5});
  });

  // Messages of a run have times: they begin and end between the rows. Those of the current row are in ink.
  const times = rows.map(r => r.at), pixels = (y.at(-1) - y[0]) / (times.at(-1) - times[0] || 1);      // above and below the rows
  const height = (at, lane) => {
    const own = rows.findIndex((r, i) => r.lane === lane && times[i] === at), i = own < 0 ? times.findLastIndex(t => t <= at) : own;
    if (i < 0) return y[0] - (times[0] - at) * pixels;
    if (at === times[i]) return y[i];
    return i === y.length - 1 ? y[i] + (at - times[i]) * pixels : y[i] + 12 + (y[i + 1] - y[i] - 24) * (at - times[i]) / (times[i + 1] - times[i]);
  };
  for (const m of rows.messages ?? []) {
    const [from, to] = m.lanes, colour = m.fate === 'lost' || m.carries_name ? '--fault' : m.mine ? '--ink' : '--soft';
    message(x(from), height(m.sent, from), x(to), height(m.at, to), {fate: m.fate, colour: `var(${colour})`});
  }
  for (const key of [...held.keys()]) finish(held, key, end, permit);
  for (const key of [...open.keys()]) finish(open, key, end, busy);

  // The lag of one of several nodes shades that node's lane alone.
  let since = {};
  rows.forEach((r, i) => {
    for (const node of r.lag_begins ?? []) since[node] ??= y[i];
    for (const node of r.lag_ends ?? []) {
      if (since[node]) bars.push(svg('rect', {x: x(node) - lane / 2, y: since[node], width: lane, height: y[i] - since[node], fill: 'var(--window)'}));
      delete since[node];
    }
  });

  const now = links[at] && !rows.whole ? links[at].offsetTop + links[at].offsetHeight : end;
  drawing.style.maskImage = `linear-gradient(#000 ${now}px, #0005 ${now}px)`;
  drawing.setAttribute('width', lanes.length * lane + 14);
  drawing.setAttribute('height', end);
  drawing.innerHTML = [...bars, ...below, ...ways, ...marks].join('');
}
