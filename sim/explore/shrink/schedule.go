package shrink

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
)

// shortenSchedule tries two shorter schedules for each entry of the failing schedule: one that ends before the
// entry, and one that lacks only that entry. It reports whether that led to a failing schedule with fewer thread
// switches, but returns false once the time is up. An entry is one thread's consecutive steps, such as "first×3".
func (s *shrinker) shortenSchedule() (shorter bool) {
	for i := 0; s.ctx.Err() == nil; i++ {
		entries := strings.Fields(s.Failure.Schedule.String())
		if i >= len(entries) {
			return shorter
		}
		without := slices.Concat(entries[:i], entries[i+1:])
		if s.trySchedule(entries[:i], len(entries)) || s.trySchedule(without, len(entries)) {
			shorter = true
		}
	}
	return false
}

// trySchedule replays entries, skipping the steps that cannot be taken. It keeps the executed schedule, and returns
// true, if that schedule fails the same check and has fewer than limit entries. The schedule may delay a request only
// if the current failing schedule does too.
func (s *shrinker) trySchedule(entries []string, limit int) bool {
	schedule, err := explore.ParseSchedule(strings.Join(entries, " "))
	if err != nil || len(schedule) == 0 {
		return false
	}
	r, err := explore.Run(s.File, explore.Options{Context: s.ctx, Schedule: schedule, Loose: true})
	if err != nil {
		return false
	}
	c := failedCheck(r, s.Failure)
	if c == nil || len(strings.Fields(c.Schedule)) >= limit {
		return false
	}

	// Reject a shorter schedule that delays a request if the original did not. Without the steps that deliver a
	// request, an election can make the request time out. That may fail the same expectation, but the schedule
	// would go on failing after the original bug is fixed.
	_, delaysRequest := result.DelayNote(r)
	if delaysRequest && !s.Failure.delaysRequest {
		return false
	}

	executed, err := explore.ParseSchedule(c.Schedule)
	if err == nil {
		s.Failure.Schedule, s.Failure.Message, s.Failure.delaysRequest = executed, c.Message, delaysRequest
	}
	return err == nil
}
