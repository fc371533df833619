package node_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
)

func TestLeaveWithADeadlineOutlastsALostLeader(t *testing.T) {
	inLab(t, "m1 m2 m3 d1", nil, func(l *lab) {
		leader, leaver := l.leader(), l.nodes["d1"]
		l.holdStep(leader, probe.ClusterProposed, probe.Filter{})
		ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
		defer cancel()
		left := make(chan error, 1)
		go func() { left <- leaver.Leave(ctx) }()
		require.True(l.t, l.nodes[leader].Holds().Await(nil, probe.ClusterProposed, 1))
		l.crash(leader)
		require.NoError(l.t, <-left)
		l.stop("d1")
		next := l.nodes[l.leader()]
		l.await("the next leader has removed d1", func() bool { return next.State().Node("d1") == nil })
	})
}

// A node that leaves is out of raft and out of the state, and writes go on.
func TestANodeThatLeavesIsForgotten(t *testing.T) {
	inLab(t, "m1 m2 m3 m4", nil, func(l *lab) {
		leaver := l.follower()
		require.NoError(l.t, l.nodes[leaver].Leave(l.t.Context()))
		l.stop(leaver)
		leader := l.leader()
		require.Nil(l.t, l.nodes[leader].State().Node(leaver))
		l.group(leader, "after", cluster.ByGroup, 1)
	})
}

// A node leaves once, and a Leave ends with its context and with Close, whatever
// it waits for.
func TestALeaveEnds(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		leaver := l.follower()
		require.NoError(l.t, l.nodes[leaver].Leave(l.t.Context()))
		for range 2 { // at once, and when gossip has forgotten the node
			require.ErrorIs(l.t, l.nodes[leaver].Leave(l.t.Context()), gossip.ErrClosed)
			time.Sleep(2 * time.Minute)
		}
		l.stop(leaver)

		refused := make(chan error, 1)
		second := l.config("x1")
		second.Name, second.OnStop = l.leader(), func(err error) { refused <- err }
		n, err := node.Start(second)
		require.NoError(l.t, err)
		defer n.Close()
		require.ErrorIs(l.t, <-refused, gossip.ErrNameTaken)
		time.Sleep(2 * time.Minute)
		require.ErrorIs(l.t, n.Leave(l.t.Context()), gossip.ErrNameTaken)
		require.NoError(l.t, n.Close())

		stays := l.follower()
		l.crash(l.leader())
		left := make(chan error, 1)
		ctx, cancel := context.WithCancel(l.t.Context())
		cancel()
		began := time.Now()
		go func() { left <- l.nodes[stays].Leave(ctx) }()
		require.ErrorIs(l.t, <-left, context.Canceled)
		require.Less(l.t, time.Since(began), time.Second)
		require.ErrorIs(l.t, l.nodes[stays].Leave(l.t.Context()), gossip.ErrClosed)
	})
	inLab(t, "m1 m2", nil, func(l *lab) {
		stays := l.follower()
		l.crash(l.leader())
		left := make(chan error, 1)
		n := l.nodes[stays]
		go func() { left <- n.Leave(context.Background()) }()
		time.Sleep(3 * time.Second) // it says so again meanwhile
		require.Empty(l.t, left)
		l.stop(stays)
		require.Error(l.t, <-left)
	})
}

// A leader that leaves ends with the others electing one of them, whatever the
// order in which messages come.
func TestTheOthersElectWhenTheLeaderLeaves(t *testing.T) {
	for seed := range testenv.Iterations[uint64](4, 200) {
		network := netsim.Config{Seed: seed, Link: netsim.Faults{Latency: &netsim.Range{Min: time.Millisecond, Max: time.Duration(5+10*(seed%4)) * time.Millisecond}}}
		inLabOn(t, network, "m1 m2 m3", nil, func(l *lab) {
			gone := l.leader()
			require.NoError(l.t, l.nodes[gone].Leave(l.t.Context()), "seed %d", seed)
			began := time.Now()
			l.stop(gone)
			next := l.leader()
			require.NotEqual(l.t, gone, next)
			require.Less(l.t, time.Since(began), 15*time.Second, "seed %d", seed)
			l.group(next, "after", cluster.ByGroup, 1)
		})
	}
}
