package searchlog

import "strings"

// IsSystemIndex reports whether an index belongs to OpenSearch or a plugin, so that an import leaves it out.
func IsSystemIndex(name string) bool {
	name = strings.TrimPrefix(name, ".ds-")
	return strings.HasPrefix(name, ".") ||
		strings.HasPrefix(name, "top_queries-") ||
		strings.HasPrefix(name, "security-auditlog-")
}

// OnlySystemIndices reports whether every part of an index expression is a system index.
func OnlySystemIndices(expression string) bool {
	for part := range strings.SplitSeq(expression, ",") {
		if !IsSystemIndex(part) {
			return false
		}
	}
	return true
}
