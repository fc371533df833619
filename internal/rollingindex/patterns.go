package rollingindex

import (
	"slices"
	"strings"
)

// PatternAvoiding is like [Pattern], but narrows the pattern until it matches none of others, which must be sorted.
// For logs-2026.03.17 beside logs-app-1, it returns logs-2*. As in a rule, a pattern is compared with the text of a
// name. So no pattern can match logs-* and avoid logs-app-1, and the result is then the narrowest that matches.
func PatternAvoiding(index string, others []string) string {
	wide, isPattern := strings.CutSuffix(Pattern(index), "*")
	if !isPattern {
		return wide
	}
	stem, _, hasWildcard := strings.Cut(index, "*")
	for n := len(wide); n <= len(stem); n++ {
		next, _ := slices.BinarySearch(others, stem[:n])
		if next == len(others) || !strings.HasPrefix(others[next], stem[:n]) {
			return stem[:n] + "*"
		}
	}
	if hasWildcard {
		return stem + "*"
	}
	return index
}

// WithoutCovered returns the sorted patterns without those that another one covers, as logs-* covers logs-2*.
// OpenSearch adds up the scores of a group's patterns, so a covered one could help to outscore a narrower rule.
func WithoutCovered(patterns []string) []string {
	patterns = slices.Compact(slices.Sorted(slices.Values(patterns)))
	wildcards := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return !strings.HasSuffix(p, "*") })
	return slices.DeleteFunc(patterns, func(p string) bool {
		return slices.ContainsFunc(wildcards, func(wide string) bool {
			return wide != p && strings.HasPrefix(p, strings.TrimSuffix(wide, "*"))
		})
	})
}
