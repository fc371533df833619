package world

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/world/lags"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A scenarioCluster is one cluster of a run: the scenario's local cluster, or a remote one that is
// the target of cross-cluster searches. It has its own nodes and invariant checks. The network, the
// clients and the event history belong to the [world].
type scenarioCluster struct {
	w *world
	// file describes this cluster. For the local cluster, it is the whole scenario. For a remote
	// one, it has only that cluster's configuration, groups and rules.
	file *scenario.File
	// remote is the cluster's entry under the scenario's "remotes", or nil for the local cluster.
	remote    *scenario.Remote
	members   syncList[member] // members lists the nodes, running or not, in the order in which they were added.
	documents *documents.Store // documents stores indexed documents if a Go test drives the run. Otherwise it is nil.

	mu     sync.Mutex
	starts map[string]int // starts counts the starts of nodes by name. mu guards it.

	// mayDelaySteps is true if the run may make goroutines of these nodes wait at a named point in
	// their code. Being ready for that costs time at every search.
	mayDelaySteps bool
	delays        player.InForce[delay]
	stateDelays   stateDelays
	countFaults   player.InForce[countFault]

	checks      *check.Set   // While nodes are running, the mutex of the world's recorder guards the checks.
	searchNames *searchNames // searchNames is nil unless the cluster is the local one of a generated test.
	commits     commitLog    // commits has the committed cluster states. It is empty in an exploration.
	groupOps    operationLog
	overlaps    overlaps
	limits      limitLog // limits is empty unless [Options.Keep] is above 0.
	absences    absences
	erased      erasedShards
	lags        *lags.Tracker

	gaveUpNode      atomic.Bool // true once failure detection has declared a running node dead
	lostCopyInCrash atomic.Bool // See [Cluster.LostCopyInCrash].
}

// newCluster returns the cluster that f describes, without any nodes yet.
func (w *world) newCluster(f *scenario.File) *scenarioCluster {
	sc := &scenarioCluster{w: w, file: f, starts: map[string]int{}, lags: lags.New(w.switches)}
	if w.mode.unscripted {
		sc.documents = documents.NewStore(documents.Capacity)
	}
	if w.options.Bare {
		sc.checks = check.NewSet(w.switches, scenario.Settles)
		return sc
	}
	sc.checks = check.NewSet(w.switches)
	// Messages give times on the scenario's clock. The modes without execute, [Exploration] and
	// [StartAlone], have no such clock.
	if w.mode.execute != nil {
		sc.checks.FormatTimes(w.fileClock.Format)
	} else if w.mode.scheduled {
		sc.checks.UseStepNumbers()
	}
	if sc.failureDetection() == node.DetectOpenSearch {
		sc.checks.RequirePatience()
	}
	if sc.detectsFast() {
		sc.checks.UseFastDetection(sc.gaveUpNode.Load)
	}
	if f.IsGenerated() {
		sc.checks.RequireFailover()
		sc.searchNames = &searchNames{}
	}
	return sc
}

// addMembers adds the initial nodes of a cluster, without starting them. The first of them will
// create the cluster, and the others will join it.
func (sc *scenarioCluster) addMembers(names []string) {
	for i, name := range names {
		sc.members.Add(sc.newMember(name, name, i == 0))
	}
}

func (sc *scenarioCluster) startMembers() error {
	for _, m := range sc.members.List() {
		if err := m.start(); err != nil {
			return err
		}
	}
	return nil
}

// nextIncarnation counts a start of the node with the given name, and returns the count, beginning
// at 1. Two nodes that share a name share the count, so that a name and a number identify one
// instance in the recorded events.
func (sc *scenarioCluster) nextIncarnation(name string) int {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	sc.starts[name]++
	return sc.starts[name]
}

// nodeNames returns the names of the cluster's nodes, running or not, in the order in which they were
// added. A name that two nodes share appears once.
func (sc *scenarioCluster) nodeNames() []string {
	var names []string
	for _, m := range sc.members.List() {
		if !slices.Contains(names, m.name) {
			names = append(names, m.name)
		}
	}
	return names
}

// seedsOf returns up to maxSeeds gossip addresses through which node m joins the cluster. At its
// first start, they belong to nodes that were added before it. At a restart, they can belong to any
// other node.
func (sc *scenarioCluster) seedsOf(m *member) (seeds []string) {
	for _, other := range sc.members.List() {
		if len(seeds) == maxSeeds || other == m && m.starts == 0 {
			break
		}
		if other != m {
			seeds = append(seeds, sc.w.mode.network.gossipAddress(other))
		}
	}
	return seeds
}

// maxSeeds limits the number of addresses that a node contacts to join the cluster. With only one
// address, some nodes may never learn of the others. With all addresses, starting a hundred nodes
// takes minutes.
const maxSeeds = 10

// settings returns the cluster settings with which a new cluster starts.
func (sc *scenarioCluster) settings() cluster.SettingsChange {
	change := cluster.SettingsChange{Persistent: map[string]*string{}}
	sc.addRemoteSettings(change)
	for key, value := range sc.file.Cluster.Settings {
		text := string(value)
		change.Persistent[key] = &text
	}
	return change
}

// leader returns the running node that is the Raft leader now, or nil. A deposed leader may still
// believe that it leads, so the node with the highest Raft term is chosen.
func (sc *scenarioCluster) leader() (leader *incarnation) {
	var highestTerm uint64
	for _, inc := range running(sc.members.List()) {
		if term, leads := inc.node.Leading(); leads && (leader == nil || term > highestTerm) {
			leader, highestTerm = inc, term
		}
	}
	return leader
}

// awaitReady waits until every node has caught up with the cluster state.
func (sc *scenarioCluster) awaitReady() error {
	ctx, cancel := context.WithTimeout(context.Background(), sc.startBound())
	defer cancel()
	for _, m := range sc.members.List() {
		if err := m.current.Load().node.Ready(ctx); err != nil {
			return fmt.Errorf("node %s was not ready within %v of starting: %w", m.name, sc.startBound(), err)
		}
	}
	return nil
}
