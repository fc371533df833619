'use strict';
// What the cluster does: nodes, faults, groups, searches and permits.

const shownBuckets = 9;                                       // three groups on three nodes
const shownNames = 6;                                         // of nodes, in a cell
const defaultGroup = 'DEFAULT_WORKLOAD_GROUP';

/** @type {Record<Role, string>} */
const roleLabels = {cluster_manager: 'manager', data: 'data', coordinating_only: 'coordinating only'};

/** The quoted form of each name that would look like another name, as of the latest status. @type {Record<string, string>} */
let quotedNames = {};

/** @param {string} name of a group, a user or a role */
const nameText = name => Object.hasOwn(quotedNames, name) ? quotedNames[name] : name;

/** @param {ClusterStatus} status */
const nodesUp = status => status.nodes.filter(n => 'groups' in n);

/** @param {NodeUp} node */
const lags = node => node.notified_version < node.published_version;

/**
 * Returns the groups of the newest state that a node has published.
 * @param {ClusterStatus} status
 */
function groupsOf(status) {
  const [newest] = nodesUp(status).sort((a, b) => b.published_version - a.published_version);
  return newest?.groups.toSorted((a, b) => a.name.localeCompare(b.name)) ?? [];
}

/**
 * Replaces the content of an element if it differs, so that focus and selection survive a poll.
 * A table keeps its scroll position even if it changes.
 * @param {string} id
 * @param {HTMLElement} content
 */
function replaceIfChanged(id, content) {
  if (content.isEqualNode($(id).firstChild)) return;
  const scrolled = $(id).querySelector('.wide')?.scrollTop ?? 0;
  $(id).replaceChildren(content);
  if (scrolled) $(id).querySelector('.wide')?.scrollTo({top: scrolled});
}

/**
 * Makes a part of the page equal to content, and keeps the elements that have the same tag and number of
 * children. A button then keeps its focus while its text or attributes change. Handlers are not copied.
 * @param {ChildNode} shown
 * @param {ChildNode} content
 */
function patch(shown, content) {
  if (shown.isEqualNode(content)) return;
  const children = [...content.childNodes];
  const sameShape = shown.nodeName === content.nodeName && shown.childNodes.length === children.length;
  if (!sameShape || !(shown instanceof Element && content instanceof Element)) {
    shown.replaceWith(content);
    return;
  }
  for (const name of shown.getAttributeNames()) {
    if (!content.hasAttribute(name)) shown.removeAttribute(name);
  }
  for (const {name, value} of content.attributes) {
    if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  }
  [...shown.childNodes].forEach((child, i) => patch(child, children[i]));
}

/** @param {HTMLElement} table */
const scrolling = table => h('div', {class: 'wide', tabindex: 0}, table);

/** @type {(heads: string[], rows: HTMLElement[]) => HTMLElement} */
const tableOf = (heads, rows) => scrolling(labelled(h('table', {}, h('thead', {}, row(heads.map(text => h(text ? 'th' : 'td', {}, text)))), h('tbody', {}, rows))));

/** @param {...unknown} contents */
const cells = (...contents) => contents.map(content => h('td', {}, content));

/** @param {ClusterStatus} status */
function drawStatus(status) {
  const up = nodesUp(status), {load_table: loadTable, node_table: nodeTable} = status.page;
  quotedNames = status.page.quoted;
  replaceIfChanged('profile', profileText(status));
  replaceIfChanged('headline', headline(status));
  patch($('node-row'), h('div', {id: 'node-row'}, h('ul', {'aria-label': 'Nodes'}, status.nodes.map(n => nodeCard(n, status)),
    votersWithoutCard(status).map(name => h('li', {}, h('b', {}, name), ' ', badState('absent'), ' not started by this wlmsim up')))));
  replaceIfChanged('start-messages', startMessages(status));
  const notices = [status.diverged, status.stalled].map(text => text && `${capitalized(text)}.`);
  replaceIfChanged('quorum', h('div', {}, [...notices, status.quorum, status.injected].map(text => text && h('p', {class: 'notice'}, text))));
  replaceIfChanged('faults', h('div', {}, [...Map.groupBy(status.faults, f => f.id).values()].map(faultLine)));
  replaceIfChanged('groups', groupTable(status.groups ?? [], up));
  $('why-missed').hidden = !status.notes;
  replaceIfChanged('notes', h('div', {}, status.notes?.map(note => h('p', {}, capitalized(note), '.'))));
  replaceIfChanged('loads', h('div', {}, loadTable && [h('h3', {}, 'Searches that the loads’ clients saw'), scrolling(searchTable(loadTable))]));
  replaceIfChanged('searches', scrolling(searchTable(nodeTable)));
  patch($('buckets'), h('div', {id: 'buckets'}, bucketTable(up)));
}

