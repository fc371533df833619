package node_test

import (
	"context"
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
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// The whole of a cluster in virtual time: a group is made through a data node,
// known everywhere when the answer comes, and enforced on each node alone.
func TestAGroupIsEnforcedOnEveryNodeWhenItsPutIsAnswered(t *testing.T) {
	inLab(t, "m1 m2 m3 d1 d2", nil, func(l *lab) {
		l.index(4)
		g := l.group("d1", "analytics", cluster.ByUsername, 1)
		for _, name := range l.names {
			require.NotNil(l.t, l.nodes[name].State().Group(g), name)
			cancel, done := l.hold(name, "alice", g)
			require.Equal(l.t, 1, l.held(name, g))
			require.True(l.t, throttled(l.search(l.t.Context(), name, "alice", g, 0).err), name)
			require.NoError(l.t, l.search(l.t.Context(), name, "bob", g, 0).err, name)
			require.EqualValues(l.t, 1, l.throttledCount(name, g))
			cancel()
			require.ErrorIs(l.t, (<-done).err, context.Canceled)
		}
		l.requireNoPermit()
	})
}

// Invariant 1: the answer waits for every live member, and no longer than the
// publish timeout; then it is a success that was not acknowledged.
func TestAPutWaitsForEveryLiveMember(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		slow := l.follower()
		l.holdStep(slow, probe.ApplierPublished, probe.Filter{})
		began := time.Now()
		r := l.mustPropose(l.leader(), newGroup("held0000000000000000a", "held", cluster.ByGroup, 1))
		require.False(l.t, r.Acknowledged)
		require.Equal(l.t, 30*time.Second, time.Since(began).Truncate(time.Second))
		require.NotNil(l.t, l.nodes[slow].State().Group(r.Group.ID), "it is published there, its listeners have not heard of it")
		l.nodes[slow].Holds().Release(probe.ApplierPublished)

		began = time.Now()
		r = l.mustPropose(l.leader(), newGroup("after000000000000000a", "after", cluster.ByGroup, 1))
		require.True(l.t, r.Acknowledged)
		require.Less(l.t, time.Since(began), time.Second)
	})
}

// Invariant 1: a member that dies ends the wait for it.
func TestAPutDoesNotWaitForTheDead(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		victim := l.follower()
		l.holdStep(victim, probe.ApplierPublished, probe.Filter{})
		done := make(chan bool, 1)
		leader := l.leader()
		go func() {
			r, err := l.propose(leader, newGroup("wait0000000000000000a", "wait", cluster.ByGroup, 1))
			done <- err == nil && r.Acknowledged
		}()
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
		require.Empty(l.t, done, "the answer waits for %s", victim)
		l.crash(victim)
		began := time.Now()
		require.True(l.t, <-done)
		require.Less(l.t, time.Since(began), 10*time.Second)
	})
}

// A node that is not given all it needs says so at once, closes what it was
// handed to listen on, and tells of nothing but the cause.
func TestANodeThatDoesNotStartClosesItsListeners(t *testing.T) {
	for name, fault := range map[string]struct {
		change func(*node.Config)
		want   string
	}{
		"a switch": {func(c *node.Config) { c.Switches.Acquire = "first" }, `start node m2: switch acquire cannot be "first": want one of exact, rollback`},
		"a name":   {func(c *node.Config) { c.Name = "a/b" }, `start node a/b: gossip: name "a/b" contains`},
		"a user":   {func(c *node.Config) { c.REST.Users = map[string]rest.User{"alice": {}} }, `user "alice" has no bcrypt hash`},
		"a timing": {func(c *node.Config) { c.Timings.Heartbeat = 1 }, "start node m2: "},
	} {
		t.Run(name, func(t *testing.T) {
			var given node.Config
			inLab(t, "m1", nil, func(l *lab) {
				l.tune = func(c *node.Config) { fault.change(c); given = *c }
				_, err := node.Start(l.config("m2"))
				require.ErrorContains(l.t, err, fault.want)
				require.NotContains(l.t, err.Error(), net.ErrClosed.Error())
				for _, listener := range []net.Listener{given.HTTP.Listener, given.Raft.Listener, given.Gossip.Network.Listener} {
					_, err := listener.Accept()
					require.ErrorIs(l.t, err, net.ErrClosed)
				}
				_, _, err = given.Gossip.Network.Packets.ReadFrom(make([]byte, 1))
				require.ErrorIs(l.t, err, net.ErrClosed)
			})
		})
	}
}

