'use strict';
// What the cluster does: nodes, faults, groups, permits and searches per second.

const shownBuckets = 15;
const shownSeconds = 60;

/** @param {ClusterStatus} status */
const nodesUp = status => status.nodes.filter(n => 'groups' in n);

/** @param {NodeUp} node */
const lags = node => node.notified_version < node.published_version;

/**
 * Returns the groups that any node has published, each in its newest version.
 * @param {ClusterStatus} status
 */
function groupsOf(status) {
  const oldestFirst = nodesUp(status).sort((a, b) => a.published_version - b.published_version);
  const byID = new Map(oldestFirst.flatMap(n => n.groups).map(g => [g.id, g]));
  return [...byID.values()].sort((a, b) => a.name.localeCompare(b.name));
}

/**
 * Replaces the content of an element if it differs, so that focus and selection survive a poll.
 * @param {string} id
 * @param {HTMLElement} content
 */
function replaceIfChanged(id, content) {
  if (!content.isEqualNode($(id).firstChild)) $(id).replaceChildren(content);
}

/** @type {(heads: string[], rows: HTMLElement[]) => HTMLElement} */
const tableOf = (heads, rows) => h('div', {class: 'wide', tabindex: 0},
  h('table', {}, h('thead', {}, row(heads.map(text => h(text ? 'th' : 'td', {}, text)))), h('tbody', {}, rows)));

/** @param {...unknown} contents */
const cells = (...contents) => contents.map(content => h('td', {}, content));

/** @param {ClusterStatus} status */
function drawStatus(status) {
  const up = nodesUp(status);
  replaceIfChanged('headline', h('span', {}, `${up.length} of ${many(status.nodes.length, 'node')} up, `,
    status.leader ? `${status.leader} is the leader` : h('span', {class: 'fault'}, 'no leader')));
  replaceIfChanged('nodes', tableOf(['Node', 'State', 'Members', 'Published', 'Notified', ''], status.nodes.map(n => nodeRow(n, status))));
  replaceIfChanged('faults', h('div', {}, status.faults.map(f => h('p', {}, `Fault ${f.id}: `, code(f.description), ' ',
    h('button', {onclick: () => send(['heal', {id: f.id}])}, 'Heal')))));
  replaceIfChanged('groups', groupTable(groupsOf(status), up));
  replaceIfChanged('buckets', bucketTable(up));
}

/**
 * @param {NodeUp | NodeDown} node
 * @param {ClusterStatus} status
 */
function nodeRow(node, status) {
  const name = [h('b', {}, node.name), ' ', h('span', {class: 'soft mono extra'}, new URL(node.url).host)];
  if (!('groups' in node)) return row(cells(name, h('span', {class: 'fault verdict'}, `✕ ${node.state}`), '–', '–', '–', node.reason));
  return h('tr', {class: lags(node) && 'lag'},
    cells(name, node.name === status.leader ? h('b', {}, 'leader') : node.state, many(node.members, 'node'), `v${node.published_version}`, `v${node.notified_version}`, noteOn(node, status)));
}

/**
 * @param {NodeUp} node
 * @param {ClusterStatus} status
 */
function noteOn(node, status) {
  if (lags(node)) return h('b', {}, 'registration lag');
  if (node.holds.length) return `held at ${node.holds.join(', ')}`;
  const behind = nodesUp(status).some(n => n.published_version > node.published_version);
  return behind && h('span', {class: 'soft'}, node.name === status.leader ? 'the leader applies last' : 'behind');
}

/** @param {Group} group */
function limitText(group) {
  const limits = [group.node_limit && `${number(group.node_limit)} per node`, group.shared_limit && `${number(group.shared_limit)} shared`].filter(Boolean);
  if (!limits.length) return 'no limit';
  return limits.join(' + ') + (group.by === 'group' ? '' : `, by ${group.by}`);
}

/**
 * @param {Group[]} groups
 * @param {NodeUp[]} nodes
 */
