package scenariotime

import (
	"sync/atomic"
	"time"
)

// Format formats a time on the scenario file's clock, rounded to milliseconds.
func Format(at time.Duration) string { return at.Round(time.Millisecond).String() }

// Clock converts times in a run's history, which count from the nodes' start, to times on the scenario file's
// clock. The zero value is for a cluster that is still starting, so it treats every time as before time 0. It is
// safe for concurrent use.
type Clock struct{ origin atomic.Pointer[time.Duration] }

// Start records that time 0 of the scenario file is at the time origin in the run's history.
func (c *Clock) Start(origin time.Duration) { c.origin.Store(&origin) }

// Convert converts a time in the run's history to the scenario file's clock. It returns false if the time is
// before the file's time 0.
func (c *Clock) Convert(at time.Duration) (time.Duration, bool) {
	origin := c.origin.Load()
	if origin == nil || at < *origin {
		return 0, false
	}
	return at - *origin, true
}

// Format converts a time as [Clock.Convert] does, and formats it. It returns "start-up" for a time before the
// file's time 0.
func (c *Clock) Format(at time.Duration) string {
	if converted, ok := c.Convert(at); ok {
		return Format(converted)
	}
	return "start-up"
}
