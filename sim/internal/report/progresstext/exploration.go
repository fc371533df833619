package progresstext

import (
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Exploration says how far an exploration has come.
type Exploration struct {
	// Done counts the executed schedules, and Left those that are known but not executed yet.
	Done, Left int
	// Growing is true if executing the remaining schedules can reveal further ones, so that Left is only a lower
	// bound.
	Growing bool
	// Failure is nil until a check has failed. From then on, it is the exploration's result as of the most recent
	// new failure. It has the failing schedules, but not their steps.
	Failure *result.Result
}

// Text describes an exploration that has been running for the given time. The most important part comes
// first, since a terminal cuts the line off.
func (e Exploration) Text(took time.Duration) string {
	if e.Failure != nil {
		return "failing, " + e.position(took) + "; Ctrl-C shows why"
	}
	return e.position(took)
}

func (e Exploration) position(took time.Duration) string {
	if e.Done == 0 || e.Left == 0 {
		return "at " + english.Count(e.Done, "schedule")
	}

	// While the total is still growing, it is often a hundred times too low, so do not estimate the time left.
	done, total := english.Thousands(e.Done), english.Thousands(e.Done+e.Left)
	if e.Growing {
		return fmt.Sprintf("at %s of at least %s schedules", done, total)
	}
	text := fmt.Sprintf("at %s of %s schedules", done, total)

	// The cap keeps an enormous --schedules from overflowing the duration.
	const longest = 10_000 * time.Hour
	left := time.Duration(min(float64(took)/float64(e.Done)*float64(e.Left), float64(longest)))
	if left < time.Second || left == longest {
		return text
	}
	return fmt.Sprintf("%s, about %v left", text, left.Truncate(time.Second))
}
