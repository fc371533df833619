package result

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
)

// KnownBug is a known bug of OpenSearch, or of a profile, that a run or an exploration has reproduced.
type KnownBug struct {
	Why        string   // the [check.KnownBug.Why], which identifies the bug
	Sentence   string   // the bug in plain words, from [check.DescribeBug]
	Invariants []string // the names of the invariants that the bug has violated
	Schedules  []string // the example schedules of those invariants' checks; nil for a run
	Provoked   bool     // true if the bug is among [check.Result.FastDetectionBugs]
}

// KnownBugs returns each known bug that the result has reproduced, once, in the order of the checks. A failure
// that only the scenario expects, with "fails" or "breaks", is not a known bug.
func (r *Result) KnownBugs() (bugs []KnownBug) {
	for i := range r.Checks {
		c := &r.Checks[i]
		if c.Verdict != check.ExpectedFailure {
			continue
		}
		for _, why := range c.KnownBugs.Items() {
			at := slices.IndexFunc(bugs, func(b KnownBug) bool { return b.Why == why })
			if at < 0 {
				at = len(bugs)
				bugs = append(bugs, KnownBug{Why: why})
			}
			bugs[at].add(c)
		}
	}
	return bugs
}

// add records a check that the bug has violated.
func (b *KnownBug) add(c *Check) {
	if !slices.Contains(b.Invariants, c.Name) {
		b.Invariants = append(b.Invariants, c.Name)
	}
	if c.Schedule != "" && !slices.Contains(b.Schedules, c.Schedule) {
		b.Schedules = append(b.Schedules, c.Schedule)
	}
	b.Provoked = b.Provoked || slices.Contains(c.FastDetectionBugs.Items(), b.Why)
	b.Sentence = check.DescribeBug(b.Why, b.Invariants...)
}
