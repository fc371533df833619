package coordinator_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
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
	switches, err := wlm.SwitchesOf(wlm.Profile310)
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

// sharedGroup creates group g, whose users each have a shared limit of 2.
func (w *world) sharedGroup(mode cluster.ResiliencyMode) {
	w.apply(&cluster.CreateGroup{Group: cluster.Group{
		ID: "id-g", Name: "g", ResiliencyMode: mode, ResourceLimits: map[string]float64{"cpu": 0.1},
		Throttling: &cluster.Throttling{Attribute: cluster.ByUsername, SharedLimit: new(int64(2))},
	}})
}

// grantingOwners is an owner that grants every permit.
type grantingOwners struct{ silentOwners }

func (grantingOwners) Acquire(context.Context, string, wlm.SharedRequest) (wlm.SharedAnswer, error) {
	return wlm.SharedAnswer{Granted: true}, nil
}

func TestSearchResumesOnThePoolAfterARemoteOwnerHasResponded(t *testing.T) {
	rows := []struct {
		mode         cluster.ResiliencyMode
		wantRequests bool
	}{
		{cluster.Enforced, false},
		{cluster.Monitor, true},
	}

	for _, row := range rows {
		t.Run(string(row.mode), func(t *testing.T) {
			full := fullPool{datanode.New(datanode.Config{}), cluster.Errorf(cluster.TooMany, "rejected execution")}
			o := options{wlm: profileConfig(t, wlm.Profile310), config: coordinator.Config{Pool: full}}
			o.wlm.Node, o.wlm.Owners = "n1", grantingOwners{}
			inBubble(t, o, func(t *testing.T, w *tracedWorld) {
				w.sharedGroup(row.mode)

				require.ErrorContains(t, w.search(asUser(t.Context(), "alice"), searchIn("one", "g")).err, "rejected execution")
				require.Equal(t, row.wantRequests, w.asked.Load() > 0)
				require.Equal(t, row.wantRequests, w.stats("id-g").Completions > 0)
			})
		})
	}
}
