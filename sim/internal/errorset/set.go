package errorset

import "github.com/wlmsim/wlmsim/sim/scenario"

// comparedBytes is how much of an error's quoted source line is compared. The text is needed only to tell apart
// errors in --set arguments, which all count as line 1. Comparing whole lines would take quadratic time in a file
// that is one long line.
const comparedBytes = 1000

// Set holds the validation errors and warnings that have been seen.
type Set map[scenario.Fault]bool

// Add adds faults to the set, and returns those that are new, in order.
func (s Set) Add(faults scenario.Faults) (added scenario.Faults) {
	for _, f := range faults {
		key := f
		key.Text = f.Text[:min(len(f.Text), comparedBytes)]
		if !s[key] {
			s[key] = true
			added = append(added, f)
		}
	}
	return added
}
