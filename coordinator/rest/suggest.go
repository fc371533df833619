package rest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// unrecognized returns OpenSearch's error for unknown parameters or metrics, with
// suggestions of similar names.
func unrecognized(path, what string, unknown, known []string) error {
	slices.Sort(unknown)
	if len(unknown) > 1 {
		what += "s"
	}
	parts := make([]string, len(unknown))
	for i, name := range unknown {
		parts[i] = "[" + shorten(name) + "]"
		switch similar := similarNames(name, known); len(similar) {
		case 0:
		case 1:
			parts[i] += " -> did you mean [" + similar[0] + "]?"
		default:
			parts[i] += " -> did you mean any of [" + strings.Join(similar, ", ") + "]?"
		}
	}
	return cluster.Errorf(cluster.IllegalArgument, "request [%s] contains unrecognized %s: %s",
		shorten(path), what, strings.Join(parts, ", "))
}

// similarNames returns the known names whose edit distance from name is less than half the length of the
// longer of the two. The most similar comes first.
func similarNames(name string, known []string) []string {
	if len(name) > maxShown {
		return nil
	}
	scores := map[string]float64{}
	var similar []string
	for _, k := range known {
		score := 1 - float64(distance(name, k))/float64(max(len(name), len(k), 1))
		if _, seen := scores[k]; !seen && score > 0.5 {
			scores[k] = score
			similar = append(similar, k)
		}
	}
	slices.SortFunc(similar, func(a, b string) int {
		return cmp.Or(cmp.Compare(scores[b], scores[a]), cmp.Compare(a, b))
	})
	return similar
}

// distance returns the Levenshtein distance of a and b, in bytes.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(cost, row[j]+1, diagonal+1)
		}
	}
	return row[len(b)]
}
