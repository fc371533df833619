package campaign

import (
	"fmt"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// timeout describes a run or an exploration at the moment when its time was up.
type timeout struct {
	// after is the real time for which the run or exploration was allowed to go on. That exceeds [Config.Limit] if
	// the limit was extended (see [Config.ExtendLimit]).
	after time.Duration
	// reached is the run's latest progress report. It is zero for an exploration, and for a run that was still
	// starting.
	reached   progresstext.Report
	advancing bool
}

// timeoutOf describes the run that a tracker has followed until now.
func (c *Config) timeoutOf(tracker *progresstext.Tracker, now time.Time) *timeout {
	t := &timeout{after: c.Limit, reached: tracker.Latest(), advancing: tracker.Advancing(now)}
	if c.ExtendLimit && t.reached.At > 0 {
		t.after = max(t.after, tracker.Elapsed(now).Truncate(time.Second))
		// Do not count the run as advancing if its steps and loads have not ended (PlannedEnd is not 0). Until they
		// end, an extended limit expires only if the simulated clock stands still.
		t.advancing = t.advancing && t.reached.PlannedEnd == 0
	}
	return t
}

// catchUp updates t.reached.At to the simulated time at which the run has stopped, which can be later than its last
// progress report. It does nothing if t is nil, or if that time is at or past the planned end in that report.
func (t *timeout) catchUp(simulatedSeconds float64) {
	at := time.Duration(simulatedSeconds * float64(time.Second)).Round(time.Millisecond)
	if t != nil && at > t.reached.At && (t.reached.PlannedEnd == 0 || at < t.reached.PlannedEnd) {
		t.reached.At = at
	}
}

// describe says in one sentence how far the run got. If the run's clock was still advancing, that summary suggests a
// longer timeout. Otherwise details shows where the run was, with the stacks that [blocked] selects. dump has the
// stacks of all goroutines.
func (t *timeout) describe(dump string) (summary, details string) {
	text := fmt.Sprintf("timeout after %v", t.after)
	at, end := scenario.Duration(t.reached.At), scenario.Duration(t.reached.PlannedEnd)
	switch {
	case end > 0:
		text += fmt.Sprintf(", with %v of %v simulated", at, end)
	case at > 0:
		text += fmt.Sprintf(", with %v simulated, past the last step and load and waiting for %s", at, t.reached.Awaiting)
	}
	switch {
	case t.advancing && end > 0:
		return fmt.Sprintf("%s: at this speed, --timeout %v would do", text, t.suggestion()), ""
	case t.advancing:
		return fmt.Sprintf("%s: try --timeout %v", text, t.suggestion()), ""
	case at == 0 && end == 0 && starting.MatchString(dump):
		return text + ", before the run had reported any progress: raise --timeout", blocked(dump)
	case strings.TrimSpace(dump) == "":
		return text + ": the run was blocked", ""
	case busy.MatchString(dump):
		return text + " while still computing: shorten the scenario or raise --timeout", "stack:\n" + blocked(dump)
	}
	return text + ": the run was blocked", "blocked on:\n" + blocked(dump)
}

// suggestion returns twice the time that the run is estimated to need until its planned end, rounded up to
// minutes. The margin is for the time after that end, and for a machine whose speed varies.
func (t *timeout) suggestion() scenario.Duration {
	needed := t.after + t.reached.Left
	if r := t.reached; r.Left == 0 && r.PlannedEnd > 0 {
		// A single progress report gives no estimate of the time left. Extrapolate from all the real time so far
		// instead, although that includes the start-up.
		needed = t.after * (r.PlannedEnd / r.At)
	}
	return scenario.Duration((2 * needed).Truncate(time.Minute) + time.Minute)
}
