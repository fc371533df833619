package node_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// publicationOrder configures whether the leader publishes a cluster state first or last.
func publicationOrder(p wlm.Publication) func(*node.Config) {
	return func(c *node.Config) { c.Switches.Publication = p }
}

// startCreateGroup creates a group through a node in the background. The channel receives the result.
func (tc *testCluster) startCreateGroup(name, group string, limit int64) <-chan createResult {
	results := make(chan createResult, 1)
	began := time.Now()
	n := tc.nodes[name]
	go func() {
		id := fmt.Sprintf("%-22s", group)
		r, err := n.Propose(tc.t.Context(), createGroupCommand(id, group, cluster.ByGroup, limit))
		results <- createResult{err == nil && r.Acknowledged, err, time.Since(began)}
	}()
	return results
}

type createResult struct {
	acknowledged bool
	err          error
	took         time.Duration
}

// hasPublishedGroup reports whether a node's published cluster state has a group of this name.
func (tc *testCluster) hasPublishedGroup(name, group string) bool {
	return tc.nodes[name].State().GroupNamed(group) != nil
}

// leaderAndFollowers returns the names of three managers. Tests usually block the first follower.
func (tc *testCluster) leaderAndFollowers() (leader, stuck, healthy string) {
	leader, stuck = tc.leader(), tc.follower()
	for _, name := range tc.names {
		if name != leader && name != stuck {
			healthy = name
		}
	}
	return leader, stuck, healthy
}

// While a follower's listener is stuck, the update waits for the publish timeout (invariant 1 in
// doc.go). Meanwhile the leader has the new group under leader_first, but not under manager_last.
func TestStuckFollowerDelaysTheLeaderOnlyUnderManagerLast(t *testing.T) {
	for _, publication := range []wlm.Publication{wlm.PublicationLeaderFirst, wlm.PublicationManagerLast} {
		t.Run(string(publication), func(t *testing.T) {
			withCluster(t, "m1 m2 m3", publicationOrder(publication), func(tc *testCluster) {
				leader, stuck, healthy := tc.leaderAndFollowers()
				tc.holdStep(stuck, probe.ApplierNotify, probe.Filter{Listener: "wlm"}) // the slow listener
				pending := tc.startCreateGroup(healthy, "late", 1)
				time.Sleep(29 * time.Second)
				synctest.Wait()
				require.Empty(t, pending, "the PUT waits for the listener")
				require.True(t, tc.hasPublishedGroup(healthy, "late"))
				require.True(t, tc.hasPublishedGroup(stuck, "late"), "the stuck node must have published the group, since only its listener hangs")
				require.Equal(t, publication == wlm.PublicationLeaderFirst, tc.hasPublishedGroup(leader, "late"))

				result := <-pending
				require.NoError(t, result.err)
				require.False(t, result.acknowledged)
				require.Equal(t, 30*time.Second, result.took.Truncate(time.Second))
				require.True(t, tc.hasPublishedGroup(leader, "late"), "the leader must apply the update before it responds")
				require.Equal(t, tc.nodes[healthy].Applied(), tc.nodes[leader].Applied())
			})
		})
	}
}

// Under manager_last and without faults, the leader publishes each version after its followers, and
// the update is acknowledged (invariant 1 in doc.go).
func TestLeaderPublishesLastUnderManagerLast(t *testing.T) {
	var mu sync.Mutex
	orders := map[uint64][]string{} // by version, the nodes in the order in which they published it
	withCluster(t, "m1 m2 m3", func(c *node.Config) {
		c.Switches.Publication = wlm.PublicationManagerLast
		name := c.Name
		c.Hooks = append(c.Hooks, probe.HookFunc(func(e probe.Event) {
			if e.Step == probe.ApplierPublished {
				mu.Lock()
				defer mu.Unlock()
				orders[e.Version] = append(orders[e.Version], name)
			}
		}))
	}, func(tc *testCluster) {
		leader := tc.leader()
		for _, group := range []string{"one", "two", "three"} {
			r := tc.mustPropose(tc.follower(), createGroupCommand(tc.nodes[leader].NewID(), group, cluster.ByGroup, 1))
			require.True(t, r.Acknowledged)
			mu.Lock()
			order := orders[r.Version]
			mu.Unlock()
			require.Len(t, order, 3)
			require.Equal(t, leader, order[2], "%v", order)
		}
	})
}

