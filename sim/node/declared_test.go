package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/node"
)

// inDeclaredLab runs a test with nodes that are declared to start together, and that the test
// starts. The first one must start first, and founds the cluster.
func inDeclaredLab(t *testing.T, names string, test func(*lab)) {
	t.Helper()
	inLab(t, "m0", nil, func(l *lab) {
		l.stop("m0") // a lab cannot begin without nodes
		clear(l.stores)
		l.declare(strings.Fields(names)...)
		test(l)
	})
}

// declare makes the first start of each node one of a cluster of these nodes.
func (l *lab) declare(names ...string) {
	l.names = names
	var declared []replica.Server
	for _, name := range names {
		declared = append(declared, replica.Server{Name: name, ID: node.NewID(seedOf(name)), Address: l.net.Host(name).Address(raftPort)})
	}
	started := map[string]bool{}
	l.tune = func(c *node.Config) {
		if !started[c.Name] {
			c.Declared, c.Seeds = declared, c.Seeds[:min(1, len(c.Seeds))]
		}
		started[c.Name] = true
	}
}

func (l *lab) startAll(names ...string) {
	for _, name := range names {
		l.start(name)
	}
}

// requireFormed waits for the running nodes, checks that m1, m2 and m3 vote, and returns the version.
func (l *lab) requireFormed() (version uint64) {
	l.t.Helper()
	for _, name := range l.names {
		if l.nodes[name] != nil {
			l.awaitReady(name)
		}
	}
	l.awaitSettled()
	time.Sleep(2 * time.Second) // for the last configuration to reach all nodes
	for name, n := range l.nodes {
		require.Equal(l.t, []string{"m1", "m2", "m3"}, n.Voters(), name)
		version = n.State().Version()
	}
	return version
}

func TestDeclaredNodesStartTogether(t *testing.T) {
	inDeclaredLab(t, "m1 m2 m3 d1 d2 d3 d4 d5 d6 d7 d8 d9", func(l *lab) {
		start := time.Now()
		l.startAll(l.names...)
		l.awaitReady(l.names...)
		l.awaitSettled()
		require.Less(t, time.Since(start), 500*time.Millisecond, "nothing waits for a timeout")
		require.EqualValues(t, 13, l.requireFormed())
	})
}

func TestDeclaredNodesDoNotGossipAboutEachOther(t *testing.T) {
	inDeclaredLab(t, "m1 d1 d2 d3 d4 d5 d6 d7 d8 d9", func(l *lab) {
		l.startAll(l.names...)
		l.awaitReady(l.names...)
		l.awaitSettled()
		before := l.net.Stats().Sent
		time.Sleep(3 * time.Second)
		const probes = 10 * 3 * 2 // a ping and an ack per node and second
		require.LessOrEqual(t, l.net.Stats().Sent-before, uint64(probes+2))
	})
}

func TestDeclaredNodesThatAreLateCostNoQuorum(t *testing.T) {
	for _, how := range []string{"down", "partitioned"} {
		t.Run(how, func(t *testing.T) {
			inDeclaredLab(t, "m1 d1 d2 m2 m3 d3", func(l *lab) {
				early, late := l.names[:3], l.names[3:]
				l.startAll(early...)
				if how == "partitioned" {
					_, err := l.net.Partition(early, late)
					require.NoError(t, err)
					l.startAll(late...)
				}
				l.awaitReady(early...)
				l.group("d1", "g", cluster.ByGroup, 1)
				require.Equal(t, []string{"m1"}, l.nodes["d1"].Voters())
				require.Equal(t, []string{"d1", "d2"}, l.nodes["d1"].State().Owners())

				time.Sleep(time.Minute)
				l.net.Heal()
				if how == "down" {
					l.startAll(late...)
				}
				require.EqualValues(t, 8, l.requireFormed())
			})
		})
	}
}

func TestDeclaredClusterFormsAfterACrashAtAnyTime(t *testing.T) {
	for _, victim := range []string{"m1", "m2", "d1"} {
		for after := time.Duration(0); after < 40*time.Millisecond; after += time.Duration(testenv.Iterations(8000, 250)) * time.Microsecond {
			t.Run(fmt.Sprint(victim, "/", after), func(t *testing.T) {
				inDeclaredLab(t, "m1 m2 m3 d1", func(l *lab) {
					l.startAll(l.names...)
					time.Sleep(after)
					l.crash(victim)
					time.Sleep(time.Second)
					l.start(victim)
					l.requireFormed() // of any version: a new leader may put a node again before it has applied its log
					require.Len(t, l.nodes["d1"].State().Nodes(), 4)
				})
			})
		}
	}
}

// The founder lists m2 with the ID of its first disk, which must never get a vote.
func TestDeclaredManagerThatLosesItsDiskIsAnotherServer(t *testing.T) {
	for name, test := range map[string]struct {
		startsFirst bool
		version     uint64
	}{"before it joins": {false, 5}, "after it votes": {true, 6}} {
		t.Run(name, func(t *testing.T) {
			inDeclaredLab(t, "m1 m3 d1 m2", func(l *lab) {
				l.startAll(l.names[:3]...)
				if test.startsFirst {
					l.start("m2")
					require.EqualValues(t, 5, l.requireFormed())
					l.crash("m2")
				}
				l.stores["m2"], l.ids["m2"] = replica.Memory(), node.NewID(2)
				l.start("m2")
				require.EqualValues(t, test.version, l.requireFormed())

				l.crash("m1") // the quorum now needs the new m2
				require.Contains(t, []string{"m2", "m3"}, l.leader())
				l.group("d1", "g", cluster.ByGroup, 1)
			})
		})
	}
}
