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

	body    func(*Cluster)    // body is the test function of [Drive], or nil.
	storage string            // If set, storage replaces the file's cluster.storage.
	links   *scenario.Network // If set, links replaces the latency and the fault rates of the file's cluster.
	hooks   []probe.Hook      // Every node calls these hooks at its named steps, after the world's own hooks.

	realTime   bool // The run uses the wall clock instead of a simulated clock.
	unscripted bool // A Go test takes part, so any step may start and any metric may be read.
	scheduled  bool // An explorer decides which goroutine runs next.
	standalone bool // The nodes share a log in memory, and start neither raft nor gossip.
}

// simulatedMode returns the mode of [Run], which plays a file on a simulated clock and network.
func simulatedMode() mode {
	return mode{engine: engines.Run, network: simulatedNetwork{}, caller: context.Background(), execute: (*world).executeWatched}
}

// drivenMode returns the mode of [Drive], in which a Go test function takes part in a simulated
// run.
//
// Such a run normally does not watch for deadlocks. The test may wait for a mutex that is held
// outside the bubble, which would look like one. With a plugin, a real deadlock is likelier, so the
// run watches anyway.
func drivenMode(o Options, body func(*Cluster)) mode {
	m := simulatedMode()
	m.engine, m.body, m.unscripted = engines.SimtestRun, body, true
	if o.Plugin == nil {
		m.execute = (*world).executeUnwatched
	}
	return m
}

// liveMode returns the mode of [RunLive], which uses real sockets, real files and the wall clock.
func liveMode(ctx context.Context) mode {
	return mode{engine: engines.Live, network: &socketNetwork{}, caller: ctx, execute: (*world).executeLive, storage: "bolt", realTime: true}
}

// standaloneMode returns the mode of [StartAlone], which runs one node without a network.
func standaloneMode() mode {
	return mode{engine: engines.ExploreNode, network: noNetwork{}, caller: context.Background(), storage: "memory", standalone: true}
}

// exploredMode returns the mode of [Exploration.Execute], for one node or a whole cluster as the
// file says. Links lose nothing and take one nanosecond, so that the explorer decides the schedule,
// and not the network's random choices.
func exploredMode(f *scenario.File, e Explorer) mode {
	m := standaloneMode()
	if f.Explore.Node == "" {
		m.engine, m.network, m.standalone = engines.ExploreCluster, simulatedNetwork{}, false
	}
	m.scheduled, m.hooks = true, []probe.Hook{e}
	m.links = &scenario.Network{Latency: &scenario.Range{Min: 1, Max: 1}}
	return m
}

// A network connects the nodes of a run with each other and with their clients. The implementations
// are [simulatedNetwork], [socketNetwork] and [noNetwork].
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
	// beginSteps is called just before the first step. The calls of client up to then were for
	// the loads, and later ones are for steps.
	beginSteps()
	// link starts the fault of a link step between groups of nodes.
	link(w *world, step *scenario.Link, sides [][]string, fault *linkFault) error
	// crash breaks all connections of a member, as the death of its process would.
	crash(m *member)
	// close frees the network after the nodes have stopped.
	close(w *world) error
}

// storesOnDisk reports whether a cluster's nodes keep their Raft logs in Bolt files instead of in
// memory.
func (w *world) storesOnDisk(c *scenario.Cluster) bool {
	return cmp.Or(w.mode.storage, c.Storage) == "bolt"
}

// baseLinks returns the latency and the fault rates of the cluster's links while no step changes them.
func (w *world) baseLinks() *scenario.Network { return cmp.Or(w.mode.links, &w.file.Cluster.Network) }
