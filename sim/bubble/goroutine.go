package bubble

import (
	"fmt"

	"github.com/wlmsim/wlmsim/sim/internal/stackdump"
)

// Goroutine describes a goroutine of a bubble.
type Goroutine struct {
	ID int
	// State is what the goroutine waits for, in the words of the runtime, such as
	// "select" or "chan receive".
	State string
	// Entry is the function that the goroutine was started with. At is the innermost
	// function in which it is blocked, and Line its file and line. Both leave out
	// functions of the standard library that start goroutines or wait.
	Entry    string
	At, Line string
}

// String returns the goroutine in one line.
func (g Goroutine) String() string {
	return fmt.Sprintf("goroutine %d: %s, blocked in %s (%s): %s", g.ID, g.Entry, g.At, g.Line, g.State)
}

// Goroutines returns the goroutines of the bubble with an [ID], or for 0 those of all bubbles, in
// the order of their start. It leaves out those that this package and package testing started,
// and stops the process for as long as a dump of all stacks takes.
func Goroutines(id uint64) []Goroutine {
	var found []Goroutine
	for _, g := range stackdump.All() {
		if g.Bubble != 0 && (id == 0 || g.Bubble == id) {
			found = append(found, Goroutine(g.Summary))
		}
	}
	return found
}
