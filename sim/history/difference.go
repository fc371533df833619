package history

import (
	"fmt"
	"strings"
)

// contextEvents is the maximum number of equal events in a [Difference].
const contextEvents = 5

// Difference is the first difference between two histories.
type Difference struct {
	Index  int     // position of the first difference in both histories, from 0
	Before []Event // the last equal events, up to [contextEvents]
	A, B   *Event  // the different events; nil if a history has ended
}

// FirstDifference returns the first place at which two histories differ, or nil if they are equal. It ignores
// [Event.Values], and also [Event.Fault] if either event's fault has no kind.
func FirstDifference(a, b []Event) *Difference {
	n := min(len(a), len(b))
	i := 0
	for i < n && same(a[i], b[i]) {
		i++
	}
	if i == len(a) && i == len(b) {
		return nil
	}
	d := &Difference{Index: i, Before: a[max(0, i-contextEvents):i]}
	if i < len(a) {
		d.A = &a[i]
	}
	if i < len(b) {
		d.B = &b[i]
	}
	return d
}

// same reports whether two events are equal. It compares their faults only if both have a kind, because a history
// from an old release has no [Event.Fault].
func same(a, b Event) bool {
	if a.Fault.Kind == "" || b.Fault.Kind == "" {
		a.Fault = b.Fault
	}
	// Ignore Values. Detail has the same facts as text, except for a shared permit's ID, which no history file has.
	a.Values = b.Values
	a.Outcome = b.Outcome // The hash leaves it out too, and an old history lacks it.
	return a == b
}

// String returns the equal events, then the two that differ.
func (d *Difference) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "the histories diverge at event %d\n", d.Index+1)
	for _, e := range d.Before {
		fmt.Fprintf(&b, "   both  %v\n", e)
	}
	fmt.Fprintf(&b, "   first %s\n   other %s\n", orEnd(d.A), orEnd(d.B))
	return b.String()
}

func orEnd(e *Event) string {
	if e == nil {
		return "(has ended)"
	}
	return e.String()
}
