package result

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
)

// This file converts a group's throttling to the form in which results and status reports describe it.
//
//	fmt.Println(LimitOf(g.Name, g.Throttling)) // analytics: 10 per node, by username

// LimitOf returns the limits of a group. t is nil if the group has no throttling. A value that is absent
// or negative becomes 0.
func LimitOf(group string, t *cluster.Throttling) GroupLimit {
	if t == nil {
		return GroupLimit{Group: group, By: cluster.ByGroup}
	}
	limit := GroupLimit{Group: group, By: t.Dimension()}
	throttlekey.Copy(
		throttlekey.Fields(&limit.NodeLimit, &limit.SharedLimit),
		throttlekey.Fields(t.NodeLimit, t.SharedLimit),
		positive)
	return limit
}

// LimitsInForce returns the limits in a cluster state. Each has its group's ID in place of the name. It returns none
// unless workload management is enabled.
func LimitsInForce(s *cluster.State) (limits []GroupLimit) {
	for _, g := range s.Groups() {
		if node, shared := g.Throttling.Limits(); node+shared > 0 && s.Mode() == cluster.Enabled {
			limits = append(limits, LimitOf(g.ID, g.Throttling))
		}
	}
	return limits
}

func positive(value *int64) int {
	if value == nil {
		return 0
	}
	return int(max(0, *value))
}
