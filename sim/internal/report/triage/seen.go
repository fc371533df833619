package triage

import (
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Seen remembers which problems (see [Entry]) the results so far have had, so that a caller can handle each problem
// only once.
type Seen map[seenEntry]bool

type seenEntry struct {
	variant
	identity
}

// Add returns the entries of a result that no earlier result of its variant had.
func (s Seen) Add(r *result.Result) (fresh []*Entry) {
	for _, e := range ofRun(r) {
		if key := (seenEntry{variantOf(r), e.identity()}); !s[key] {
			s[key] = true
			fresh = append(fresh, e)
		}
	}
	return fresh
}

// Earliest remembers, for each distinct failure (see [Entry]), the lowest seed that has had it so far. The results
// may arrive in any order.
type Earliest map[seenEntry]uint64

// Add records a result, and reports whether it has the lowest seed so far for any of its failures.
func (s Earliest) Add(r *result.Result) (isFirst bool) {
	for _, e := range ofRun(r) {
		key := seenEntry{variantOf(r), e.identity()}
		lowest, known := s[key]
		if e.Check.Verdict == check.Failed && (!known || r.Seed < lowest) {
			s[key], isFirst = r.Seed, true
		}
	}
	return isFirst
}
