package result

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/wlm"
)

// This file converts a group's throttling to the form in which results and status reports describe it.
//
//	fmt.Println(LimitOf(g.Name, g.Throttling)) // analytics: 10 per node, by username

// LimitOf returns the limits that a group states, whether or not they apply. t is nil if the group has no throttling.
// A value that is absent or negative becomes 0.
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

// LimitInForce returns the limit that applies to a group on a node; see [wlm.Switches.LimitOf]. It has the group's
// ID in place of the name. LimitInForce returns false if no limit applies.
func LimitInForce(switches *wlm.Switches, g *cluster.Group, on wlm.Conditions) (GroupLimit, bool) {
	applied, err := switches.LimitOf(g, on)
	if err != nil {
		return GroupLimit{}, false
	}
	limit := GroupLimit{Group: g.ID, By: applied.By, Monitored: applied.Monitored, Queue: applied.Queue}
	throttlekey.Copy(
		throttlekey.Fields(&limit.NodeLimit, &limit.SharedLimit),
		throttlekey.Fields(applied.NodeLimit, applied.SharedLimit),
		throttlekey.Same)
	return limit, true
}

// LimitsInForce returns the [LimitInForce] of each group that has one, on a node that has applied a cluster state.
func LimitsInForce(switches *wlm.Switches, s *cluster.State) (limits []GroupLimit) {
	on := wlm.ConditionsIn(s)
	for _, g := range s.Groups() {
		if limit, applies := LimitInForce(switches, g, on); applies {
			limits = append(limits, limit)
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
