package node_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/node"
)

// bareCoordinator is a coordinator on m1 without a node around it. It calls the data nodes m1 and m2
// directly.
type bareCoordinator struct {
	*coordinator.Coordinator
	t        testing.TB
	state    *cluster.State
	throttle *ownerThrottle
	tasks    *task.Registry
	data     map[string]*datanode.DataNode

	delay time.Duration // added to each request to m2
	down  bool          // requests to m2 fail

	inFlight atomic.Int64 // requests to data nodes and remote clusters
	names    sync.Map     // names of the searches that have sent a shard request
}

func coordinatorState(t *testing.T, shards, replicas int) *cluster.State {
	return stateAfter(t, putNode("m1", false), putNode("m2", false), putSetting(cluster.SettingMode, string(cluster.Enabled)),
		putSetting("cluster.remote.east.seeds", "east:9300"), putSetting("cluster.remote.west.seeds", "west:9300"),
		&cluster.CreateIndex{Name: "logs", UUID: node.NewID(4), Shards: shards, Replicas: replicas},
		limitedGroup(groupA, "a", cluster.Enforced, cluster.Throttling{NodeLimit: new(int64(10))}))
}

func newBareCoordinator(t testing.TB, state *cluster.State, workers int) *bareCoordinator {
	b := &bareCoordinator{t: t, state: state, throttle: newThrottle(t, state), tasks: task.New("m1"), data: map[string]*datanode.DataNode{}}
	for _, name := range sliceOf("m1", "m2") {
		b.data[name] = datanode.New(datanode.Config{Node: name, Processors: 2, Workers: workers, States: b.State})
	}
	b.Coordinator = coordinator.New(coordinator.Config{
		Node: "m1", States: b, Peers: asyncPeers{b}, Remotes: b, Pool: b.data["m1"], Throttle: b.throttle.Throttle, Tasks: b.tasks,
		Log: check.PanicLog(nil, func(what string) { t.Error(what) }),
	})
	return b
}

func (b *bareCoordinator) State() *cluster.State { return b.state }

// asyncPeers adds StartSearch, so that the coordinator sends to m2 without starting its own
// goroutines.
type asyncPeers struct{ *bareCoordinator }

func (b asyncPeers) StartSearch(name string, r *wire.SearchRequest, done func(*wire.SearchAnswer, error)) (cancel func()) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() { done(b.Search(ctx, name, r)) }()
	return cancel
}

