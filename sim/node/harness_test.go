package node_test

import (
	"context"
	"fmt"
	"hash/fnv"
	"io"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	raftPort   = 9300
	gossipPort = 9400
	httpPort   = 9200
)

// testCluster is a cluster of real nodes on a simulated network, in virtual time. Most tests of this
// package get one from [withCluster]. Its methods address nodes by name, such as "m1".
type testCluster struct {
	t         testing.TB
	net       *netsim.Network
	nodes     map[string]*node.Node
	stores    map[string]*replica.Store
	ids       map[string]string
	names     []string // all nodes, running or not, in the order of their first start
	configure func(*node.Config)
	log       *slog.Logger
}

// withCluster starts a cluster in a synctest bubble, waits until it has settled, and runs the test on
// it. If configure is not nil, it adjusts each node's config before every start.
//
// names lists the nodes, as in "m1 m2 d1". A name that begins with d is a data node, and any other is
// a cluster manager. If there are no data nodes, the managers also hold the shards.
func withCluster(t *testing.T, names string, configure func(*node.Config), test func(*testCluster)) {
	t.Helper()
	withClusterOnNetwork(t, netsim.Config{Seed: 1}, names, configure, test)
}

// withFastCluster is like [withCluster], but with fast failure detection. It is for tests of what only that
// detection does: gossip declares nodes dead, and updates overlap, so that one can overtake another that is held.
func withFastCluster(t *testing.T, names string, configure func(*node.Config), test func(*testCluster)) {
	t.Helper()
	withCluster(t, names, func(c *node.Config) {
		c.FailureDetection = node.DetectFast
		if configure != nil {
			configure(c)
		}
	}, test)
}

// withClusterOnNetwork is like [withCluster], but also configures the simulated network.
func withClusterOnNetwork(t *testing.T, network netsim.Config, names string, configure func(*node.Config), test func(*testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { runCluster(t, network, names, configure, test) })
}

// runCluster starts the nodes, runs the test and stops them. The caller must be in a bubble.
func runCluster(t testing.TB, network netsim.Config, names string, configure func(*node.Config), test func(*testCluster)) {
	net, err := netsim.New(network)
	require.NoError(t, err)
	tc := &testCluster{t: t, net: net, nodes: map[string]*node.Node{}, stores: map[string]*replica.Store{}, ids: map[string]string{}, configure: configure, log: slog.New(slog.DiscardHandler)}
	defer func() {
		for _, name := range tc.names {
			tc.stopNode(name)
		}
		require.NoError(t, net.Close())
		time.Sleep(time.Minute) // memberlist's goroutines wait for their timers even after a shutdown.
	}()
	tc.names = strings.Fields(names)
	for _, name := range tc.names {
		tc.startNode(name)
	}
	tc.awaitReady(tc.names...)
	tc.awaitSettled()
	test(tc)
}

func (tc *testCluster) rolesOf(name string) []cluster.Role {
	onlyManagers := !slices.ContainsFunc(tc.names, func(n string) bool { return n[0] == 'd' })
	switch {
	case name[0] == 'd':
		return []cluster.Role{cluster.Data}
	case onlyManagers:
		return []cluster.Role{cluster.Manager, cluster.Data}
	}
	return []cluster.Role{cluster.Manager}
}

// seedOf derives a random seed from a name, so that a node has the same ID in every run.
func seedOf(name string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	return h.Sum64()
}

// startNode starts a node, or restarts it from its store. It does not wait until the node is ready.
func (tc *testCluster) startNode(name string) {
	n, err := node.Start(tc.nodeConfig(name))
	require.NoError(tc.t, err)
	tc.nodes[name] = n
}

// nodeConfig brings a node's host up, opens its listeners and returns its config. The first node to be
// configured founds the cluster.
func (tc *testCluster) nodeConfig(name string) node.Config {
	host := tc.net.Host(name)
	if host.Down() {
		host.Restart()
	}
	isFounder := len(tc.stores) == 0
	if tc.stores[name] == nil {
		tc.stores[name] = replica.Memory()
		tc.ids[name] = node.NewID(seedOf(name))
	}
	listen := func(port int) gossip.Network {
		listener, err := host.Listen(port)
		require.NoError(tc.t, err)
		return gossip.Network{Listener: listener, Dial: host.Dial}
	}
	raftNet, gossipNet, httpNet := listen(raftPort), listen(gossipPort), listen(httpPort)
	packets, err := host.ListenPacket(gossipPort)
	require.NoError(tc.t, err)
	gossipNet.Packets = packets
	enabled := string(cluster.Enabled)
	switches, err := wlm.SwitchesOf(wlm.ProfileReviewed)
	require.NoError(tc.t, err)
	c := node.Config{
		Name: name, ID: tc.ids[name], Roles: tc.rolesOf(name), Switches: switches,
		Raft:   node.RaftNetwork{Address: host.Address(raftPort), Listener: raftNet.Listener, Dial: raftNet.Dial},
		Gossip: node.GossipNetwork{Address: host.Address(gossipPort), Network: gossipNet},
		HTTP:   node.HTTPNetwork{Address: host.Address(httpPort), Listener: httpNet.Listener},
		Found:  isFounder, Store: tc.stores[name], Settings: cluster.SettingsChange{Persistent: map[string]*string{cluster.SettingMode: &enabled}},
		Seed: seedOf(name), Holds: true, Log: tc.log,
	}
	for _, other := range tc.names {
		if other != name && tc.nodes[other] != nil {
			c.Seeds = append(c.Seeds, tc.net.Host(other).Address(gossipPort))
		}
	}
	if tc.configure != nil {
		tc.configure(&c)
	}
	return c
}

