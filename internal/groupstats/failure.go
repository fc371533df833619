package groupstats

// Unreadable reports whether the node failure in a stats response, given by its type and reason, leaves
// the counters unknown. Both are "" without a failure. A node that has no counters for the group also
// responds with a failure, but it has counted nothing, so they are 0.
func Unreadable(errorType, reason string) bool {
	return (errorType != "" || reason != "") && errorType != "resource_not_found_exception"
}
