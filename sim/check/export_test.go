package check

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// Reads returns the kinds of events that a Set passes to a check.
func Reads(c Check) []probe.Step { return c.(builtinCheck).reads() }

// FaultKinds returns the kinds of faults that the checks know.
func FaultKinds() []history.FaultKind { return slices.Collect(maps.Keys(faultKinds)) }

// NewBucketsDistinct returns the check with another maximum than maxPrincipals.
func NewBucketsDistinct(most int) Check {
	c := newBucketsDistinct()
	c.maxPairs = most
	c.setUp(scenario.BucketsDistinct, nil)
	return c
}

// Forget makes the checks of a set lack a field or an attribute of a group, as they lack a new one.
func (s *Set) Forget(word string) {
	v := &s.model.vocabulary
	v.fields = slices.DeleteFunc(slices.Clone(v.fields), func(path string) bool { return path == word })
	v.attributes = slices.DeleteFunc(slices.Clone(v.attributes), func(a cluster.Attribute) bool { return string(a) == word })
}

// All returns new checks for the named invariants, or for all invariants if no name is given, in
// the order of [scenario.Invariants]. It panics if a name is unknown.
func All(s wlm.Switches, names ...scenario.Invariant) []Check {
	return checksOf(newModel(s), names)
}