// A node that is told to join where nobody is says so once, and tries on.
func TestANodeThatFindsNoMemberSaysSo(t *testing.T) {
	warnings := &recorder{}
	inLab(t, "m1", func(c *node.Config) {
		c.Seeds, c.Log = []string{"192.0.2.1:9400", "192.0.2.1:9400"}, slog.New(warnings)
	}, func(l *lab) {
		time.Sleep(time.Minute)
		require.Len(l.t, warnings.matching("no response from the join addresses yet; retrying addresses=[192.0.2.1:9400]"), 1)
	})
}

// Invariant 1: a leader that is lost half way gives "outcome unknown", at once.
func TestALeaderLostHalfWayLeavesTheOutcomeUnknown(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		leader, forwarder := l.leader(), l.follower()
		l.holdStep(leader, probe.ClusterProposed, probe.Filter{})
		errs := make(chan error, 1)
		go func() {
			_, err := l.propose(forwarder, newGroup("lost0000000000000000a", "lost", cluster.ByGroup, 1))
			errs <- err
		}()
		require.True(l.t, l.nodes[leader].Holds().Await(nil, probe.ClusterProposed, 1))
		began := time.Now()
		l.crash(leader)
		err := <-errs
		require.Equal(l.t, cluster.OutcomeUnknown, cluster.KindOf(err))
		require.ErrorContains(l.t, err, "outcome unknown")
		require.Less(l.t, time.Since(began), 5*time.Second)
		require.Nil(l.t, l.nodes[forwarder].State().GroupNamed("lost"), "it is never sent again")

		r := l.mustPropose(forwarder, newGroup("next0000000000000000a", "next", cluster.ByGroup, 1))
		require.NotNil(l.t, r.Group)
	})
}

// A leader that did not take a command has surely not carried it out.
func TestABusyLeaderRefuses(t *testing.T) {
	const most = 4
	inLab(t, "m1 m2 m3", func(c *node.Config) { c.Gossip.Bounds = gossip.Bounds{Handled: most} }, func(l *lab) {
		leader, follower := l.leader(), l.follower()
		l.holdStep(leader, probe.ClusterProposed, probe.Filter{})
		errs := make(chan error, most)
		for i := range most {
			go func() {
				_, err := l.propose(follower, newGroup(node.NewID(uint64(i)), string(rune('a'+i)), cluster.ByGroup, 1))
				errs <- err
			}()
		}
		require.True(l.t, l.nodes[leader].Holds().Await(nil, probe.ClusterProposed, most))
		_, err := l.propose(follower, newGroup(node.NewID(most), "refused", cluster.ByGroup, 1))
		require.Equal(l.t, cluster.TooMany, cluster.KindOf(err), "%v", err)
		require.ErrorContains(l.t, err, "leader ["+leader+"] ")
		l.nodes[leader].Holds().Release(probe.ClusterProposed)
		for range most {
			require.NoError(l.t, <-errs)
		}
		require.Nil(l.t, l.nodes[leader].State().GroupNamed("refused"))
	})
}

