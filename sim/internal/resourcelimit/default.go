package resourcelimit

import "strings"

// DefaultText names [Default] in messages.
const DefaultText = "the default resource_limits of {cpu: 0.01}"

// Default returns the limits of a group whose author gave none, since OpenSearch requires at least one resource
// limit. At most 99 groups can have this default, because the floating-point sum of a hundred such limits is just
// above 1.
func Default() map[string]float64 { return map[string]float64{"cpu": 0.01} }

// DefaultAdvice is appended to the error if a new group gets the [Default] limits, but the other groups leave too
// little CPU for them.
const DefaultAdvice = "A new group gets " + DefaultText + ": lower another group's cpu limit"

// IsLackOfCPU reports whether a response's reason says that a group's CPU limit does not fit. Nothing else in
// OpenSearch's response distinguishes that error from others.
func IsLackOfCPU(reason string) bool {
	return strings.HasPrefix(reason, "Total resource allocation for cpu ")
}
