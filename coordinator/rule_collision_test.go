package coordinator_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// In Java, the hash of a single letter is its code. So "a" and "q" share one of 16 slots.
func TestCollisionNeedsACandidateAndABystanderInOneSlot(t *testing.T) {
	switches, err := wlm.SwitchesOf("3.10")
	require.NoError(t, err)
	for _, row := range []struct {
		name, wide, narrow, bystander, user string
		want                                bool
	}{
		{"three slots", "a", "c", "b", "ann", false},
		{"two candidates", "a", "q", "b", "ann", false},
		{"a candidate and a bystander", "a", "b", "q", "ann", true},
		{"no security plugin", "a", "b", "q", "", false},
	} {
		set := coordinator.RuleSet{}.Refreshed([]*cluster.Rule{
			{ID: "1", WorkloadGroup: row.wide, IndexPatterns: []string{"*"}},
			{ID: "2", WorkloadGroup: row.narrow, IndexPatterns: []string{"logs"}},
			{ID: "3", WorkloadGroup: row.bystander, IndexPatterns: []string{"shop"}},
		}, &switches)
		assert.Equal(t, row.want, set.HasCollision(wlm.Principal{User: row.user}, "logs"), row.name)
	}
}
