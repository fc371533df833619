package world

import (
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/holders"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// silentAfter decides when a node that no fault affects is called unresponsive: a message must have been in
// flight for four times the usual latency, plus silentAfter. This margin allows for opening a connection,
// and for the delays of a busy machine in a live run.
const silentAfter = 100 * time.Millisecond

// waitView shows what the searches of a run are waiting for at one moment. It reads the nodes' search pools, the
// messages in flight and the goroutines that are stopped at a named point in a node's code. It never infers a wait
// from a fault. It uses the faults in force only to describe a wait that it has found, for example as
// "partitioned", and to bound its length. It implements [holders.Cluster].
type waitView struct {
	w      *world
	faults []*player.Fault
	pools  map[string][]datanode.Pending // pools caches the search pools that have been read so far, by node.
}

func (w *world) viewWaits() holders.Cluster {
	return &waitView{w: w, faults: w.player.Faults(), pools: map[string][]datanode.Pending{}}
}

// nodeNamed returns a node that is running, or nil.
func (v *waitView) nodeNamed(name string) *node.Node {
	if m := v.w.member(name); m != nil {
		if inc := m.current.Load(); inc != nil {
			return inc.node
		}
	}
	return nil
}

// poolOf returns the requests in a node's search pool. It reads each pool only once, and only on demand,
// because explaining a rejection by one full pool needs none of the other pools.
func (v *waitView) poolOf(name string) []datanode.Pending {
	if pool, read := v.pools[name]; read {
		return pool
	}
	if n := v.nodeNamed(name); n != nil {
		v.pools[name] = n.Data().Pending()
	}
	return v.pools[name]
}

// NodeLimit implements [holders.Cluster].
func (v *waitView) NodeLimit(name, groupID string, by cluster.Attribute) int {
	n := v.nodeNamed(name)
	if n == nil || v.stateOf(name) != "" || !n.CaughtUp() {
		return 0
	}
	state := n.State()
	limit, err := v.w.switches.LimitOf(state.Group(groupID), wlm.ConditionsIn(state))
	if err != nil || limit.By != by {
		return 0
	}
	return limit.NodeLimit
}

// Waits implements [holders.Cluster].
func (v *waitView) Waits(searches []string, visit func(search string, wait func(coordinator string) holders.Wait)) {
	for _, inc := range running(v.w.everyMember()) {
		name := inc.m.name
		queue := v.QueueOf(name)
		for _, request := range v.poolOf(name) {
			visit(request.Search, func(coordinator string) holders.Wait {
				switch {
				case request.Queued:
					return queue
				case request.Slowed:
					return holders.Wait{Kind: result.WaitSlow, Node: name}
				}
				return v.workOn(name, coordinator)
			})
		}
	}
	now := v.w.record.now()
	for _, m := range v.w.record.flights.of(searches) {
		visit(m.Search, func(coordinator string) holders.Wait {
			return v.waitForMessage(m.Message, now-m.sent, coordinator)
		})
	}
	for _, s := range v.searchesAtSteps() {
		visit(s.search, func(string) holders.Wait { return s.wait })
	}
}

// searchesAtSteps returns the searches that a delay, a hold or a pause keeps at a named point in a node's code.
func (v *waitView) searchesAtSteps() []searchAtStep {
	all := v.w.searchesAtSteps.list()
	for _, inc := range running(v.w.everyMember()) {
		holds := inc.node.Holds()
		if holds == nil {
			continue
		}
		for _, step := range holds.Active() {
			for _, e := range holds.Parked(step) {
				all = append(all, delayedAt(&e))
			}
		}
	}
	return all
}

// QueueOf implements [holders.Cluster]. It blames slow shards only if they are occupying at least a quarter
// of the node's busy workers.
func (v *waitView) QueueOf(name string) holders.Wait {
	wait := holders.Wait{Kind: result.WaitQueue, Node: name}
	busy, slowed := 0, 0
	for _, request := range v.poolOf(name) {
		busy += request.Workers
		if request.Slowed {
			slowed += request.Workers
		}
	}
	if slowed > 0 && 4*slowed >= busy {
		wait.Detail = "slow shards"
	}
	return wait
}

// Threads implements [holders.Cluster].
func (v *waitView) Threads(node string, visit func(search string, threads int)) {
	for _, request := range v.poolOf(node) {
		if request.Workers > 0 && request.Search != "" {
			visit(request.Search, request.Workers)
		}
	}
}

// Outdated implements [holders.Cluster].
func (v *waitView) Outdated(node, group string, coordinators []string) func() string {
	return v.w.clusterOf(node).lags.Outdated(node, group, coordinators)
}

// MaxDelay implements [holders.Cluster].
func (v *waitView) MaxDelay(coordinator string, w holders.Wait) (sum time.Duration, bounded bool) {
	for _, f := range v.faults {
		switch {
		case !v.isBehind(f, coordinator, w):
		case f.Type.Kind == history.LinkChange:
			sum += 2 * f.Type.Latency // It delays the request and the response.
		case f.MaxDelay == 0:
			return 0, false
		default:
			sum += f.MaxDelay
		}
	}
	return sum, sum > 0
}

// isBehind reports whether a fault is a cause of a coordinator's wait.
func (v *waitView) isBehind(f *player.Fault, coordinator string, w holders.Wait) bool {
	there := f.Type.Nodes.Of(w.Node)
	switch {
	case there < 0:
		return false
	case w.Kind == result.WaitHold:
		return f.Type.Kind == history.FaultKind(w.Detail)
	case w.Kind == result.WaitSlow:
		return f.Type.Kind == history.ShardsFault
	case w.Detail == holders.Paused:
		return f.Type.Kind == history.NodePaused
	}
	here := f.Type.Nodes.Of(coordinator)
	return f.Link && here >= 0 && here != there && v.stateOf(w.Node) == ""
}

// workOn describes a coordinator's wait for the named node when no fault is involved. If the node belongs
// to a remote cluster other than the coordinator's own, the wait is for that cluster. Otherwise it is for
// ordinary work.
func (v *waitView) workOn(name, coordinator string) holders.Wait {
	if sc := v.w.clusterOf(name); sc.remote != nil && sc != v.w.clusterOf(coordinator) {
		return holders.Wait{Kind: result.WaitRemote, Node: sc.remote.Alias}
	}
	return holders.Wait{Kind: result.WaitWork}
}

// waitForMessage describes why a coordinator is waiting for a message that was sent age ago. If the message is not
// late, the coordinator is waiting for ordinary work or for a remote cluster; see [waitView.workOn]. Otherwise it
// may be waiting for a node that does not respond.
func (v *waitView) waitForMessage(m node.Message, age time.Duration, coordinator string) holders.Wait {
	near, far := m.From, m.To
	if far == coordinator {
		near, far = far, near
	}
	usual := v.usualLatency(near, far)
	if age <= usual {
		return v.workOn(far, coordinator)
	}
	if state := v.stateOf(near); state != "" {
		return holders.Wait{Kind: result.WaitSilent, Detail: state, Node: near}
	}
	obstacle := v.Obstacle(near, far)
	// If the message is between two nodes of a remote cluster, near is not the search's coordinator, so the
	// text must not say "coordinator". Describe the obstacle from the other end, which names the node that
	// has the fault.
	if near != coordinator && strings.HasPrefix(obstacle, ofCoordinator) {
		return holders.Wait{Kind: result.WaitSilent, Detail: v.Obstacle(far, near), Node: near}
	}
	if obstacle != "" || age > 4*usual+silentAfter {
		return holders.Wait{Kind: result.WaitSilent, Detail: obstacle, Node: far}
	}
	return v.workOn(far, coordinator)
}

// usualLatency returns the longest time that a message between two nodes takes without a fault.
func (v *waitView) usualLatency(a, b string) time.Duration {
	one, other := v.w.clusterOf(a), v.w.clusterOf(b)
	latency := one.baseLinks().Latency
	if one != other {
		latency = v.w.local.baseLinks().Latency
		for _, sc := range []*scenarioCluster{one, other} {
			if sc.remote != nil && sc.remote.Latency != nil {
				latency = sc.remote.Latency
			}
		}
	}
	if latency == nil {
		return 0
	}
	return time.Duration(latency.Max)
}

// ofCoordinator is the prefix of an obstacle's description if the fault is at the coordinator's end of a
// link, as in "coordinator partitioned".
const ofCoordinator = "coordinator"

// Obstacle implements [holders.Cluster].
func (v *waitView) Obstacle(coordinator, peer string) string {
	obstacle := v.stateOf(peer)
	if obstacle != "" {
		return obstacle
	}
	for _, f := range v.faults {
		here, there := f.Type.Nodes.Of(coordinator), f.Type.Nodes.Of(peer)
		if !f.Link || here < 0 || there < 0 || here == there {
			continue
		}
		atCoordinator := v.singlesOut(f.Type.Nodes, coordinator, peer)
		link := describeLink(f.Type, v.usualLatency(coordinator, peer))
		switch {
		case f.Partition && atCoordinator:
			return ofCoordinator + " partitioned"
		case f.Partition:
			return "partitioned"
		case link != "" && atCoordinator:
			obstacle = ofCoordinator + "'s " + link
		case link != "":
			obstacle = link
		}
	}
	return obstacle
}

// singlesOut reports whether an explanation should blame a network fault on the coordinator instead of on
// its peer. That is so if the coordinator is alone on its side, or if the peer's side has more managers of
// the coordinator's cluster. It is never so if the peer is alone on its side. Without this rule, "link:
// [c1, rest]" would blame data nodes that serve every other coordinator.
func (v *waitView) singlesOut(sides history.Sides, coordinator, peer string) bool {
	count := func(beside string) (nodes, managers int) {
		side := strings.Split(string(sides), "|")[sides.Of(beside)]
		for name := range strings.SplitSeq(side, ",") {
			nodes++
			if scenario.RoleOf(name) == cluster.Manager && v.w.clusterOf(name) == v.w.clusterOf(coordinator) {
				managers++
			}
		}
		return nodes, managers
	}
	nodesHere, managersHere := count(coordinator)
	nodesThere, managersThere := count(peer)
	return nodesThere > 1 && (nodesHere == 1 || managersHere < managersThere)
}

// describeLink describes a link that has the fault f, as in "slow link". It returns "" if the fault makes
// the link no worse than usual.
func describeLink(f history.Fault, usualLatency time.Duration) string {
	slow := f.Latency > usualLatency
	lossy := f.Kind == history.LinkLoss
	switch {
	case slow && lossy:
		return "slow, lossy link"
	case slow:
		return "slow link"
	case lossy:
		return "lossy link"
	}
	return ""
}

// stateOf says why a node cannot receive messages, such as "down". It returns "" if the node can.
func (v *waitView) stateOf(name string) string {
	m := v.w.member(name)
	if m == nil {
		return ""
	}
	switch inc := m.current.Load(); {
	case inc == nil:
		return "down"
	case inc.paused.IsClosed():
		return holders.Paused
	case m.gate.IsClosed():
		return "gossip delayed"
	}
	return ""
}

// Idle implements [holders.Cluster]. A search without a request in flight may be in its own node's queue, for
// example to merge the responses, or may wait for a connection to a remote cluster. If neither can be the case,
// Idle reports ordinary work.
func (v *waitView) Idle(coordinator, index string) holders.Wait {
	if slices.ContainsFunc(v.poolOf(coordinator), func(p datanode.Pending) bool { return p.Search == "" && p.Queued }) {
		return v.QueueOf(coordinator)
	}
	for part := range strings.SplitSeq(index, ",") {
		alias, _, qualified := strings.Cut(part, ":")
		if r := v.w.remoteNamed(alias); qualified && r != nil && r != v.w.clusterOf(coordinator) {
			return v.waitForConnection(coordinator, r)
		}
	}
	return holders.Wait{Kind: result.WaitWork}
}

// waitForConnection describes why a coordinator is waiting while it connects to a remote cluster. It names
// the first obstacle, such as a partition, between the coordinator and any node of that cluster.
func (v *waitView) waitForConnection(coordinator string, remote *scenarioCluster) holders.Wait {
	for _, m := range remote.members.List() {
		if obstacle := v.Obstacle(coordinator, m.name); obstacle != "" {
			return holders.Wait{Kind: result.WaitSilent, Detail: obstacle, Node: remote.remote.Alias}
		}
	}
	return holders.Wait{Kind: result.WaitRemote, Node: remote.remote.Alias}
}