// commitWhileStopped commits commands directly to the Raft log of a stopped node, which must be the
// only manager. This bypasses the validation that a running node does.
func (tc *testCluster) commitWhileStopped(name string, commands ...cluster.Command) {
	tc.t.Helper()
	c := tc.nodeConfig(name)
	changed := make(chan struct{}, 1)
	r, err := replica.Open(replica.Config{
		Name: name, ID: c.ID, Address: c.Raft.Address, Listener: c.Raft.Listener, Dial: c.Raft.Dial, Store: c.Store, Timings: c.Timings, Log: slog.New(slog.DiscardHandler),
		Resolve: func(string) (string, bool) { return "", false },
		Deliver: func(*cluster.State) error { return nil }, OnStop: func(err error) { tc.t.Error(err) },
		OnChange: func() {
			select {
			case changed <- struct{}{}:
			default:
			}
		},
	})
	require.NoError(tc.t, err)
	for !r.IsLeader() {
		<-changed
	}
	for _, command := range commands {
		_, err := r.Propose(tc.t.Context(), command)
		require.NoError(tc.t, err)
	}
	time.Sleep(snapshotDelay)
	require.NoError(tc.t, r.Close())
	for _, unused := range []io.Closer{c.Gossip.Network.Listener, c.Gossip.Network.Packets, c.HTTP.Listener} {
		require.NoError(tc.t, unused.Close())
	}
}

// stopNode closes a node without leaving the cluster. Its store is kept for a restart.
func (tc *testCluster) stopNode(name string) {
	if n := tc.nodes[name]; n != nil {
		delete(tc.nodes, name)
		_ = n.Close() // Errors are expected after a simulated crash.
	}
}

// crashNode simulates a crash. It first disconnects the node and freezes its store, so that the node
// can neither send nor write anything while it closes.
func (tc *testCluster) crashNode(name string) {
	tc.net.Host(name).Crash()
	tc.stores[name].Freeze()
	tc.stopNode(name)
}

// snapshotDelay is the longest that Raft waits before it takes a snapshot that is due.
const snapshotDelay = 10 * time.Second

// maxWait is how long a helper waits, in virtual time, before it fails the test.
const maxWait = 2 * time.Minute

// awaitReady waits until the named nodes have joined the cluster and caught up.
func (tc *testCluster) awaitReady(names ...string) {
	tc.t.Helper()
	ctx, cancel := context.WithTimeout(tc.t.Context(), maxWait)
	defer cancel()
	for _, name := range names {
		require.NoError(tc.t, tc.nodes[name].Ready(ctx), "node %s", name)
	}
}

// awaitSettled waits until the running nodes see each other as alive, are all in the cluster state,
// and have applied the same version. After that, only the test causes new versions. awaitReady is not
// enough for this: a node is ready once its own join is applied, while other joins may be pending.
func (tc *testCluster) awaitSettled() {
	tc.t.Helper()
	tc.await("settled nodes", func() bool {
		applied := map[uint64]bool{}
		for _, n := range tc.nodes {
			applied[n.Applied()] = true
			alive := 0
			for _, m := range n.Members() {
				if known := n.State().Node(m.Name); m.Alive && known != nil && known.ID == tc.ids[m.Name] {
					alive++
				}
			}
			if alive < len(tc.nodes) {
				return false
			}
		}
		return len(applied) == 1
	})
}

