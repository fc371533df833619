package node_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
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