// Search implements [coordinator.Peers].
func (b *bareCoordinator) Search(ctx context.Context, name string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
	b.inFlight.Add(1)
	defer b.inFlight.Add(-1)
	b.names.Store(r.Search, true)
	if name == "m2" && b.down {
		return nil, errors.New("m2 is down")
	}
	if name == "m2" && b.delay > 0 {
		select {
		case <-time.After(b.delay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return b.data[name].Search(ctx, "m1", r)
}

func (b *bareCoordinator) Connect(context.Context, string) error { return nil }

// Send responds for a remote cluster that has no shards.
func (b *bareCoordinator) Send(context.Context, string, *coordinator.RemoteRequest) (*coordinator.RemoteResponse, error) {
	b.inFlight.Add(1)
	defer b.inFlight.Add(-1)
	time.Sleep(time.Second)
	return &coordinator.RemoteResponse{Search: &coordinator.Response{}}, nil
}

func (b *bareCoordinator) searchNames() (distinct int) {
	for range b.names.Range {
		distinct++
	}
	return distinct
}

func (b *bareCoordinator) checkIdle() {
	assert.Zero(b.t, b.inFlight.Load(), "requests outlive their search")
	assert.Zero(b.t, b.throttle.Entries(), "permits")
	assert.Zero(b.t, b.tasks.Len(), "tasks")
	assert.Zero(b.t, b.Running(), "running searches")
}

// fanOut describes a race between identical searches and an event that interrupts them.
type fanOut struct {
	Request                             coordinator.Request
	Searches, Shards, Replicas, Workers int
	Delay                               time.Duration // see [bareCoordinator]
	Down                                bool
	Interruption                        string
	At                                  time.Duration // time of the interruption
}

func newFanOut(r *race) fanOut {
	const second, milli = time.Second, time.Millisecond
	f := fanOut{
		Searches: pick(r, 1, 1, 2), Shards: pick(r, 1, 2, 2, 4, 6), Replicas: r.IntN(2), Workers: pick(r, 1, 16), Down: r.chance(15),
		Delay:        pick(r, 0, 0, 0, 0, 10*milli, 50*milli, forever), // 10 and 50 ms after a timeout, a probe of m2 begins and ends
		Interruption: pick(r, "none", "disconnect", "disconnect", "close", "close", "cancel tasks"), At: pick(r, 0, second, second),
		Request: coordinator.Request{
			Index: pick(r, "logs", "logs", "logs", "logs", "logs", "logs,*:logs"), FullRoundTrips: r.chance(50), GroupHeader: groupA, Size: pick(r, 0, 2),
			ServiceTime: pick(r, 0, second, second, forever), Timeout: pick(r, 0, 0, second), MaxConcurrentShards: pick(r, 0, 1, 1, 2),
		},
	}
	switch r.IntN(8) {
	case 0, 1:
		f.Request.Index, f.Request.Size, f.Request.Scroll = "logs", 2, time.Hour
		f.Request.ServiceTime = min(f.Request.ServiceTime, second)
	case 2:
		f.Request.DFS = true
	case 3:
		f.Request.CancelAfter = second
	case 4:
		f.Shards, f.Delay = min(f.Shards, 2), 0
		f.Request.Lookups = sliceOf(coordinator.Lookup{Index: "logs"}, coordinator.Lookup{Index: pick(r, "logs", "logs", "gone")})
	}
	return f
}

// TestInterleavedCoordinator races searches with slow and failed nodes, timeouts, cancellations and
// Close.
func TestInterleavedCoordinator(t *testing.T) {
	exploreSeeds(t, 240, 24, func(t *testing.T, r *rand.Rand) func(testing.TB) {
		f := newFanOut(&race{Rand: r})
		t.Logf("%+v", f)
		state := coordinatorState(t, f.Shards, f.Replicas)
		return func(t testing.TB) {
			var b *bareCoordinator
			interleave.Setup(func() { b = newBareCoordinator(t, state, f.Workers) })
			b.delay, b.down = f.Delay, f.Down
			f.play(t, b)
		}
	})
}

func (f fanOut) play(t testing.TB, b *bareCoordinator) {
	ctx, disconnect := context.WithCancel(context.Background())
	defer disconnect()
	var completed atomic.Uint64
	search := func() {
		response, err := b.Coordinator.Search(ctx, f.Request)
		f.checkResponse(t, response, err)
		if err == nil {
			completed.Add(1)
		}
	}
	interrupt := func() {
		time.Sleep(f.At)
		switch f.Interruption {
		case "disconnect":
			disconnect()
		case "close":
			b.Close()
			b.checkIdle()
		case "cancel tasks":
			b.tasks.Cancel(context.Background(), task.Filter{}, "", true)
		}
	}
	began := time.Now()
	runTogether(sliceOf(interrupt, search, search)[:1+f.Searches])
	b.checkIdle()
	took, cancelled := time.Since(began)-time.Second, f.Interruption == "disconnect" || f.Interruption == "close" // runTogether waits a second
	switch {
	case cancelled && f.Request.Index == "logs" && f.Delay < forever: // neither a remote cluster nor a silent node delays the end
		assert.Less(t, took, f.At+time.Second/2, "a cancellation was lost")
	case cancelled || f.Request.CancelAfter+f.Request.Timeout > 0:
		assert.Less(t, took, forever, "a cancellation or a timeout was lost")
	}
	if f.Request.Timeout > 0 {
		assert.Empty(t, nodeGoroutines(), "a goroutine that watches a shard request outlives its search")
	}
	interleave.Setup(func() { f.checkCounts(t, b, completed.Load()) })
}

func (f fanOut) checkResponse(t testing.TB, response *coordinator.Response, err error) {
	healthy := !f.Down && f.Delay < forever
	if err != nil {
		assert.False(t, healthy && f.Interruption == "none" && f.Request.CancelAfter == 0 && f.Request.Lookups == nil, "unexplained error: %v", err)
		return
	}
	assert.Equal(t, f.Shards, response.Shards.Successful+response.Shards.Failed, "%+v", response.Shards)
	assert.True(t, response.Permit, "the permit was released before the reduce phase")
	if healthy && f.Delay == 0 || f.Down && f.Replicas > 0 {
		assert.Empty(t, response.Shards.Failures)
	}
}

func (f fanOut) checkCounts(t testing.TB, b *bareCoordinator, completed uint64) {
	var outcomes, open uint64
	for _, o := range b.Outcomes() {
		outcomes += o.Completed + o.Failed + o.Cancelled
	}
	if f.Request.Lookups == nil {
		assert.EqualValues(t, f.Searches, outcomes, "outcomes")
		assert.Equal(t, completed, b.Served().Total, "served searches")
	}
	for _, d := range b.data {
		assert.Zero(t, d.Stats().Active, "busy workers")
		open += uint64(d.Searches()["logs"].Contexts.Scrolls.Open)
	}
	assert.LessOrEqual(t, open, completed*uint64(f.Shards), "scroll contexts have leaked: no client got their IDs")
}
