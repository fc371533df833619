package responses

import (
	"slices"
	"strings"
)

// Known are the differences that testdata/known.txt lists with a reason. Each entry is either a request, whose
// whole response may differ, or the path of a field that may differ in every response.
type Known []string

// ReadKnown parses known differences in the format of testdata/known.txt: one per line, apart from
// empty lines and comments, which start with #.
func ReadKnown(text string) Known {
	var known Known
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			known = append(known, line)
		}
	}
	return known
}

// covers reports whether k, an entry of [Known], explains the difference d. k must be d's request, or name fields
// along the path at which the responses differ.
func covers(k string, d Difference) bool {
	return k == d.Request || strings.Contains("."+d.Where+".", "."+k+".")
}

// Check compares the differences that were found with the known ones. unknown has the differences that no entry
// explains. gone has the entries that no longer match any difference.
func (known Known) Check(found []Difference) (unknown []Difference, gone []string) {
	for _, d := range found {
		if !slices.ContainsFunc(known, func(k string) bool { return covers(k, d) }) {
			unknown = append(unknown, d)
		}
	}
	for _, k := range known {
		if !slices.ContainsFunc(found, func(d Difference) bool { return covers(k, d) }) {
			gone = append(gone, k)
		}
	}
	return unknown, gone
}
