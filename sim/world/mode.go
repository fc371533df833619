package world

import (
	"cmp"
	"context"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// mode holds everything in which the kinds of run differ. Each entry point of the package
// chooses one of the modes below, and the remaining code uses its values without asking which one
// it is. A remote cluster has the mode of the local cluster.
type mode struct {
	engine  engines.Engine  // The engine table says which keys of the file this engine ignores.
	network network         // The network connects the nodes with each other and with the clients.
	caller  context.Context // The run is interrupted when this context ends.

	// execute plays the file and fills in the result. It is nil if the caller of this package
	// starts the steps itself.
	execute func(*world, *result.Result) error

	body    func(*Cluster)    // This is the test function of [Drive], or nil.
	storage string            // If set, this replaces the file's cluster.storage.
	links   *scenario.Network // If set, these replace the latency and the fault rates of the file's cluster.
	hooks   []probe.Hook      // Every node calls these at its named steps, after the world's own hooks.

	realTime   bool // The run uses the wall clock instead of a simulated clock.
	unscripted bool // A Go test takes part, so any step may start and any metric may be read.
	scheduled  bool // An explorer decides which goroutine runs next.
	standalone bool // The nodes share a log in memory, and start neither raft nor gossip.
}

// simulatedMode is the mode of [Run].
func simulatedMode() mode {
	return mode{engine: engines.Run, network: simulatedNetwork{}, caller: context.Background(), execute: (*world).executeWatched}
}

// drivenMode is the mode of [Drive].
//
// It normally does not watch for deadlocks, because the test may wait for a mutex that is held
// outside the bubble, which would look like one. With a plugin, a real deadlock is likelier.
func drivenMode(o Options, body func(*Cluster)) mode {
	m := simulatedMode()
	m.engine, m.body, m.unscripted = engines.SimtestRun, body, true
	if o.Plugin == nil {
		m.execute = (*world).executeUnwatched
	}
	return m
}

// liveMode is the mode of [RunLive].
func liveMode(ctx context.Context) mode {
	return mode{engine: engines.Live, network: &socketNetwork{}, caller: ctx, execute: (*world).executeLive, storage: "bolt", realTime: true}
}

// standaloneMode is the mode of [StartAlone].
func standaloneMode() mode {
	return mode{engine: engines.ExploreNode, network: noNetwork{}, caller: context.Background(), storage: "memory", standalone: true}
}

// exploredMode is the mode of [Exploration.Execute]. Links lose nothing and take one nanosecond,
// so that the explorer decides the schedule, and not the network's random choices.
func exploredMode(f *scenario.File, e Explorer) mode {
	m := standaloneMode()
	if f.Explore.Node == "" {
		m.engine, m.network, m.standalone = engines.ExploreCluster, simulatedNetwork{}, false
	}
	m.scheduled, m.hooks = true, []probe.Hook{e}
	m.links = &scenario.Network{Latency: &scenario.Range{Min: 1, Max: 1}}
	return m
}

// network is what a mode puts around the nodes: [simulatedNetwork], [socketNetwork] or [noNetwork].
type network interface {
	// build starts the nodes, and creates the file's indices, groups and rules.
	build(w *world) error
	// addHost prepares a new member before its first start.
	addHost(m *member, host string)
	// connect completes the configuration of a starting node with its ways to reach other nodes.
	connect(c *node.Config, inc *incarnation) error
	// gossipAddress returns the address at which other nodes can join a member.
	gossipAddress(m *member) string
	// client returns the node to which the player sends a member's requests.
	client(m *member) player.Node
	// beginSteps is called after the player has looked up the clients of the loads, and before
	// it looks up those of the steps.
	beginSteps()
	// link starts the fault of a link step between groups of nodes.
	link(w *world, step *scenario.Link, sides [][]string, fault *linkFault) error
	// crash breaks all connections of a member, as the death of its process would.
	crash(m *member)
	// close frees the network after the nodes have stopped.
	close(w *world) error
}

// storesOnDisk reports whether the cluster's nodes keep their Raft logs in Bolt files.
func (w *world) storesOnDisk(c *scenario.Cluster) bool {
	return cmp.Or(w.mode.storage, c.Storage) == "bolt"
}

// baseLinks returns the latency and the fault rates of the cluster's links while no step changes them.
func (w *world) baseLinks() *scenario.Network { return cmp.Or(w.mode.links, &w.file.Cluster.Network) }
