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

// mode holds everything that differs between the kinds of run, such as simulated, live and
// explored. Each entry point of the package chooses one of the modes below, and the remaining code
// reads its fields without asking which mode it is. All clusters of a run have the same mode.
type mode struct {
	// engine names this kind of run in [engines.Table], which lists the scenario keys that it ignores.
	engine  engines.Engine
	network network         // The network connects the nodes with each other and with the clients.
	caller  context.Context // The run is interrupted when this context ends.

	// execute runs the whole scenario and fills in the result. It is nil for [StartAlone] and
	// [Exploration], whose callers send the requests themselves.
	execute func(*world, *result.Result) error

	body    func(*Cluster) // body is the test function of [Drive], or nil.
	storage string         // If set, storage ("bolt" or "memory") overrides the scenario's "cluster.storage".
	// If set, links overrides the latency, loss, duplication and reordering of the scenario's network.
	links *scenario.Network
	hooks []probe.Hook // Every node calls these extra hooks at each named point in its code; see package probe.

	realTime bool // The run uses the wall clock instead of a simulated clock.
	// A Go test drives the run, so it may inject faults and read metrics that the file does not mention.
	unscripted bool
	scheduled  bool // An [Explorer] decides which goroutine runs next.
	standalone bool // The nodes share a log in memory, and start neither raft nor gossip.
}

// simulatedMode returns the mode of [Run], which plays a file on a simulated clock and network.
func simulatedMode() mode {
	return mode{
		engine:  engines.Run,
		network: simulatedNetwork{},
		caller:  context.Background(),
		execute: (*world).executeWatched,
	}
}

// drivenMode returns the mode of [Drive], in which a Go test function takes part in a simulated
// run.
//
// Such a run normally does not watch for deadlocks. The test may wait for a mutex that a goroutine
// outside the simulation holds, which would look like a deadlock. If the test adds its own code to
// the nodes with [Options.Plugin], a real deadlock is likelier, so the run watches anyway.
func drivenMode(o Options, body func(*Cluster)) mode {
	m := simulatedMode()
	m.engine = engines.SimtestRun
	m.body = body
	m.unscripted = true
	if o.Plugin == nil {
		m.execute = (*world).executeUnwatched
	}
	return m
}

// liveMode returns the mode of [RunLive], which uses real sockets, real files and the wall clock.
func liveMode(ctx context.Context) mode {
	return mode{
		engine:   engines.Live,
		network:  &socketNetwork{},
		caller:   ctx,
		execute:  (*world).executeLive,
		storage:  "bolt",
		realTime: true,
	}
}

// standaloneMode returns the mode of [StartAlone], which runs one node without a network.
func standaloneMode() mode {
	return mode{
		engine:     engines.ExploreNode,
		network:    noNetwork{},
		caller:     context.Background(),
		storage:    "memory",
		standalone: true,
	}
}

// exploredMode returns the mode of [Exploration.Execute], for one node or a whole cluster as the
// file says. Unless the file injects a fault, messages between nodes are never lost and take one
// nanosecond, so that the order of events depends on the [Explorer] alone, and not on random
// latencies.
func exploredMode(f *scenario.File, e Explorer) mode {
	m := standaloneMode()
	if f.Explore.Node == "" {
		m.engine = engines.ExploreCluster
		m.network = simulatedNetwork{}
		m.standalone = false
	}
	m.scheduled = true
	m.hooks = []probe.Hook{e}
	m.links = &scenario.Network{Latency: &scenario.Range{Min: 1, Max: 1}}
	return m
}

// A network connects the nodes of a run with each other and with their clients. The implementations
// are [simulatedNetwork], [socketNetwork] and [noNetwork].
type network interface {
	// build starts the nodes, and creates the file's indices, groups and rules.
	build(w *world) error
	// addHost is called once for each node, before its first start. The simulated network creates
	// the node's machine here, and names it host.
	addHost(m *member, host string)
	// connect adds the listeners and dialers, through which a starting node reaches other nodes, to
	// its configuration.
	connect(c *node.Config, inc *incarnation) error
	// gossipAddress returns the address at which other nodes contact m to join the cluster.
	gossipAddress(m *member) string
	// client returns the handle through which the scenario's requests are sent to node m.
	client(m *member) player.Node
	// beginSteps is called just before the scenario's first step. Earlier calls of the method
	// client were for background loads. Later ones are for steps, whose requests must arrive in
	// order.
	beginSteps()
	// link starts a scenario's "link" step: a partition or a degraded network between the sides,
	// each of which is a list of node names.
	link(w *world, step *scenario.Link, sides [][]string, fault *linkFault) error
	// crash breaks all connections of a node, as the death of its process would.
	crash(m *member)
	// pause holds back everything that a node sends or receives, until release is called.
	pause(m *member) (release func())
	// close frees the network after the nodes have stopped.
	close(w *world) error
}

// storesOnDisk reports whether a cluster's nodes keep their Raft logs in Bolt files instead of in
// memory.
func (w *world) storesOnDisk(c *scenario.Cluster) bool {
	return cmp.Or(w.mode.storage, c.Storage) == "bolt"
}

// baseLinks returns the latency, loss, duplication and reordering of the cluster's network while no
// fault is injected.
func (sc *scenarioCluster) baseLinks() *scenario.Network {
	return cmp.Or(sc.w.mode.links, &sc.file.Cluster.Network)
}
