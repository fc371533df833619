package scenariotime

import (
	"sync/atomic"
	"time"
)

// Format returns a time of the file, rounded to milliseconds.
func Format(at time.Duration) string { return at.Round(time.Millisecond).String() }

// Clock converts the times of a history. The zero value is that of a cluster which is still starting. It
// is safe for concurrent use.
type Clock struct{ origin atomic.Pointer[time.Duration] }

// Start makes a time of the history time 0 of the file.
func (c *Clock) Start(origin time.Duration) { c.origin.Store(&origin) }

// Convert returns a time of the history as a time of the file. It returns false if that is before time 0.
func (c *Clock) Convert(at time.Duration) (time.Duration, bool) {
	origin := c.origin.Load()
	if origin == nil || at < *origin {
		return 0, false
	}
	return at - *origin, true
}

// Format returns a time of the history as a time of the file, or "start-up" if it is before time 0.
func (c *Clock) Format(at time.Duration) string {
	if converted, ok := c.Convert(at); ok {
		return Format(converted)
	}
	return "start-up"
}