// Invariant 1: without a leader a write is refused after the manager timeout,
// and searches go on by the state that is there.
func TestWithoutALeaderWritesAreRefusedAndSearchesGoOn(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		l.index(3)
		g := l.group("m1", "analytics", cluster.ByGroup, 1)
		l.crash("m2")
		l.crash("m3")
		began := time.Now()
		_, err := l.propose("m1", newGroup("none0000000000000000a", "none", cluster.ByGroup, 1))
		require.Contains(l.t, []cluster.Kind{cluster.NotDiscovered, cluster.OutcomeUnknown}, cluster.KindOf(err), "%v", err)
		require.LessOrEqual(l.t, time.Since(began), 31*time.Second)
		cancel, done := l.hold("m1", "alice", g)
		require.True(l.t, throttled(l.search(l.t.Context(), "m1", "bob", g, 0).err))
		cancel()
		<-done
		l.requireNoPermit()
	})
}

// Invariant 2: reads come from the leader and show every acknowledged write.
func TestReadsShowEveryAcknowledgedWrite(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		for i, name := range []string{"m1", "m2", "m3"} {
			g := l.group(name, "group-"+name, cluster.ByGroup, 1)
			for _, reader := range l.names {
				groups, err := l.nodes[reader].Groups(l.t.Context())
				require.NoError(l.t, err)
				require.Len(l.t, groups, i+1)
			}
			require.NotEmpty(l.t, g)
		}
	})
}

// Invariant 3: a node that has not caught up refuses searches.
func TestANodeThatHasNotCaughtUpRefusesSearches(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		l.index(3)
		g := l.group("m1", "analytics", cluster.ByGroup, 1)
		victim := l.follower()
		l.crash(victim)
		l.start(victim)
		require.Equal(l.t, cluster.ClusterBlock, cluster.KindOf(l.search(l.t.Context(), victim, "alice", g, 0).err))
		l.awaitReady(victim)
		require.NoError(l.t, l.search(l.t.Context(), victim, "alice", g, 0).err)
		require.NotNil(l.t, l.nodes[victim].State().Group(g))
	})
}

// A voter that lost its disk is taken out, catches up without a vote, and
// votes again.
func TestAVoterWithoutItsDiskCatchesUpBeforeItVotes(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		l.group("m1", "analytics", cluster.ByGroup, 1)
		victim := l.follower()
		l.crash(victim)
		l.stores[victim].Lose()
		l.ids[victim] = "fresh-disk-0000000000a"
		l.start(victim)
		l.awaitReady(victim)
		require.NotNil(l.t, l.nodes[victim].State().GroupNamed("analytics"))
		require.Equal(l.t, l.ids[victim], l.nodes[victim].State().Node(victim).ID)

		// Its vote counts again: with one of the others gone there is still a
		// majority.
		other := l.follower()
		if other == victim {
			other = l.leader()
		}
		time.Sleep(5 * time.Second)
		l.crash(other)
		l.group(victim, "later", cluster.ByGroup, 1)
	})
}

// A rule is known to a node one refresh after it was made, counted from when
// the node became ready; ids of nodes and of what they make never meet.
func TestRulesAreKnownAfterOneRefresh(t *testing.T) {
	inLab(t, "m1", func(c *node.Config) {
		second := "1000"
		c.Settings.Persistent[cluster.SettingRuleRefresh] = &second
	}, func(l *lab) {
		l.index(1)
		g := l.group("m1", "analytics", cluster.ByGroup, 1)
		require.NotEqual(l.t, l.ids["m1"], g)
		l.mustPropose("m1", &cluster.CreateRule{Rule: cluster.Rule{ID: "r", Description: "d", WorkloadGroup: g, Usernames: []string{"alice"}}})
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(l.t, l.nodes["m1"].State().Version(), l.nodes["m1"].Coordinator().RulesVersion())
		r, err := l.nodes["m1"].Search(wlm.WithPrincipal(l.t.Context(), wlm.Principal{User: "alice"}), coordinator.Request{Index: "logs", Query: []byte("{}")})
		require.NoError(l.t, err)
		require.Equal(l.t, g, r.Group)
	})
}
