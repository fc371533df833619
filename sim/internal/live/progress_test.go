package live

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// slowMember becomes ready after a time, and takes nine seconds for each write.
type slowMember struct {
	Member
	readyAfter time.Duration
	writeErr   error
}

func (m *slowMember) Ready(context.Context) (string, error) {
	time.Sleep(m.readyAfter)
	return "m1", nil
}

func (m *slowMember) Propose(context.Context, cluster.Command) error {
	time.Sleep(9 * time.Second)
	return m.writeErr
}

func TestSlowStartIsNoStallButLostLeadersAre(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		barrier := control.NewBarrier()
		defer barrier.Close()
		var stalled atomic.Bool
		barrier.OpenOnStall(func() { stalled.Store(true) })
		barrier.Progress() // as the start of the last node does
		first := &slowMember{readyAfter: 9 * time.Second}
		c := &Cluster{barrier: barrier, Members: []Member{first, &slowMember{readyAfter: 18 * time.Second}}}

		require.NoError(t, c.awaitReady(t.Context()))
		for range 3 {
			require.NoError(t, c.CreateIndex(t.Context(), cluster.CreateIndex{Name: "logs"}))
		}
		require.False(t, stalled.Load())

		first.writeErr = cluster.Errorf(cluster.OutcomeUnknown, "the leader was lost")
		require.Error(t, c.CreateIndex(t.Context(), cluster.CreateIndex{Name: "logs"}))
		require.True(t, stalled.Load())
	})
}
