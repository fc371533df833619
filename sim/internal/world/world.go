package world

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/holders"
	"github.com/wlmsim/wlmsim/sim/internal/world/deadlock"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A world is one run of a scenario. It holds the run's clusters and what they share: the network,
// the clients and the recorded events.
type world struct {
	setup

	mode    mode
	options Options
	seed    splitmix.Stream     // The random streams of the nodes and of the simulated network derive from this one.
	roles   map[string][]string // roles maps the file's users to their roles.
	dir     string              // dir is a temporary directory for the nodes' Raft logs, or "" if they are kept in memory.
	body    player.Body         // The body is the test function of [Drive], or the zero value.
	watch   *deadlock.Watch     // The watch reports deadlocks. It is nil if the run does not look for them.

	// player decides when the scenario's steps and loads happen, and calls the world to carry them
	// out. [world.startPlayer] creates it, before any node starts.
	player *player.Player
	// observer keeps what explains the run, and reporter makes the result from that.
	observer *observer.Observer
	reporter *observer.Reporter

	local   *scenarioCluster   // local is the cluster that the scenario describes under "cluster".
	remotes []*scenarioCluster // remotes are the targets of cross-cluster searches.

	// These fields say which kinds of fault the run may inject. Being ready for one costs time at
	// every search or message, so the nodes are only set up for the kinds that may occur.
	mayStarveGossip bool
	mayFailCounts   bool
	mayPause        bool
	mayLeave        bool

	net     *netsim.Network // net is nil unless the mode has a [simulatedNetwork].
	log     *node.Log       // log supplies the cluster states to nodes that run without raft and a network. Otherwise it is nil.
	wiretap *netsim.Search  // The wiretap looks for the names of users and roles in the traffic between nodes.

	lostNames syncList[result.Warning] // lostNames has a note for each node that has lost its name to another node.
	// departures has an entry for each leave that has begun, even if it has finished.
	departures syncList[departure]

	linkStack linkStack
	record    recorder
	fileClock scenariotime.Clock // fileClock converts the time of an event into scenario time, for messages.
	peaks     *peaks             // peaks tracks the most permits in use at once. It is nil if nothing in the run can read that metric.

	holders         *holders.Tracker // holders explains the 429s of loads. It is nil without loads or recorded events.
	searchesAtSteps searchesAtSteps
	loadSearches    *loadSearches // loadSearches is nil without [Options.SearchEnded].

	origin     time.Duration // origin is the timestamp in the history that corresponds to the scenario's time 0.
	tornDownAt atomic.Int64  // tornDownAt is when the run of [Drive] began to stop its nodes, on the file's clock.
	early      earlyEnd
	// exceededLimit is set before the nodes stop; see [Cluster.ExceededLimit].
	exceededLimit atomic.Bool
	// Closing abandoned makes a simulated run return at once, and leaves its goroutines behind; see
	// [earlyEnd].
	abandoned <-chan struct{}

	goroutinesAtHang []string // goroutinesAtHang says where all goroutines waited when the run gave up on a request.
	// hangsSince is when the first request that never got a response was sent.
	hangsSince check.Time
}

// syncList is a list that is safe for concurrent use. Callers must not modify the result of List.
type syncList[T any] = player.InForce[T]

// event adds an event to the history, stamped with the current time.
func (w *world) event(e history.Event) { w.record.event(e) }

// running returns the running instance of each of the given nodes, and skips those that are down.
func running(members []*member) (incarnations []*incarnation) {
	for _, m := range members {
		if inc := m.current.Load(); inc != nil {
			incarnations = append(incarnations, inc)
		}
	}
	return incarnations
}

// member returns the node with the given name, from the local or a remote cluster, or nil. A
// scenario can start a second node under a name that is taken. In that case, member prefers the one
// that is running, and otherwise the older one.
func (w *world) member(name string) *member {
	var found *member
	for _, m := range w.clusterOf(name).members.List() {
		if m.name == name && (found == nil || found.current.Load() == nil && m.current.Load() != nil) {
			found = m
		}
	}
	return found
}

var errNoLeader = errors.New("there is currently no leader")

// resolve returns the nodes that a scenario step refers to by name. name can be a node's name,
// "leader", "owner of GROUP", "all" for all local nodes, or the alias of a remote cluster for all of
// its nodes. It returns an error if there is no such leader or owner, or if the named node has not
// joined yet.
func (w *world) resolve(name string) ([]*member, error) {
	switch name {
	case scenario.All:
		return w.local.members.List(), nil
	case scenario.Leader:
		if leader := w.local.leader(); leader != nil {
			return []*member{leader.m}, nil
		}
		return nil, errNoLeader
	}
	if bucket, namesOwner := scenario.ParseOwner(name); namesOwner {
		return w.ownerOf(bucket)
	}
	if r := w.remoteNamed(name); r != nil {
		return r.members.List(), nil
	}
	if m := w.member(name); m != nil {
		return []*member{m}, nil
	}
	return nil, fmt.Errorf("node %s has not joined yet", name)
}

// tearDown disconnects the clients, stops all nodes and the network, and waits for their
// goroutines.
func (w *world) tearDown() error {
	if w.options.Plugin != nil && !w.mode.standalone {
		defer w.releaseOrphansIfAwaited()
	}
	if w.mode.body != nil {
		w.tornDownAt.Store(int64(w.player.Now()))
	}
	if w.watch != nil {
		defer w.watch.Within(drainBound(w.player), "the nodes do not close").Stop()
	}
	w.player.Cancel()
	var closing sync.WaitGroup
	members := w.everyMember()
	errs := make([]error, len(members))
	for i, m := range members {
		closing.Go(func() { errs[i] = m.close() })
	}
	closing.Wait()
	w.player.Close()
	return errors.Join(append(errs, w.mode.network.close(w))...)
}

// hooks returns the functions that a node calls, in this order, at each named point in its code.
// The hook that records the event comes before the one that injects delays. So the event has the
// time at which the point was reached, and not the time at which its delay ended.
func (w *world) hooks(inc *incarnation) []probe.Hook {
	var hooks []probe.Hook
	if w.record.enabled() {
		hooks = append(hooks, probe.Observer(inc.Reach)) // This also updates the peaks.
	} else if w.peaks != nil {
		hooks = append(hooks, probe.Observer(w.peaks.Reach))
	}
	if inc.m.cluster.mayDelaySteps {
		hooks = append(hooks, &delayHook{incarnation: inc, seed: inc.m.seed.Named("delays")})
	}
	if w.mayPause {
		hooks = append(hooks, probe.HookFunc(inc.awaitResumedAt))
	}
	return append(hooks, w.mode.hooks...)
}