/** @param {ClusterStatus['faults']} parts of one fault, which has a part for each node that it pauses or holds */
function faultLine(parts) {
  const [{id, notice}] = parts;
  return h('p', {}, `Fault ${id}: `, code(parts.map(f => f.description).join(', ')), notice && `; ${notice}`, ' ',
    h('button', {onclick: () => sendAndShow(['heal', {id}], $('fault-output'))}, 'Heal'));
}

/** @param {ClusterStatus} status */
const votersWithoutCard = status => status.absent_voters.filter(name => !status.nodes.some(n => n.name === name));

/** @param {ClusterStatus} status */
function profileText(status) {
  const changed = Object.entries(status.switches ?? {}).map(([name, value]) => `${name}=${value}`);
  return h('span', {}, ', profile ', code(status.profile), changed.length > 0 && [', with ', code(changed.join(', '))]);
}

/**
 * Counts the nodes and their problems. The cards name them, and the leader unless it has joined from outside.
 * @param {ClusterStatus} status
 */
function headline(status) {
  const up = nodesUp(status);
  /** @type {(count: number, state: string) => unknown} */
  const problem = (count, state) => count > 0 && [', ', h('span', {class: 'fault'}, `${count} ${state}`)];
  const leaderHasCard = status.nodes.some(n => n.name === status.leader);
  return h('span', {}, `${up.length} of ${many(status.nodes.length, 'node')} up`,
    !leaderHasCard && [', ', status.leader ? `${status.leader} is the leader` : h('span', {class: 'fault'}, 'no leader')],
    problem(up.filter(n => n.cut_off).length, 'cut off'),
    problem(up.filter(n => n.state === 'paused').length, 'paused'),
    problem(up.filter(n => !n.cut_off && n.state === 'starting').length, 'not ready'),
    problem(votersWithoutCard(status).length, 'absent'));
}

/** @param {string} state */
const badState = state => h('span', {class: 'fault verdict'}, `✕ ${state}`);

/**
 * Shows a node's state, its version of the cluster state, and its roles.
 * @param {NodeUp | NodeDown} node
 * @param {ClusterStatus} status
 */
function nodeCard(node, status) {
  const name = h('b', {}, node.name);
  const roles = node.roles && h('span', {class: 'soft'}, ' · ', node.roles.map(role => roleLabels[role]).join(', '));
  if (!('groups' in node)) {
    const notes = [node.reason, node.restart_in_ms && `restarts in ${Math.ceil(node.restart_in_ms / 1000)} s`].filter(Boolean);
    return h('li', {title: node.url}, name, ' ', badState(node.state), ' ', notes.join('; '), roles, ' ', startButton(node, status));
  }
  const problems = [node.state === 'paused' && 'paused', node.cut_off && 'cut off', node.removed && 'removed'].filter(Boolean);
  const state = [
    node.name === status.leader && [h('b', {}, 'leader'), ' '],
    node.state === 'starting' && 'starting ',
    problems.length > 0 && [badState(problems.join(', ')), ' ']];
  return h('li', {class: lags(node) && 'lag', title: `${node.url}, sees ${many(node.members, 'node')}`}, name, ' ', state, versionsOf(node, status), roles);
}

/**
 * Returns a node's version of the cluster state, and what keeps it there.
 * @param {NodeUp} node
 * @param {ClusterStatus} status
 */
function versionsOf(node, status) {
  // A client can hold a step through the node's own API, and then the list of faults lacks it.
  const holds = node.holds.filter(step => !status.faults.some(f => f.step === step));
  const held = holds.length > 0 && `, held at ${holds.join(', ')}`;
  if (lags(node)) return [h('b', {}, 'registration lag'), `: published v${node.published_version}, notified v${node.notified_version}`, held];
  const appliesLast = node.name === status.leader && nodesUp(status).some(n => n.published_version > node.published_version);
  return h('span', {class: 'soft'}, `state v${node.published_version}`, appliesLast && ', applies last', held);
}

/**
 * @param {GroupStatus[]} groups
 * @param {NodeUp[]} nodes
 */
function groupTable(groups, nodes) {
  if (!nodes.length) return h('p', {class: 'soft'}, 'Unknown while no node is up.');
  if (nodes.every(n => !n.published_version)) return h('p', {class: 'soft'}, 'Unknown until a node has the cluster state.');
  const rows = groups.map(g => row(cells(code(nameText(g.name)), limitCell(g), throttledText(g, nodes))));
  // The default group has no limit, so it is listed only if it has the 429s of other groups.
  const misplaced = nodes.map(n => ({name: n.name, count: n.default_group_throttled}));
  if (misplaced.some(c => c.count)) {
    rows.unshift(row(cells(code(defaultGroup), 'no limit', [h('span', {class: 'fault'}, countsText(misplaced)), ', from groups without counters'])));
  }
  return rows.length ? tableOf(['Group', 'Limit', 'Throttled'], rows) : h('p', {class: 'soft'}, 'Set a limit to create a group.');
}

