package wlm_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestLimitOfSaysWhichLimitAppliesOrWhyNoneDoes(t *testing.T) {
	limited := func(node, shared int64) *cluster.Group {
		g := unlimitedGroup("g")
		g.Throttling = &cluster.Throttling{By: cluster.ByRole, NodeLimit: &node, SharedLimit: &shared}
		return &g
	}
	monitored := new(withMode(cluster.Monitor, *limited(1, 2)))
	noOwner := wlm.Conditions{HasOwners: func() bool { return false }}
	switches := profileSwitches(t, wlm.Profile310)

	for _, row := range []struct {
		name  string
		group *cluster.Group
		on    wlm.Conditions
		want  wlm.Limit
		err   error
	}{
		{"both limits", limited(1, 2), wlm.Conditions{}, wlm.Limit{NodeLimit: 1, SharedLimit: 2, By: cluster.ByRole}, nil},
		{"monitor mode", monitored, wlm.Conditions{}, wlm.Limit{NodeLimit: 1, SharedLimit: 2, By: cluster.ByRole, Monitored: true}, nil},
		{"a node limit without an owner", limited(1, 2), noOwner, wlm.Limit{NodeLimit: 1, By: cluster.ByRole}, nil},
		{"only a shared limit without an owner", limited(0, 2), noOwner, wlm.Limit{}, wlm.ErrNoOwner},
		{"off", limited(1, 2), wlm.Conditions{Off: true}, wlm.Limit{}, wlm.ErrOff},
		{"no throttling", new(unlimitedGroup("g")), wlm.Conditions{}, wlm.Limit{}, wlm.ErrNoLimit},
		{"the default group", new(group(cluster.DefaultGroupID, cluster.ByRole, 1)), wlm.Conditions{}, wlm.Limit{}, wlm.ErrNoLimit},
		{"an unknown group", nil, wlm.Conditions{}, wlm.Limit{}, wlm.ErrNoLimit},
	} {
		t.Run(row.name, func(t *testing.T) {
			limit, err := switches.LimitOf(row.group, row.on)
			require.Equal(t, row.want, limit)
			require.Equal(t, row.err, err)
		})
	}

	reviewed := profileSwitches(t, wlm.ProfileReviewed) // This profile has no shared limits.
	_, err := reviewed.LimitOf(limited(1, 2), wlm.Conditions{})
	require.ErrorAs(t, err, new(wlm.InvalidGroupError))
	require.ErrorContains(t, err, "Unknown throttle setting")
}