// Under manager_last, each of these events ends the leader's wait before the publish timeout
// (invariant 1 in doc.go).
func TestLeaderStopsWaitingForAStuckFollowerEarly(t *testing.T) {
	for _, row := range []struct {
		name    string
		endWait func(tc *testCluster, leader, stuck string)
		within  time.Duration
		// The last two fields are the expected result of the update, sent through the healthy follower.
		acknowledged bool
		err          cluster.Kind
	}{
		{"the stuck node crashes", func(tc *testCluster, _, stuck string) { tc.crashNode(stuck) }, 10 * time.Second, true, ""},
		{"the stuck node resumes", func(tc *testCluster, _, stuck string) {
			tc.nodes[stuck].Holds().Release(probe.ApplierReceived)
		}, time.Second, true, ""},
		{"leadership is transferred", func(tc *testCluster, leader, _ string) {
			require.NoError(tc.t, tc.nodes[leader].TransferLeadership(tc.t.Context(), ""))
		}, time.Second, false, cluster.OutcomeUnknown},
		{"a partitioned leader hears of its successor", func(tc *testCluster, leader, _ string) {
			cut, err := tc.net.Partition([]string{leader}, slices.DeleteFunc(slices.Clone(tc.names), func(n string) bool { return n == leader }))
			require.NoError(tc.t, err)
			time.Sleep(45 * time.Second)
			require.False(tc.t, tc.hasPublishedGroup(leader, "late"), "it has stepped down, but is still cut off")
			cut.Heal()
		}, 70 * time.Second, false, cluster.OutcomeUnknown},
	} {
		t.Run(row.name, func(t *testing.T) {
			configure := func(c *node.Config) {
				c.Switches.Publication = wlm.PublicationManagerLast
				c.Settings.Persistent[cluster.SettingPublishTimeout] = new("90s") // longer than a partitioned leader stays in office
			}
			withCluster(t, "m1 m2 m3", configure, func(tc *testCluster) {
				leader, stuck, healthy := tc.leaderAndFollowers()
				tc.holdStep(stuck, probe.ApplierReceived, probe.Filter{})
				pending := tc.startCreateGroup(healthy, "late", 1)
				time.Sleep(time.Second)
				synctest.Wait()
				require.Empty(t, pending)
				require.False(t, tc.hasPublishedGroup(leader, "late"))
				require.True(t, tc.hasPublishedGroup(healthy, "late"))

				began := time.Now()
				row.endWait(tc, leader, stuck)
				for !tc.hasPublishedGroup(leader, "late") && time.Since(began) < maxWait {
					time.Sleep(10 * time.Millisecond)
				}
				require.Less(t, time.Since(began), row.within)
				result := <-pending
				require.Equal(t, row.acknowledged, result.acknowledged)
				require.Equal(t, row.err, cluster.KindOf(result.err), "%v", result.err)
				if n := tc.nodes[stuck]; n != nil {
					n.Holds().Release(probe.ApplierReceived)
				}
			})
		})
	}
}

// Each version's publish timeout starts when Raft delivers it. So a stuck member delays five updates
// by 30 seconds each, and the delays do not add up.
func TestPublishTimeoutsOfSuccessiveVersionsOverlap(t *testing.T) {
	withFastCluster(t, "m1 m2 m3", publicationOrder(wlm.PublicationManagerLast), func(tc *testCluster) {
		leader, stuck, healthy := tc.leaderAndFollowers()
		tc.holdStep(stuck, probe.ApplierReceived, probe.Filter{})
		var results []<-chan createResult
		for i := range 5 {
			results = append(results, tc.startCreateGroup(healthy, fmt.Sprint("late-", i), 1))
			time.Sleep(time.Second)
		}
		for i, pending := range results {
			result := <-pending
			require.NoError(t, result.err)
			require.False(t, result.acknowledged)
			require.Equal(t, 30*time.Second, result.took.Truncate(time.Second))
			require.True(t, tc.hasPublishedGroup(leader, fmt.Sprint("late-", i)))
			require.False(t, tc.hasPublishedGroup(leader, fmt.Sprint("late-", i+1)))
		}
	})
}

// A leader closes promptly even while it waits for a follower to apply a version.
func TestLeaderClosesWithoutWaitingForAStuckFollower(t *testing.T) {
	withCluster(t, "m1 m2 m3", publicationOrder(wlm.PublicationManagerLast), func(tc *testCluster) {
		leader, stuck, healthy := tc.leaderAndFollowers()
		tc.holdStep(stuck, probe.ApplierReceived, probe.Filter{})
		pending := tc.startCreateGroup(healthy, "late", 1)
		time.Sleep(time.Second)
		began := time.Now()
		tc.stopNode(leader)
		require.Less(t, time.Since(began), time.Second)
		require.Equal(t, cluster.OutcomeUnknown, cluster.KindOf((<-pending).err))
	})
}
