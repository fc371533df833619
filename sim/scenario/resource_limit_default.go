package scenario

import "strings"

// This file has what validation, the engines and ctl share about the resource_limits of workload groups: wlmsim's
// [defaultResourceLimits], and the rule that the limits on one resource add up to at most 1.
//
// Like OpenSearch, a node checks that rule with a floating-point sum. It adds the groups in the order of their IDs,
// and the rounding depends on that order. So limits that add up to exactly 1 can be accepted with some IDs and
// rejected with others. Validation uses the names as IDs. [ReorderGroupIDs] gives a run's IDs the same order if
// necessary, so that a file that is valid can also start. [explainTotal] says why a group does not fit.

// DefaultResourceText names [defaultResourceLimits] in messages.
const DefaultResourceText = "the default resource_limits of {cpu: 0.01}"

// defaultResourceLimits returns the limits of a group whose author gave none, since OpenSearch requires at least one
// resource limit. At most 99 groups can have this default, because the floating-point sum of a hundred such limits is
// just above 1.
func defaultResourceLimits() map[string]float64 { return map[string]float64{"cpu": 0.01} }

// DefaultResourceAdvice is appended to the error if a new group gets the [defaultResourceLimits], but the other
// groups leave too little CPU for them.
const DefaultResourceAdvice = "A new group gets " + DefaultResourceText + ": lower another group's cpu limit"

// IsLackOfCPU reports whether a response's reason says that a group's CPU limit does not fit. Nothing else in
// OpenSearch's response distinguishes that error from others.
func IsLackOfCPU(reason string) bool {
	return strings.HasPrefix(reason, "Total resource allocation for cpu ")
}