function groupTable(groups, nodes) {
  if (!groups.length) return h('p', {class: 'soft'}, nodes.length ? 'No groups yet. Set a limit to create one.' : 'Unknown while no node is up.');
  return tableOf(['Group', 'Limit', ...nodes.map(n => `Throttled on ${n.name}`)],
    groups.map(g => row(cells(code(g.name), limitText(g)), nodes.map(n => counterCell(g, n)))));
}

/**
 * @param {Group} newest
 * @param {NodeUp} node
 */
function counterCell(newest, node) {
  const own = node.groups.find(g => g.id === newest.id);
  if (!own) return h('td', {class: 'soft'}, 'not published');
  if (own.total_throttled === null) return h('td', {}, h('span', {class: 'lag'}, 'no counters'));
  return h('td', {}, number(own.total_throttled), limitText(own) !== limitText(newest) && h('span', {class: 'soft'}, ` (still ${limitText(own)})`));
}

/** @param {NodeUp[]} nodes */
function bucketTable(nodes) {
  const all = nodes.flatMap(node => node.buckets.map(bucket => ({node, bucket})));
  if (!all.length) return h('p', {class: 'soft'}, 'No search holds a permit. Send a burst to a group with a limit.');
  const shown = all.sort((a, b) => b.bucket.held - a.bucket.held).slice(0, shownBuckets);
  const others = nodes.reduce((sum, n) => sum + n.other_buckets, all.length - shown.length);
  return h('div', {}, tableOf(['Bucket', 'Group', 'Node', 'Permits', ''], shown.map(bucketRow)),
    others > 0 && h('p', {class: 'soft'}, `and ${many(others, 'other bucket')}`));
}

/** @param {{node: NodeUp, bucket: Bucket}} place */
function bucketRow({node, bucket}) {
  const group = node.groups.find(g => g.id === bucket.group);
  const limit = group?.by === bucket.by ? group[bucket.shared ? 'shared_limit' : 'node_limit'] : 0;
  return row(cells(
    bucket.by === 'group' ? 'whole group' : code(bucket.principal),
    code(group?.name ?? bucket.group),
    bucket.shared ? `shared, owner ${node.name}` : node.name,
    limit ? `${number(bucket.held)} of ${number(limit)}` : `${number(bucket.held)}, under an earlier limit`,
    limit > 0 && h('div', {class: 'permits'}, h('div', {style: `width: ${Math.min(100, 100 * bucket.held / limit)}%`}))));
}

/** Served and throttled searches per second, from the differences of the nodes' totals. */
class Rates {
  /** @type {{from: number, served: number, throttled: number}[]} */
  samples = [];
  /** @type {Map<string, NodeUp>} the last report of each node */
  totals = new Map();
  sampledAt = -Infinity;
  chart = this.newChart();

  /** Draws an empty chart in the current color scheme. */
  newChart() {
    const chart = curve('Searches per second', {xs: [], faults: [], start: -shownSeconds, end: 0}, [
      {label: 'served', fill: '--work', stroke: '--work', values: [], steps: true},
      {label: 'throttled', stroke: '--ink', width: 2, values: [], steps: true}]);
    $('rates').replaceChildren(chart);
    return chart;
  }

  /**
   * @param {ClusterStatus} status
   * @param {number} now seconds
   */
  add(status, now) {
    const elapsed = now - this.sampledAt;
    if (elapsed < 1) return;
    const nodes = nodesUp(status);
    /** @param {'served' | 'throttled'} key */
    const rate = key => nodes.reduce((sum, n) => sum + Math.max(0, n[key] - (this.totals.get(n.name) ?? n)[key]), 0) / elapsed;
    const sample = {from: this.sampledAt, served: rate('served'), throttled: rate('throttled')};
    this.samples = [...this.samples, sample].filter(s => s.from >= now - shownSeconds);
    this.totals = new Map(nodes.map(n => [n.name, n]));
    this.sampledAt = now;
    const points = [...this.samples, {...sample, from: now}];
    this.chart.setData([points.map(s => s.from - now), points.map(s => s.served), points.map(s => s.throttled)]);
  }
}
