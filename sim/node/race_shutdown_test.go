package node_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// twoNodeRace returns a race without clients, on an index with a shard on each node. Group a has a shared limit.
func twoNodeRace(t *testing.T, workers int, limit *int64) *race {
	return &race{names: sliceOf("m1", "m2"), switches: exactSwitches(), workers: workers, queue: 100, state: stateAfter(t,
		putNode("m1", false), putNode("m2", false), putSetting(cluster.SettingMode, string(cluster.Enabled)),
		&cluster.CreateIndex{Name: "logs", UUID: node.NewID(4), Shards: 2},
		limitedGroup(groupA, "a", cluster.Enforced, cluster.Throttling{SharedLimit: limit}))}
}

func searchInGroupA(n *node.Node, takes time.Duration) error {
	_, err := n.Search(context.Background(), coordinator.Request{Index: "logs", GroupHeader: groupA, ServiceTime: takes})
	return err
}

// shutdown is a race of Close with the messages of shared permits and shard searches.
type shutdown struct {
	Holder, Searcher, Closer int           // indices of nodes
	Holds                    time.Duration // service time of an earlier search, or 0 for no such search
	Age                      time.Duration // age of that search's permit when the race starts
	Latency                  time.Duration // latency of responses during the race
	Loops, ClosesTwice       bool
	Updates                  bool          // an update, which starts the enforcement of resource limits, replaces the search
	At                       time.Duration // time of Close
}

// TestInterleavedShutdown checks that Close neither waits for a silent node nor leaves a goroutine.
func TestInterleavedShutdown(t *testing.T) {
	exploreSeeds(t, 80, 24, func(t *testing.T, source *rand.Rand) func(testing.TB) {
		r := &race{Rand: source}
		s := shutdown{
			Holder: r.IntN(2), Searcher: r.IntN(2), Closer: r.IntN(2), Holds: pick(r, 0, time.Second, forever, forever),
			Latency: pick(r, 0, dispatch.OwnerTimeout, forever, forever), Loops: r.chance(30), ClosesTwice: r.chance(20),
			At: pick(r, 0, 0, dispatch.OwnerTimeout, time.Second),
		}
		if r.chance(15) {
			s = shutdown{Searcher: s.Searcher, Closer: s.Closer, Updates: true}
		}
		if s.Holds == forever {
			s.Age = pick(r, 0, wlm.SharedTTL)
		}
		t.Logf("%+v", s)
		setUp := twoNodeRace(t, pick(r, 1, 16), pick(r, limitOne, limitTwo))
		return func(t testing.TB) { s.play(setUp.start(t)) }
	})
}

// setLatency needs no lock, since only one goroutine runs at a time; see [journal].
//
//go:norace
func (x *execution) setLatency(d time.Duration) { x.network.Latency = d }

func (s shutdown) play(x *execution) {
	held := make(chan struct{})
	interleave.Setup(func() {
		go func() {
			defer close(held)
			if s.Holds > 0 {
				_ = searchInGroupA(x.nodes[s.Holder], s.Holds) // Close may cancel it
			}
		}()
		time.Sleep(s.Age)
	})
	x.setLatency(s.Latency)
	if s.Loops {
		x.nodes[s.Closer].StartLoops()
	}
	search := func() { _ = searchInGroupA(x.nodes[s.Searcher], time.Second) } // it may be throttled or cancelled
	closeBoth := func() {
		time.Sleep(s.At)
		for _, n := range sliceOf(x.nodes[s.Closer], x.nodes[1-s.Closer]) {
			began := time.Now()
			assert.NoError(x.t, n.Close())
			assert.LessOrEqual(x.t, time.Since(began), dispatch.OwnerTimeout+time.Millisecond, "Close waited for a timer")
			assert.Zero(x.t, n.Coordinator().Running(), "searches outlive Close")
		}
	}
	clients := sliceOf(search, closeBoth)
	if s.Updates {
		clients[0] = func() { // Close may interrupt it
			_, _ = x.nodes[s.Searcher].Propose(context.Background(), &cluster.CreateIndex{Name: "heavy", UUID: node.NewID(5), Shards: 1, Memory: 0.1})
		}
	}
	if s.ClosesTwice {
		clients = append(clients, closeBoth)
	}
	runTogether(clients)
	<-held
	assert.Empty(x.t, nodeGoroutines(), "goroutines outlive Close")
}

// TestInterleavedSuccessiveSearches checks that a request for a shared permit never overtakes the
// release before it.
func TestInterleavedSuccessiveSearches(t *testing.T) {
	exploreSeeds(t, 1, 60, func(t *testing.T, _ *rand.Rand) func(testing.TB) {
		setUp := twoNodeRace(t, 16, limitOne)
		return func(t testing.TB) {
			x := setUp.start(t)
			for _, n := range x.nodes {
				assert.NoError(t, searchInGroupA(n, 0))
				assert.NoError(t, searchInGroupA(n, 0))
				time.Sleep(time.Second)
			}
			interleave.Setup(x.closeNodes)
		}
	})
}

// TestInterleavedElection races a request to the leader with an election or with Close. The old
// leader, if there is one, never responds.
func TestInterleavedElection(t *testing.T) {
	exploreSeeds(t, 10, 60, func(t *testing.T, r *rand.Rand) func(testing.TB) {
		hasLeader, closes, setUp := r.IntN(3) > 0, r.IntN(3) == 0, twoNodeRace(t, 16, limitOne)
		setUp.mesh.Latency = forever
		return func(t testing.TB) {
			x := setUp.start(t)
			follower := x.nodes[1]
			if !hasLeader {
				x.network.Elect("")
			}
			runTogether(sliceOf(func() {
				began := time.Now()
				_, _ = follower.Groups(context.Background()) // fails if the leader is lost
				assert.Zero(t, time.Since(began), "a wakeup was lost")
			}, func() {
				if closes {
					assert.NoError(t, follower.Close())
				} else {
					x.network.Elect("m2")
				}
			}))
			interleave.Setup(x.closeNodes)
		}
	})
}
