package gotest

import (
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
)

// ProgressInterval is the real time between two progress lines of a search through schedules.
const ProgressInterval = 15 * time.Second

// Progress decides when a long search through schedules logs that it is still running. The zero value never does.
type Progress struct{ next time.Time }

// NewProgress returns the Progress of a search through schedules that began at the given time. Without -v, it
// returns the zero value, which logs nothing. The reason is that go test would hold the lines back, and then print
// them in front of a failure.
func NewProgress(began time.Time) Progress {
	// Read the flag directly, because testing.Verbose would panic in a program that is not a test.
	if v := testFlag("v"); v == "" || v == "false" {
		return Progress{}
	}
	return Progress{next: began.Add(ProgressInterval)}
}

// Due reports whether it is time for a line. If so, the next interval begins.
func (p *Progress) Due(now time.Time) bool {
	if p.next.IsZero() || now.Before(p.next) {
		return false
	}
	p.next = now.Add(ProgressInterval)
	return true
}

// ProgressLine returns a line that says how many schedules have run so far, and the budget: the most that will
// run. It leaves out the budget if that is 0 or has been exceeded.
func ProgressLine(schedules, budget int) string {
	if budget == 0 || schedules > budget {
		return "still exploring, after " + english.Thousands(schedules) + " schedules"
	}
	return fmt.Sprintf("still exploring, after %s of up to %s schedules", english.Thousands(schedules), english.Thousands(budget))
}