// await polls a condition every 10 ms of virtual time, and fails the test after [maxWait].
func (tc *testCluster) await(what string, condition func() bool) {
	tc.t.Helper()
	for range int(maxWait / (10 * time.Millisecond)) {
		if condition() {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	require.Fail(tc.t, "waited too long", what)
}

// leader waits until all running nodes agree on a leader, and returns its name.
func (tc *testCluster) leader() string {
	tc.t.Helper()
	leader := ""
	tc.await("a leader that all agree on", func() bool {
		seen := map[string]bool{}
		for _, n := range tc.nodes {
			leader = n.Leader()
			seen[leader] = true
		}
		return len(seen) == 1 && tc.nodes[leader] != nil
	})
	return leader
}

// follower returns the name of a running manager that is not the leader.
func (tc *testCluster) follower() string {
	leader := tc.leader()
	for _, name := range tc.names {
		if name != leader && name[0] == 'm' && tc.nodes[name] != nil {
			return name
		}
	}
	require.Fail(tc.t, "there is no follower")
	return ""
}

// propose submits a cluster state update through a node, and waits for the result.
func (tc *testCluster) propose(name string, c cluster.Command) (*rest.Result, error) {
	return tc.nodes[name].Propose(tc.t.Context(), c)
}

func (tc *testCluster) mustPropose(name string, c cluster.Command) *rest.Result {
	tc.t.Helper()
	r, err := tc.propose(name, c)
	require.NoError(tc.t, err)
	return r
}

// createGroup creates a group with a node_limit through the named node, and returns the group's ID.
func (tc *testCluster) createGroup(name, group string, attribute cluster.Attribute, limit int64) string {
	tc.t.Helper()
	return tc.mustPropose(name, createGroupCommand(tc.nodes[name].NewID(), group, attribute, limit)).Group.ID
}

// createGroupCommand returns the command that creates an enforced group with a node_limit.
func createGroupCommand(id, name string, attribute cluster.Attribute, limit int64) *cluster.CreateGroup {
	return &cluster.CreateGroup{Group: cluster.Group{
		ID: id, Name: name, ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.01},
		Throttling: &cluster.Throttling{Attribute: attribute, NodeLimit: &limit},
	}}
}

// createLogsIndex creates the index "logs", which the search helpers use.
func (tc *testCluster) createLogsIndex(shards int) {
	tc.t.Helper()
	tc.mustPropose(tc.names[0], &cluster.CreateIndex{Name: "logs", UUID: node.NewID(7), Shards: shards})
}

// searchResult holds the return values of [node.Node.Search].
type searchResult struct {
	response *coordinator.Response
	err      error
}

// search searches "logs" through the named node, as a user in the group with the given ID, and waits
// for the result. Each shard takes the given service time.
func (tc *testCluster) search(ctx context.Context, name, user, group string, service time.Duration) searchResult {
	ctx = wlm.WithPrincipal(ctx, wlm.Principal{User: user})
	r, err := tc.nodes[name].Search(ctx, coordinator.Request{Index: "logs", GroupHeader: group, Size: 10, ServiceTime: service, Query: []byte("{}")})
	return searchResult{r, err}
}

// startSlowSearch starts a search that runs for an hour unless it is cancelled. When it returns, the
// search either holds its permit, if it needs one, or has already ended. The result arrives on done.
func (tc *testCluster) startSlowSearch(name, user, group string) (cancel context.CancelFunc, done <-chan searchResult) {
	ctx, cancel := context.WithCancel(tc.t.Context())
	results := make(chan searchResult, 1)
	n := tc.nodes[name]
	go func() {
		ctx := wlm.WithPrincipal(ctx, wlm.Principal{User: user})
		r, err := n.Search(ctx, coordinator.Request{Index: "logs", GroupHeader: group, Size: 10, ServiceTime: time.Hour, Query: []byte("{}")})
		results <- searchResult{r, err}
	}()
	synctest.Wait()
	return cancel, results
}

// isThrottled reports whether err is one that a client gets as status 429.
func isThrottled(err error) bool { return cluster.KindOf(err) == cluster.TooMany }

// permitsHeld returns how many of a group's permits are held on a node.
func (tc *testCluster) permitsHeld(name, group string) int {
	for _, p := range tc.nodes[name].Throttle().Permits() {
		if p.Group == group {
			return p.Held
		}
	}
	return 0
}

// requireNoPermitsHeld fails the test if any running node holds a permit.
func (tc *testCluster) requireNoPermitsHeld() {
	tc.t.Helper()
	for name, n := range tc.nodes {
		require.Empty(tc.t, n.Throttle().Permits(), "node %s", name)
	}
}

// throttledCount returns a group's total_throttled on a node.
func (tc *testCluster) throttledCount(name, group string) uint64 {
	tc.t.Helper()
	stats, err := tc.nodes[name].Throttle().Stats([]string{group})
	require.NoError(tc.t, err)
	return stats[0].Throttled
}

// awaitSameVersion waits until the named nodes have published the same cluster state version.
func (tc *testCluster) awaitSameVersion(names ...string) {
	tc.t.Helper()
	tc.await(fmt.Sprint("one version on ", names), func() bool {
		versions := map[uint64]bool{}
		for _, name := range names {
			versions[tc.nodes[name].State().Version()] = true
		}
		return len(versions) == 1
	})
}

// holdStep makes a node's goroutines pause at a step if they match the filter. They continue when the
// test calls Release on the node's [probe.Holds].
func (tc *testCluster) holdStep(name string, step probe.Step, filter probe.Filter) {
	tc.t.Helper()
	require.NoError(tc.t, tc.nodes[name].Holds().Hold(step, filter))
}

func (tc *testCluster) String() string { return fmt.Sprint(tc.names) }

func groupIDs(stats []wlm.GroupStats) []string {
	ids := make([]string, len(stats))
	for i, s := range stats {
		ids[i] = s.ID
	}
	return ids
}

// liveHeapBytes runs the garbage collector and returns the size of this process's heap.
func liveHeapBytes() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
