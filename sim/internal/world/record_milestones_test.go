package world

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

func TestMilestonesDoNotGrowWithALoad(t *testing.T) {
	r := &recorder{milestones: newMilestones(true)}
	r.expectMilestones("mine")
	for _, search := range []string{"web-1", "mine", "web-2"} {
		r.milestones.observe(&history.Event{Kind: string(probe.FannedOut), Search: search})
		r.milestones.observe(&history.Event{Kind: history.RequestAnswered, Search: search})
	}
	require.Equal(t, map[milestone]bool{{"mine", probe.Queued}: false, {"mine", probe.FannedOut}: true}, r.milestones.reached)
}
