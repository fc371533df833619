package grouplimit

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

func positive(value *int64) int {
	if value == nil {
		return 0
	}
	return int(max(0, *value))
}
