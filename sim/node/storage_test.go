package node_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/node"
)

// unchecked is a command that no API would let through; only a log can hold
// it.
type unchecked struct{ *cluster.CreateGroup }

func (unchecked) Validate() error { return nil }

// storedFaults are groups that no writer should have stored.
func storedFaults() map[string]*cluster.CreateGroup {
	limit := func(n int64) *int64 { return &n }
	faults := map[string]*cluster.CreateGroup{}
	for name, throttling := range map[string]*cluster.Throttling{
		"zero limit":        {Attribute: cluster.ByGroup, NodeLimit: limit(0)},
		"negative limit":    {Attribute: cluster.ByGroup, NodeLimit: limit(-5)},
		"limit is missing":  {Attribute: cluster.ByGroup},
		"attribute unknown": {Attribute: "tenant", NodeLimit: limit(1)},
		"two dimensions":    {Attribute: cluster.ByRole, By: cluster.ByRole, NodeLimit: limit(1)},
	} {
		c := newGroup(node.NewID(seedOf(name)), name, cluster.ByGroup, 1)
		c.Group.Throttling = throttling
		faults[name] = c
	}
	faults["no name"] = newGroup(node.NewID(seedOf("no name")), "", cluster.ByGroup, 1)
	faults["long name"] = newGroup(node.NewID(seedOf("long name")), strings.Repeat("x", 10_000), cluster.ByGroup, 1)
	return faults
}

// Guards against harm from an invalid limit. Values that no API takes, straight from the log or a
// snapshot: the node comes up, warns once for each, does not throttle the group, and enforces the
// healthy one.
func TestStoredGroupsThatNoWriterShouldHaveStoredDoNoHarm(t *testing.T) {
	for _, from := range []string{"log", "snapshot"} {
		t.Run(from, func(t *testing.T) {
			warnings := &recorder{}
			record := false
			inLab(t, "m1", func(c *node.Config) {
				if from == "snapshot" {
					c.Timings.SnapshotThreshold, c.Timings.TrailingLogs = 4, 1
				}
				if record {
					c.Log = slog.New(warnings)
				}
			}, func(l *lab) {
				l.index(1)
				healthy := l.group("m1", "healthy", cluster.ByGroup, 1)
				l.stop("m1")
				var commands []cluster.Command
				for _, c := range storedFaults() {
					require.Error(l.t, c.Validate())
					commands = append(commands, unchecked{c})
				}
				for i := range 10 {
					commands = append(commands, &cluster.UpdateGroup{Name: "healthy", UpdatedAt: int64(i)})
				}
				l.commit("m1", commands...)
				record = true
				l.start("m1")
				l.awaitReady("m1")

				for name, c := range storedFaults() {
					require.Len(l.t, warnings.matching(c.Group.ID), 1, name)
					if cluster.KeyEither.Check(c.Group.Throttling) == nil {
						continue // its name is at fault, not its throttling
					}
					for range 3 {
						_, done := l.hold("m1", "alice", c.Group.ID)
						require.Empty(l.t, done, name)
					}
					require.Zero(l.t, l.held("m1", c.Group.ID), name)
				}
				_, done := l.hold("m1", "alice", healthy)
				require.Empty(l.t, done)
				require.True(l.t, throttled(l.search(l.t.Context(), "m1", "bob", healthy, 0).err))
			})
		})
	}
}

