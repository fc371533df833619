package script

import (
	"reflect"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Target names the workload group or the rule that a step writes. At most one field is set.
type Target struct{ Group, Rule string }

// TargetOf returns the zero value for a step that writes neither a group nor a rule.
func TargetOf(a *scenario.Action) Target {
	switch {
	case a.PutGroup != nil:
		return Target{Group: a.PutGroup.Name}
	case a.DeleteGroup != nil:
		return Target{Group: a.DeleteGroup.Name}
	case a.PutRule != nil:
		return Target{Rule: a.PutRule.Name}
	case a.DeleteRule != nil:
		return Target{Rule: a.DeleteRule.Name}
	}
	return Target{}
}

// SameWrite reports whether two steps on the same group or rule make the same change, so that their order does not
// matter.
func SameWrite(a, b *scenario.Action) bool {
	switch {
	case a == b:
		return true
	case a.PutGroup != nil && b.PutGroup != nil:
		return reflect.DeepEqual(&a.PutGroup.Group, &b.PutGroup.Group)
	case a.PutRule != nil && b.PutRule != nil:
		return reflect.DeepEqual(&a.PutRule.Rule, &b.PutRule.Rule)
	}
	return a.Name() == b.Name()
}
