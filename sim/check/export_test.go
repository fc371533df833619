package check

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Reads returns the kinds of events that a Set passes to a check.
func Reads(c Check) []probe.Step { return c.(ownCheck).reads() }

// FaultKinds returns the kinds of faults that the checks know.
func FaultKinds() []history.FaultKind { return slices.Collect(maps.Keys(faultKinds)) }

// NewBucketsDistinct returns the check with another maximum than MaxPrincipals.
func NewBucketsDistinct(most int) Check {
	c := newBucketsDistinct()
	c.maxPairs = most
	c.setUp(scenario.BucketsDistinct, nil)
	return c
}
