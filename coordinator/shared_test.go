package coordinator_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// silentOwners is an owner whose responses always come too late.
type silentOwners struct{}

func (silentOwners) Acquire(ctx context.Context, _ string, _ wlm.SharedRequest) (wlm.SharedAnswer, error) {
	select {
	case <-ctx.Done():
	case <-time.After(20 * time.Millisecond):
	}
	return wlm.SharedAnswer{}, context.DeadlineExceeded
}

func (silentOwners) Release(string, wlm.SharedRequest) {}

func TestCancelledSearchStillWaitsForTheOwner(t *testing.T) {
	switches, err := wlm.Profile(wlm.Profile310)
	require.NoError(t, err)
	w := newWorld(t, options{wlm: wlm.Config{Switches: switches, Node: "n1", Owners: silentOwners{}}})
	limit := int64(1)
	w.apply(&cluster.CreateGroup{Group: cluster.Group{
		ID: "g", Name: "g", ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1}, Throttling: &cluster.Throttling{SharedLimit: &limit},
	}})
	_, err = w.c.Search(t.Context(), coordinator.Request{Index: "logs", GroupHeader: "g", CancelAfter: time.Millisecond})
	require.ErrorContains(t, err, "cluster-wide throttle unavailable")
	require.Equal(t, []coordinator.GroupOutcomes{{Group: "g", Throttled: 1}}, w.c.Outcomes())
}
