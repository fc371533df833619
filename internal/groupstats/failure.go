package groupstats

// Unreadable reports whether a node's counters are unknown because the stats response has a failure for that node.
// errorType and reason describe the failure, and are both "" if there is none. A node that has no counters for the
// group responds with a resource_not_found_exception. That node has counted nothing, so its counters are known to
// be 0, and the result is false.
func Unreadable(errorType, reason string) bool {
	return (errorType != "" || reason != "") && errorType != "resource_not_found_exception"
}
