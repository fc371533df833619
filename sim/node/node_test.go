package node_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// A group is created through a data node. By the time the response arrives, every node has the group
// and enforces its limit independently of the others.
func TestNewGroupIsEnforcedOnEveryNodeOnceAcknowledged(t *testing.T) {
	withCluster(t, "m1 m2 m3 d1 d2", nil, func(tc *testCluster) {
		tc.createLogsIndex(4)
		g := tc.createGroup("d1", "analytics", cluster.ByUsername, 1)
		for _, name := range tc.names {
			require.NotNil(tc.t, tc.nodes[name].State().Group(g), name)
			cancel, done := tc.startSlowSearch(name, "alice", g)
			require.Equal(tc.t, 1, tc.permitsHeld(name, g))
			require.True(tc.t, isThrottled(tc.search(tc.t.Context(), name, "alice", g, 0).err), name)
			require.NoError(tc.t, tc.search(tc.t.Context(), name, "bob", g, 0).err, name)
			require.EqualValues(tc.t, 1, tc.throttledCount(name, g))
			cancel()
			require.ErrorIs(tc.t, (<-done).err, context.Canceled)
		}
		tc.requireNoPermitsHeld()
	})
}

// An update waits for every live member, but at most for the publish timeout. After that it succeeds
// without being acknowledged (invariant 1 in doc.go).
func TestUpdateWaitsForEveryLiveMember(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		slow := tc.follower()
		tc.holdStep(slow, probe.ApplierPublished, probe.Filter{})
		began := time.Now()
		r := tc.mustPropose(tc.leader(), createGroupCommand("held0000000000000000a", "held", cluster.ByGroup, 1))
		require.False(tc.t, r.Acknowledged)
		require.Equal(tc.t, 30*time.Second, time.Since(began).Truncate(time.Second))
		require.NotNil(tc.t, tc.nodes[slow].State().Group(r.Group.ID), "the slow node must have published the group, although its listeners have not run")
		tc.nodes[slow].Holds().Release(probe.ApplierPublished)

		began = time.Now()
		r = tc.mustPropose(tc.leader(), createGroupCommand("after000000000000000a", "after", cluster.ByGroup, 1))
		require.True(tc.t, r.Acknowledged)
		require.Less(tc.t, time.Since(began), time.Second)
	})
}

// An update stops waiting for a member when that member crashes (invariant 1 in doc.go).
func TestUpdateDoesNotWaitForADeadMember(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		victim := tc.follower()
		tc.holdStep(victim, probe.ApplierPublished, probe.Filter{})
		done := make(chan bool, 1)
		leader := tc.leader()
		go func() {
			r, err := tc.propose(leader, createGroupCommand("wait0000000000000000a", "wait", cluster.ByGroup, 1))
			done <- err == nil && r.Acknowledged
		}()
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
		require.Empty(tc.t, done, "the update must wait for %s", victim)
		tc.crashNode(victim)
		began := time.Now()
		require.True(tc.t, <-done)
		require.Less(tc.t, time.Since(began), 10*time.Second)
	})
}

// With an invalid config, Start closes the listeners that it was given. Its error reports the invalid
// value, and not the closed listeners.
func TestFailedStartClosesTheListeners(t *testing.T) {
	for name, invalid := range map[string]struct {
		change func(*node.Config)
		want   string
	}{
		"invalid switch": {func(c *node.Config) { c.Switches.Acquire = "first" }, `start node m2: switch acquire cannot be "first": want one of exact, rollback`},
		"invalid name":   {func(c *node.Config) { c.Name = "a/b" }, `start node a/b: gossip: name "a/b" contains`},
		"invalid user":   {func(c *node.Config) { c.REST.Users = map[string]rest.User{"alice": {}} }, `user "alice" has no bcrypt hash`},
		"invalid timing": {func(c *node.Config) { c.Timings.Heartbeat = 1 }, "start node m2: "},
	} {
		t.Run(name, func(t *testing.T) {
			var given node.Config
			withCluster(t, "m1", nil, func(tc *testCluster) {
				tc.configure = func(c *node.Config) { invalid.change(c); given = *c }
				_, err := node.Start(tc.nodeConfig("m2"))
				require.ErrorContains(tc.t, err, invalid.want)
				require.NotContains(tc.t, err.Error(), net.ErrClosed.Error())
				for _, listener := range []net.Listener{given.HTTP.Listener, given.Raft.Listener, given.Gossip.Network.Listener} {
					_, err := listener.Accept()
					require.ErrorIs(tc.t, err, net.ErrClosed)
				}
				_, _, err = given.Gossip.Network.Packets.ReadFrom(make([]byte, 1))
				require.ErrorIs(tc.t, err, net.ErrClosed)
			})
		})
	}
}

