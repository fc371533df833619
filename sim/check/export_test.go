package check

import "github.com/wlmsim/wlmsim/sim/scenario"

// NewBucketsDistinct returns the check with another maximum than MaxPrincipals.
func NewBucketsDistinct(most int) Check {
	c := newBucketsDistinct()
	c.maxPairs = most
	c.setUp(scenario.BucketsDistinct, nil)
	return c
}
