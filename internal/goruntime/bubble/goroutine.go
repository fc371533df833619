package bubble

import (
	"fmt"

	"github.com/wlmsim/wlmsim/internal/goruntime/stackdump"
)

// Goroutine describes a goroutine of a bubble.
type Goroutine struct {
	ID int
	// State is what the goroutine waits for, in the words of the runtime, such as
	// "select" or "chan receive".
	State string
	// Entry is the function that the goroutine was started with. At is the innermost function in which it is
	// blocked, and Line is that function's file and line. Entry and At both skip the standard library's functions
	// for starting goroutines and for waiting.
	Entry    string
	At, Line string
}

// String returns the goroutine in one line.
func (g Goroutine) String() string {
	return fmt.Sprintf("goroutine %d: %s, blocked in %s (%s): %s", g.ID, g.Entry, g.At, g.Line, g.State)
}

// Goroutines returns the goroutines of the bubble with the given [ID], sorted by goroutine ID. If id is 0, it
// returns those of all bubbles. It leaves out the goroutines that this package and package testing use to run a
// bubble. It stops the whole process while it dumps all stacks.
func Goroutines(id uint64) []Goroutine {
	var found []Goroutine
	for _, g := range stackdump.All() {
		if g.Bubble != 0 && (id == 0 || g.Bubble == id) {
			found = append(found, Goroutine(g.Summary))
		}
	}
	return found
}
