package limitsummary

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Of returns the limits of a group. t is nil if the group has no throttling. A value that is absent
// or negative becomes 0.
func Of(group string, t *cluster.Throttling) result.GroupLimit {
	if t == nil {
		return result.GroupLimit{Group: group, By: cluster.ByGroup}
	}
	limit := result.GroupLimit{Group: group, By: t.Dimension()}
	throttlekey.Copy(
		throttlekey.Fields(&limit.NodeLimit, &limit.SharedLimit),
		throttlekey.Fields(t.NodeLimit, t.SharedLimit),
		positive)
	return limit
}

// InForce returns the limits in a cluster state. Each has its group's ID in place of the name. It returns none
// unless workload management is enabled.
func InForce(s *cluster.State) (limits []result.GroupLimit) {
	for _, g := range s.Groups() {
		if node, shared := g.Throttling.Limits(); node+shared > 0 && s.Mode() == cluster.Enabled {
			limits = append(limits, Of(g.ID, g.Throttling))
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