/** @param {{name: string}[]} nodes */
const namesText = nodes => nodes.length > shownNames ? many(nodes.length, 'node') : nodes.map(n => n.name).join(', ');

/**
 * Returns a text such as "5 on m1, 2 on m3", or only the sum if many nodes have a count.
 * @param {{name: string, count?: number | null}[]} byNode
 */
function countsText(byNode) {
  const counts = byNode.flatMap(({name, count}) => count ? {name, count} : []);
  if (counts.length > shownNames) return `${number(counts.reduce((sum, c) => sum + c.count, 0))} on ${namesText(counts)}`;
  return counts.map(c => `${number(c.count)} on ${c.name}`).join(', ') || '0';
}

/**
 * Returns a group's limit, whether it is enforced, and the nodes that have another.
 * @param {GroupStatus} group
 */
function limitCell({setting, not_enforced, outdated = [], unpublished}) {
  const behind = unpublished ? [...outdated, `not published on ${namesText(unpublished.map(name => ({name})))}`] : outdated;
  return [setting, not_enforced && ['; ', h('span', {class: 'fault'}, not_enforced)], behind.map(text => ['; ', h('span', {class: 'lag'}, text)])];
}

/**
 * Returns a group's total_throttled, and names the nodes that have the group but lack its counters.
 * @param {GroupStatus} group
 * @param {NodeUp[]} nodes
 */
function throttledText(group, nodes) {
  const views = nodes.map(node => ({name: node.name, node, own: node.groups.find(g => g.id === group.id)}));
  const uncounted = views.filter(({own}) => own?.total_throttled === null);
  const lacks = [...Map.groupBy(uncounted, ({node}) => node.default_group_throttled === null ? 'unreadable' : 'no counters')];
  return [countsText(views.map(({name, own}) => ({name, count: own?.total_throttled}))),
    lacks.map(([lack, lacking]) => ['; ', h('span', {class: 'lag'}, `${lack} on ${namesText(lacking)}`)])];
}

/** @param {NodeUp[]} nodes */
function bucketTable(nodes) {
  const all = nodes.flatMap(node => node.buckets.map(bucket => ({node, bucket})));
  if (!all.length) return h('p', {class: 'soft'}, 'No search holds a permit. Send a burst to a group with a limit.');

  // Each limit's fullest bucket comes before any limit's second, so that a large limit hides no small one.
  const byLimit = Map.groupBy(all.toSorted((a, b) => b.bucket.held - a.bucket.held), ({bucket}) => `${bucket.group} ${bucket.shared}`);
  const ranked = [...byLimit.values()].flatMap(places => places.map((place, rank) => ({place, rank})));
  const chosen = ranked.sort((a, b) => a.rank - b.rank).slice(0, shownBuckets).map(({place}) => place);
  // The rows keep their order while their counts change.
  /** @param {typeof all[0]} place */
  const keyOf = ({node, bucket}) => [groupOf({node, bucket})?.name, node.name, bucket.principal, bucket.shared].join(' ');
  const shown = chosen.sort((a, b) => keyOf(a).localeCompare(keyOf(b), 'en', {numeric: true}));
  const others = nodes.reduce((sum, n) => sum + n.other_buckets, all.length - shown.length);
  const table = tableOf(['Bucket', 'Group', 'Node', 'Permits', ''], shown.map(bucketRow));
  table.querySelector('table')?.classList.remove('labelled'); // It is narrow enough for a phone.
  // The paragraph is there even if it is empty, so that patch keeps the table and its scroll position.
  return h('div', {}, table, h('p', {class: 'soft'}, others > 0 && `and ${many(others, 'other bucket')}`));
}

/** @param {{node: NodeUp, bucket: Bucket}} place */
const groupOf = ({node, bucket}) => node.groups.find(g => g.id === bucket.group);

/** @param {string} name which its cell may cut off */
const withTooltip = name => h('code', {title: nameText(name)}, nameText(name));

/** @param {{node: NodeUp, bucket: Bucket}} place */
function bucketRow({node, bucket}) {
  const group = groupOf({node, bucket});
  const limit = group?.by === bucket.by ? group[bucket.shared ? 'shared_limit' : 'node_limit'] : 0;
  return row(cells(
    bucket.by === 'group' ? 'whole group' : withTooltip(bucket.principal),
    withTooltip(group?.name ?? bucket.group),
    bucket.shared ? `shared, owner ${node.name}` : node.name,
    (limit ? `${number(bucket.held)} of ${number(limit)}` : `${number(bucket.held)}, under an earlier limit`)
      + (bucket.waiting ? `, ${number(bucket.waiting)}\u00a0waiting` : ''),
    limit > 0 && h('div', {class: 'permits'}, h('div', {style: `width: ${Math.min(100, 100 * bucket.held / limit)}%`}))));
}
