package scenario

import (
	"fmt"
	"slices"
	"strings"
)

// This file reads the lists of values that --set takes in wlmsim run and wlmsim size, as in
// groups.g.node_limit=2,4,none.
//
// [SplitValues] separates the values of one assignment, and [CombineValues] pairs those of several. Neither
// knows what a value means.

// SplitValues returns the values of a list, of which there is at least one. Commas separate them, except
// inside brackets and quotes.
func SplitValues(list string) (all []string) {
	depth, from, quote := 0, 0, rune(0)
	for i, c := range list {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		case c == ',' && depth == 0:
			all = append(all, strings.TrimSpace(list[from:i]))
			from = i + 1
		}
	}
	return append(all, strings.TrimSpace(list[from:]))
}

// maxCombinations is the largest number of combinations of --set values that one command may compare.
const maxCombinations = 1000

// CombineValues returns each way to take one item from every list. The last list varies fastest. It
// fails if there are too many.
func CombineValues(lists [][]string) (all [][]string, err error) {
	count := 1
	for _, list := range lists {
		count *= len(list)
		if count > maxCombinations {
			return nil, fmt.Errorf("--set: more than %d combinations of values", maxCombinations)
		}
	}
	for n := range count {
		one := make([]string, len(lists))
		for i, list := range slices.Backward(lists) {
			one[i] = list[n%len(list)]
			n /= len(list)
		}
		all = append(all, one)
	}
	return all, nil
}