// A node whose seed addresses do not respond logs one warning, however often it retries.
func TestUnreachableSeedsCauseOneWarning(t *testing.T) {
	warnings := &warningRecorder{}
	withCluster(t, "m1", func(c *node.Config) {
		c.Seeds, c.Log = []string{"192.0.2.1:9400", "192.0.2.1:9400", "192.0.2.2:9400", c.Gossip.Address}, slog.New(warnings)
	}, func(tc *testCluster) {
		time.Sleep(time.Minute)
		lines := warnings.matching("no response from the join addresses yet; retrying addresses=[192.0.2.1:9400 192.0.2.2:9400]")
		require.Len(tc.t, lines, 1)
		require.Regexp(tc.t, `^.* error=failed to join 192.0.2.1:9400: .*; failed to join 192.0.2.2:9400: .*$`, lines[0])
	})
}

func TestNodeThatIsItsOwnOnlySeedDoesNotWarn(t *testing.T) {
	warnings := &warningRecorder{}
	withCluster(t, "m1", func(c *node.Config) {
		c.Seeds, c.Log = []string{c.Gossip.Address}, slog.New(warnings)
	}, func(tc *testCluster) {
		time.Sleep(time.Minute)
		require.Empty(tc.t, warnings.matching("join"))
	})
}

// If the leader crashes during an update, the client promptly gets "outcome unknown", and the update
// is not sent again (invariant 1 in doc.go).
func TestLeaderCrashDuringAnUpdateLeavesTheOutcomeUnknown(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		leader, forwarder := tc.leader(), tc.follower()
		tc.holdStep(leader, probe.ClusterProposed, probe.Filter{})
		errs := make(chan error, 1)
		go func() {
			_, err := tc.propose(forwarder, createGroupCommand("lost0000000000000000a", "lost", cluster.ByGroup, 1))
			errs <- err
		}()
		require.True(tc.t, tc.nodes[leader].Holds().Await(nil, probe.ClusterProposed, 1))
		began := time.Now()
		tc.crashNode(leader)
		err := <-errs
		require.Equal(tc.t, cluster.OutcomeUnknown, cluster.KindOf(err))
		require.ErrorContains(tc.t, err, "outcome unknown")
		require.Less(tc.t, time.Since(began), 5*time.Second)
		require.Nil(tc.t, tc.nodes[forwarder].State().GroupNamed("lost"), "the update must not be sent again")

		r := tc.mustPropose(forwarder, createGroupCommand("next0000000000000000a", "next", cluster.ByGroup, 1))
		require.NotNil(tc.t, r.Group)
	})
}

// A leader whose handlers are all busy rejects a forwarded update, and never applies it.
func TestBusyLeaderRejectsAnUpdateWithoutApplyingIt(t *testing.T) {
	const maxHandlers = 4
	withFastCluster(t, "m1 m2 m3", func(c *node.Config) { c.Gossip.Bounds = gossip.Bounds{Handled: maxHandlers} }, func(tc *testCluster) {
		leader, follower := tc.leader(), tc.follower()
		tc.holdStep(leader, probe.ClusterProposed, probe.Filter{})
		errs := make(chan error, maxHandlers)
		for i := range maxHandlers {
			go func() {
				_, err := tc.propose(follower, createGroupCommand(node.NewID(uint64(i)), string(rune('a'+i)), cluster.ByGroup, 1))
				errs <- err
			}()
		}
		require.True(tc.t, tc.nodes[leader].Holds().Await(nil, probe.ClusterProposed, maxHandlers))
		_, err := tc.propose(follower, createGroupCommand(node.NewID(maxHandlers), "refused", cluster.ByGroup, 1))
		require.Equal(tc.t, cluster.TooMany, cluster.KindOf(err), "%v", err)
		require.ErrorContains(tc.t, err, "leader ["+leader+"] ")
		tc.nodes[leader].Holds().Release(probe.ClusterProposed)
		for range maxHandlers {
			require.NoError(tc.t, <-errs)
		}
		require.Nil(tc.t, tc.nodes[leader].State().GroupNamed("refused"))
	})
}

// Without a leader, an update fails within the cluster manager timeout. The node keeps throttling
// searches by its last cluster state.
func TestWritesFailButThrottlingContinuesWithoutALeader(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		tc.createLogsIndex(3)
		g := tc.createGroup("m1", "analytics", cluster.ByGroup, 1)
		tc.crashNode("m2")
		tc.crashNode("m3")
		began := time.Now()
		_, err := tc.propose("m1", createGroupCommand("none0000000000000000a", "none", cluster.ByGroup, 1))
		require.Contains(tc.t, []cluster.Kind{cluster.NotDiscovered, cluster.OutcomeUnknown}, cluster.KindOf(err), "%v", err)
		require.LessOrEqual(tc.t, time.Since(began), 31*time.Second)
		cancel, done := tc.startSlowSearch("m1", "alice", g)
		require.True(tc.t, isThrottled(tc.search(tc.t.Context(), "m1", "bob", g, 0).err))
		cancel()
		<-done
		tc.requireNoPermitsHeld()
	})
}

