'use strict';
// "Step by step" on the page of a run. It chooses the rows that are in sight, and gives their searches lanes.
// What a row says, and the state after it, come with the row.

/** A part of a long run has pageRows rows. A run with at most wholeRows rows is shown whole. */
const pageRows = 25, wholeRows = 70, shownLanes = 18, shownHolders = 12, shownMessages = 40;

/** The lanes of the rows that are in sight. Each client gets one beside its node, which a later client can reuse. */
class LaneLayout {
  /** @type {Map<string, PictureLane>} */
  lanes = new Map();
  /** @type {Map<number, string>} the lane of each client, by its place in the timeline */
  ofClient = new Map();
  /** @type {Map<string, string[]>} the lanes beside each node whose clients have ended */
  #free = new Map();

  /** @param {string} node */
  addNode(node) {
    if (!this.lanes.has(node)) this.lanes.set(node, {id: node, label: node, node: true});
    return node;
  }

  /**
   * @param {number} client
   * @param {string} node
   * @param {boolean} [fromTop] The client needs its lane from the top of the picture on, so it cannot reuse one.
   */
  addClient(client, node, fromTop) {
    this.addNode(node);
    const beside = () => [...this.lanes.keys()].filter(id => id.startsWith(node + ':')).length;
    const id = this.ofClient.get(client) ?? (fromTop ? undefined : this.#free.get(node)?.pop()) ?? `${node}:${beside()}`;
    this.lanes.set(id, {id, label: ''});
    this.ofClient.set(client, id);
    return id;
  }

  /** @type {(lane: string, node: string) => void} */
  free(lane, node) {
    this.#free.set(node, [...(this.#free.get(node) ?? []).filter(id => id !== lane), lane]);
  }

  sorted() {
    return [...this.lanes.values()].sort((a, b) => a.id.localeCompare(b.id, 'en', {numeric: true}));
  }
}

/**
 * Reports whether the filters leave a row visible.
 * @param {RunRow} r
 * @param {RunTimeline} timeline
 * @param {RunAddress} filters
 */
function isVisible(r, timeline, filters) {
  if (r.client && timeline.clients[r.client - 1].group) return isChosen(timeline.clients[r.client - 1], filters);
  const client = r.client ? timeline.clients[r.client - 1] : undefined, node = client?.node ?? r.node;
  const showsGroup = r.panel?.[0].groups?.some(g => g.name === filters.group);
  return (!filters.user || client?.user === filters.user) && (!filters.node || !node || node === filters.node) && (!filters.group || !!showsGroup);
}

/**
 * Lays out the rows from one on, as many as fit.
 * @param {RunTimeline} timeline
 * @param {RunRow[]} visible
 * @param {number} start an index of visible
 * @param {RunAddress} filters
 */
function layOut(timeline, visible, start, filters) {
  const layout = new LaneLayout(), first = visible[start];
  /** @type {(client: RunClient) => boolean} */
  const holdsAtStart = c => (c.acquired ?? Infinity) < first.number && (c.released ?? Infinity) >= first.number;
  const holders = timeline.clients.flatMap((c, i) => holdsAtStart(c) && isChosen(c, filters) ? [i + 1] : []);
  /** @type {PictureRows} */
  const rows = Object.assign([], {before: [], messages: [], whole: false});
  /** @param {number} place of a client that began above the picture */
  const addFromTop = place => {
    const client = timeline.clients[place - 1];
    rows.before.push({lane: layout.addClient(place, client.node, true), holds: holdsAtStart(client)});
  };
  if (holders.length <= shownHolders) holders.forEach(addFromTop);

  const mostLanes = Math.max(layout.lanes.size + 4, innerWidth < 600 ? shownLanes - 6 : shownLanes);
  const mostRows = visible.length - start <= wholeRows ? wholeRows : pageRows;
  for (const r of visible.slice(start, start + mostRows)) {
    if (layout.lanes.size >= mostLanes) break;
    let lane = r.node && layout.addNode(r.node);
    if (r.client && !r.node) {
      const client = timeline.clients[r.client - 1];
      if (!layout.ofClient.has(r.client) && (client.from < first.at || holdsAtStart(client))) addFromTop(r.client);
      lane = layout.addClient(r.client, client.node);
      if (!r.busy) layout.free(lane, client.node);
    }
    rows.push({...r, lane, label: seconds(r.at).toFixed(3), killed_lanes: r.kills?.flatMap(client => layout.ofClient.get(client) ?? [])});
  }
  return {rows, layout, holders: holders.length, next: start + rows.length};
}

/**
 * Returns the index of the first row to draw, and the number of the row to select. Without a time in the address, a
 * long run opens at its most telling row. A short one is shown whole, with that row selected.
 * @param {RunTimeline} timeline
 * @param {RunRow[]} visible
 * @param {RunAddress} address
 */
function openingOf(timeline, visible, address) {
  if (address.at !== undefined) {
    const at = +address.at;
    return {start: visible.findIndex(r => seconds(r.at) >= at), selected: 0};
  }
  const mostTelling = visible.reduce((best, r) => (r.interest ?? 0) > (best.interest ?? 0) ? r : best, visible[0]);
  const firstStep = [visible.findIndex(r => r.interest && r.at >= 0), visible.findIndex(r => r.at >= 0)].find(i => i >= 0) ?? 0;
  if (visible.length && layOut(timeline, visible, firstStep, address).next === visible.length) return {start: firstStep, selected: mostTelling.number};
  let start = mostTelling?.interest ? visible.indexOf(mostTelling) : Math.min(firstStep, visible.length - 1);
  while (start > 0 && mostTelling.interest && mostTelling.client && visible[start - 1].client === mostTelling.client) start--;
  return {start, selected: mostTelling?.number ?? 0};
}

/** @type {(m: RunMessage, r: RunRow) => boolean} */
const belongsTo = (m, r) => m.client ? m.client === r.client : m.to === r.node && m.version === r.version;

/**
 * Returns the messages of the searches in sight, and the states that reach the nodes in sight. Those of the
 * selected row come first.
 * @param {RunTimeline} timeline
 * @param {ReturnType<typeof layOut>} part
 * @param {RunRow} current
 * @param {RunAddress} filters
 */
function messagesInSight(timeline, {rows, layout}, current, filters) {
  const from = rows[0].at, until = rows[rows.length - 1].at, showsStates = !filters.user && !filters.group;
  /** @param {RunMessage} m */
  const inSight = m => m.at >= from && m.sent <= until
    && (m.client ? layout.ofClient.has(m.client) : showsStates && layout.lanes.has(m.to) && (!filters.node || m.to === filters.node));
  return timeline.messages.filter(inSight).map(m => ({...m, mine: belongsTo(m, current)}))
    .sort((a, b) => +b.mine - +a.mine || +(b.fate === 'lost') - +(a.fate === 'lost'));
}

/**
 * Lists all messages of a row's search, or the one that has brought its state, in the order in which they were sent.
 * @param {RunTimeline} timeline
 * @param {RunRow} current
 */
function listMessages(timeline, current) {
  const all = timeline.messages.filter(m => belongsTo(m, current)).sort((a, b) => a.sent - b.sent);
  const listed = all.slice(0, shownMessages).map((m, i) => [i > 0 && '; ', `${m.from} → ${m.to} `,
    m.fate === 'lost' ? h('span', {class: 'fault'}, '✕ lost') : h('span', {class: 'soft'}, m.note ? `(${m.note})` : time((m.at - m.sent) / 1e6)),
    m.carries_name && h('span', {class: 'fault'}, ', carries the name')]);
  return all.length > 0 && h('p', {}, 'Messages: ', listed, all.length > shownMessages && `; and ${number(all.length - shownMessages)} more`);
}

/**
 * Explains the picture, and says what it leaves out.
 * @param {PictureRows} rows
 * @param {number} messages how many are in sight
 * @param {number} holders how many searches hold a permit at the top
 */
const pictureLegend = (rows, messages, holders) => h('p', {class: 'soft'},
  'Time runs downward. Each search has a lane next to its node, blue while it holds a permit. Thin lines are messages between nodes.',
  rows.messages.some(m => m.fate === 'lost') && ' A lost message ends with ✕.',
  rows.messages.some(m => m.fate === 'unknown') && ' A message ends halfway if the run does not show when it arrived.',
  rows.messages.some(m => m.carries_name) && ' A red arrow carries the name of a user or role.',
  rows.some(r => r.lag) && ' A row is shaded if its node is in a registration lag: it has published a cluster state, but its listeners have not finished.',
  rows.some(r => r.panel?.[0].groups?.some(g => /#\d+$/.test(g.name))) && ' A group that was deleted and created again has a number, as in g#2.',
  rows.some(r => r.wrong) && ' A red row shows a bug.',
  messages > shownMessages && ` ${shownMessages} of ${number(messages)} messages are shown, starting with those of the selected row.`,
  holders > shownHolders && ` ${number(holders)} searches already hold permits; each is shown from its next event.`);

/**
 * Draws the rows that the address asks for, and returns the time from which they were chosen, in seconds.
 * @param {HTMLElement} box
 * @param {RunTimeline} timeline
 * @param {RunAddress} address
 */
function drawSteps(box, timeline, address) {
  const visible = timeline.rows.filter(r => isVisible(r, timeline, address));
  const {start, selected} = openingOf(timeline, visible, address), wanted = +(address.step ?? selected);
  if (start < 0) {
    box.replaceChildren(h('p', {}, 'No events after this time.'));
    return +(address.at ?? 0);
  }
  // One instant can have more rows than fit, so the time alone does not say which part is meant.
  const from = +(address.at ?? seconds(visible[start].at));
  let part = layOut(timeline, visible, start, address);
  while (visible[part.next]?.number <= wanted) part = layOut(timeline, visible, part.next, address);

  const {rows, layout, holders, next} = part, later = visible[next];
  const here = Math.max(0, rows.findLastIndex(r => r.number <= wanted)), current = rows[here], place = next - rows.length + here;
  moves = by => {
    const to = visible[place + by];
    if (to) go({at: rows[here + by] ? from : seconds(to.at), step: to.number});
  };

  const messages = messagesInSight(timeline, part, current, address);
  rows.messages = messages.slice(0, shownMessages).map(m => {
    const own = m.client && layout.ofClient.get(m.client), home = m.client && timeline.clients[m.client - 1].node;
    return {...m, lanes: [m.from, m.to].map(node => own && node === home ? own : layout.addNode(node))};
  });
  rows.whole = !address.step;

  const focused = document.activeElement?.closest('#steps');
  const view = picture(rows, layout.sorted(), here, r => link({at: from, step: r.number}));
  view.classList.add('timed');
  const buttons = h('nav', {}, stepButtons(place, visible.length),
    h('span', {class: 'soft', 'aria-live': 'polite'}, `${seconds(current.at).toFixed(4)} s`));
  const sameInstant = later?.at === rows[rows.length - 1].at;
  box.replaceChildren(pictureLegend(rows, messages.length, holders),
    h('div', {id: 'order'}, view, h('div', {id: 'side'}, h('div', {id: 'node'}, buttons, panel(current.panel), listMessages(timeline, current)))),
    h('p', {}, later && h('a', {href: link({at: seconds(later.at), step: sameInstant ? later.number : undefined})}, `Continue from ${seconds(later.at).toFixed(3)} s`)));
  if (address.step || focused) {
    const now = /** @type {HTMLElement} */ (box.querySelector('[aria-current]'));
    if (focused) now.focus({preventScroll: true});
    now.scrollIntoView({block: 'nearest'});
  }
  return from;
}
