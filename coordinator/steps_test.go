package coordinator_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestStepsOfASearchComeInOrderAndDescribeItsThrottling(t *testing.T) {
	var events []probe.Event
	o := options{wlm: profileConfig(t, wlm.Profile310), hook: func(e probe.Event) {
		if strings.HasPrefix(string(e.Step), "coordinator.") && e.Search == "page" {
			events = append(events, e)
		}
	}}
	inBubble(t, o, func(t *testing.T, w *tracedWorld) {
		w.apply(&cluster.CreateGroup{Group: cluster.Group{
			ID: "id-g", Name: "g", ResiliencyMode: cluster.Monitor, ResourceLimits: map[string]float64{"cpu": 0.1},
			Throttling: &cluster.Throttling{Attribute: cluster.ByUsername, NodeLimit: new(int64(3)), SharedLimit: new(int64(2))},
		}})
		page := coordinator.Request{ID: "page", ScrollID: w.openScroll(), GroupHeader: "id-g"}

		requireCompleted(t, w.search(asUser(t.Context(), "alice"), page))

		var steps []probe.Step
		for _, e := range events {
			steps = append(steps, e.Step)
			require.Equal(t, e.Step == probe.CoordinatorRead, e.Detail != "", e.Step)
		}
		want := []probe.Step{probe.CoordinatorRead, probe.FannedOut, probe.Merge, probe.Merged, probe.Released}
		require.Equal(t, want, steps)

		require.Equal(t, probe.Event{
			Step: probe.CoordinatorRead, Node: "n1", Group: "id-g", Search: "page", Version: w.State().Version(), Limit: 3,
			Detail: "username shared=2 monitor page",
			Values: probe.Values{By: "username", SharedLimit: 2, Monitor: true, Page: true},
		}, events[0])
		require.NotZero(t, events[1].Bucket)
	})
}

func TestThrottledPrintsAsItParses(t *testing.T) {
	rows := []struct {
		text string
		want coordinator.Throttled
	}{
		{"", coordinator.Throttled{}},
		{"group", coordinator.Throttled{By: cluster.ByGroup}},
		{"group shared=1", coordinator.Throttled{By: cluster.ByGroup, Shared: 1}},
		{"username monitor", coordinator.Throttled{By: cluster.ByUsername, Monitor: true}},
		{"username page", coordinator.Throttled{By: cluster.ByUsername, Page: true}},
		{"role shared=9 monitor page", coordinator.Throttled{By: cluster.ByRole, Shared: 9, Monitor: true, Page: true}},
	}

	for _, row := range rows {
		t.Run(row.text, func(t *testing.T) {
			require.Equal(t, row.text, row.want.String())
			require.Equal(t, row.want, coordinator.ThrottledBy(row.text))
		})
	}
}