// Guards against a snapshot that is merged into the old state. A node that was cut off is sent a
// snapshot. Its state is the leader's, deleted groups are gone from its counters, and a search that
// it held all the while ends cleanly.
func TestASnapshotReplacesTheStateOfANodeThatWasCutOff(t *testing.T) {
	var mu sync.Mutex
	published := map[string][]uint64{}
	inLab(t, "m1 m2 m3", func(c *node.Config) {
		c.Timings.SnapshotThreshold, c.Timings.TrailingLogs = 8, 2
		name := c.Name
		c.Hooks = append(c.Hooks, probe.HookFunc(func(e probe.Event) {
			if e.Step == probe.ApplierPublished {
				mu.Lock()
				defer mu.Unlock()
				published[name] = append(published[name], e.Version)
			}
		}))
	}, func(l *lab) {
		l.index(3)
		g1 := l.group("m1", "g1", cluster.ByGroup, 1)
		g2 := l.group("m1", "g2", cluster.ByGroup, 5)
		far := l.follower()
		leave, done := l.hold(far, "alice", g1)
		var rest []string
		for _, name := range l.names {
			if name != far {
				rest = append(rest, name)
			}
		}
		cut, err := l.net.Partition([]string{far}, rest)
		require.NoError(l.t, err)
		near := rest[0]
		l.mustPropose(near, &cluster.DeleteGroup{Name: "g1"})
		one := int64(1)
		l.mustPropose(near, &cluster.UpdateGroup{Name: "g2", Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give(one)}})
		for i := range 60 {
			l.mustPropose(near, &cluster.UpdateGroup{Name: "g2", UpdatedAt: int64(i)})
		}
		require.NotNil(l.t, l.nodes[far].State().Group(g1))
		time.Sleep(snapshotDelay)
		cut.Heal()
		l.awaitSame(l.names...)

		mu.Lock()
		skipped := slices.ContainsFunc(published[far][1:], func(v uint64) bool { return v > 1 && !slices.Contains(published[far], v-1) })
		mu.Unlock()
		require.True(l.t, skipped, "the node was sent a snapshot: %v", published[far])
		require.Empty(l.t, cluster.Diff(l.nodes[near].State(), l.nodes[far].State()))
		stats, err := l.nodes[far].Throttle().Stats(nil)
		require.NoError(l.t, err)
		require.ElementsMatch(l.t, []string{cluster.DefaultGroupID, g2}, idsOf(stats), "g1 is gone from the counters")
		leave2, done2 := l.hold(far, "alice", g2)
		require.True(l.t, throttled(l.search(l.t.Context(), far, "bob", g2, 0).err), "the new limit holds")
		leave2()
		<-done2

		leave()
		require.ErrorIs(l.t, (<-done).err, context.Canceled)
		l.requireNoPermit()
	})
}

// Guards against lost writes or limits on a full disk. The disk of the leader, then of a follower,
// is full for a while. Writes fail clearly or another node leads; searches stay throttled; with
// space back, writes work and all nodes are equal.
func TestAFullDiskStopsNoThrottlingAndLosesNothing(t *testing.T) {
	for _, victim := range []string{"leader", "follower"} {
		t.Run(victim, func(t *testing.T) {
			inLab(t, "m1 m2 m3", nil, func(l *lab) {
				l.index(3)
				g := l.group("m1", "analytics", cluster.ByGroup, 1)
				full := l.leader()
				if victim == "follower" {
					full = l.follower()
				}
				l.stores[full].SetFault(func() error { return syscall.ENOSPC })
				leave, done := l.hold(full, "alice", g)
				written := 0
				for i := range 10 {
					began := time.Now()
					_, err := l.propose(l.names[i%3], &cluster.UpdateGroup{Name: "analytics", UpdatedAt: int64(i)})
					require.LessOrEqual(l.t, time.Since(began), 65*time.Second)
					if err == nil {
						written++
					} else {
						require.NotEmpty(l.t, cluster.KindOf(err), "%v", err)
					}
					require.True(l.t, throttled(l.search(l.t.Context(), full, "bob", g, 0).err))
				}
				require.Positive(l.t, written, "the others have a majority")
				l.stores[full].SetFault(nil)
				l.mustPropose(l.leader(), &cluster.UpdateGroup{Name: "analytics", UpdatedAt: 99})
				leave()
				<-done
				l.awaitSame(l.names...)
				for _, name := range l.names {
					require.Empty(l.t, cluster.Diff(l.nodes["m1"].State(), l.nodes[name].State()), name)
				}
				l.requireNoPermit()
			})
		})
	}
}