// Every node reads groups from the leader, so it sees every acknowledged write (invariant 2 in
// doc.go).
func TestReadsShowEveryAcknowledgedWrite(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		for i, name := range []string{"m1", "m2", "m3"} {
			g := tc.createGroup(name, "group-"+name, cluster.ByGroup, 1)
			for _, reader := range tc.names {
				groups, err := tc.nodes[reader].Groups(tc.t.Context())
				require.NoError(tc.t, err)
				require.Len(tc.t, groups, i+1)
			}
			require.NotEmpty(tc.t, g)
		}
	})
}

// A restarted node rejects searches with a cluster block until it has caught up (invariant 3 in
// doc.go).
func TestRestartedNodeRejectsSearchesUntilItCatchesUp(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		tc.createLogsIndex(3)
		g := tc.createGroup("m1", "analytics", cluster.ByGroup, 1)
		victim := tc.follower()
		tc.crashNode(victim)
		tc.startNode(victim)
		require.Equal(tc.t, cluster.ClusterBlock, cluster.KindOf(tc.search(tc.t.Context(), victim, "alice", g, 0).err))
		tc.awaitReady(victim)
		require.NoError(tc.t, tc.search(tc.t.Context(), victim, "alice", g, 0).err)
		require.NotNil(tc.t, tc.nodes[victim].State().Group(g))
	})
}

// A voter that lost its disk rejoins under a new ID, catches up, and becomes a voter again.
func TestVoterThatLostItsDiskRejoinsAndVotesAgain(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		tc.createGroup("m1", "analytics", cluster.ByGroup, 1)
		victim := tc.follower()
		tc.crashNode(victim)
		tc.stores[victim].Lose()
		tc.ids[victim] = "fresh-disk-0000000000a"
		tc.startNode(victim)
		tc.awaitReady(victim)
		require.NotNil(tc.t, tc.nodes[victim].State().GroupNamed("analytics"))
		require.Equal(tc.t, tc.ids[victim], tc.nodes[victim].State().Node(victim).ID)

		// The node votes again, so there is still a quorum after another manager crashes.
		other := tc.follower()
		if other == victim {
			other = tc.leader()
		}
		time.Sleep(5 * time.Second)
		tc.crashNode(other)
		tc.createGroup(victim, "later", cluster.ByGroup, 1)
	})
}

// Guards against an empty manager that inherits the vote of its lost disk, and so counts towards the
// quorum although it cannot store an entry.
func TestWipedManagerVotesOnlyAfterCatchingUp(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		leader, victim := tc.nodes[tc.leader()], tc.follower()
		threeVoters := func() bool { return len(leader.Voters()) == 3 }
		tc.await("three voters", threeVoters)
		tc.crashNode(victim)
		tc.stores[victim].Lose()
		tc.ids[victim] = "fresh-disk-0000000000a"
		tc.startNode(victim)
		tc.stores[victim].SetFault(func() error { return errors.New("the disk is full") })

		tc.await("the new ID", func() bool { return leader.State().Node(victim).ID == tc.ids[victim] })
		time.Sleep(10 * time.Second)
		votersWhileBehind := leader.Voters()
		tc.stores[victim].SetFault(nil)
		require.NotContains(tc.t, votersWhileBehind, victim)
		tc.await("the new vote", threeVoters)
	})
}

// A new rule tags searches after one refresh interval. The test also checks that an ID which a node
// generates differs from the node's own.
func TestNewRuleAppliesAfterOneRefresh(t *testing.T) {
	withCluster(t, "m1", func(c *node.Config) {
		second := "1000"
		c.Settings.Persistent[cluster.SettingRuleRefresh] = &second
	}, func(tc *testCluster) {
		tc.createLogsIndex(1)
		g := tc.createGroup("m1", "analytics", cluster.ByGroup, 1)
		require.NotEqual(tc.t, tc.ids["m1"], g)
		tc.mustPropose("m1", &cluster.CreateRule{Rule: cluster.Rule{ID: "r", Description: "d", WorkloadGroup: g, Usernames: []string{"alice"}}})
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(tc.t, tc.nodes["m1"].State().Version(), tc.nodes["m1"].Coordinator().RulesVersion())
		r, err := tc.nodes["m1"].Search(wlm.WithPrincipal(tc.t.Context(), wlm.Principal{User: "alice"}), coordinator.Request{Index: "logs", Query: []byte("{}")})
		require.NoError(tc.t, err)
		require.Equal(tc.t, g, r.Group)
	})
}
