package scenario

// This file removes repeats from the errors and warnings of a scenario that is read several
// times, as under several profiles or --set values. Start at [ErrorSet], which is not safe for concurrent use.

// comparedBytes is how much of an error's quoted source line is compared. The text is needed only to tell apart
// errors in --set arguments, which all count as line 1. Comparing whole lines would take quadratic time in a file
// that is one long line.
const comparedBytes = 1000

// ErrorSet holds the validation errors and warnings that have been seen.
type ErrorSet map[ValidationError]bool

// Add adds errors to the set, and returns those that are new, in order.
func (s ErrorSet) Add(errs ValidationErrors) (added ValidationErrors) {
	for _, f := range errs {
		key := f
		key.Text = f.Text[:min(len(f.Text), comparedBytes)]
		if !s[key] {
			s[key] = true
			added = append(added, f)
		}
	}
	return added
}
