package pace

import (
	"fmt"
	"regexp"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Report is one progress line of a run.
type Report struct {
	// At is the time on the run's clock.
	At time.Duration
	// PlannedEnd is the time at which the last load or scheduled step ends. It is 0 once that has passed.
	PlannedEnd time.Duration
	// Awaiting says what keeps the run going after its planned end, such as "12 searches of load web".
	Awaiting string
	// Left is the estimated real time until the planned end, or 0 if there is no estimate.
	Left time.Duration
}

const awaitingPlannedEnd = "the last step or load to end at "

// String returns the progress line.
func (r Report) String() string {
	text := fmt.Sprintf("at %v, ", scenario.Duration(r.At))
	if r.Left > 0 {
		text += fmt.Sprintf("about %v left, ", scenario.Duration(r.Left))
	}
	if r.PlannedEnd > 0 {
		r.Awaiting = awaitingPlannedEnd + scenario.Duration(r.PlannedEnd).String()
	}
	return text + "waiting for " + r.Awaiting
}

var linePattern = regexp.MustCompile(
	`(?s)^at (\S+), (?:about (\S+) left, )?waiting for (?:` + awaitingPlannedEnd + `(\S+)|(.*))$`)

// Parse is the inverse of [Report.String]. It returns false for other text, such as the progress of an
// exploration.
func Parse(line string) (Report, bool) {
	match := linePattern.FindStringSubmatch(line)
	if match == nil {
		return Report{}, false
	}
	r := Report{Awaiting: match[4]}
	for i, field := range []*time.Duration{&r.At, &r.Left, &r.PlannedEnd} {
		if text := match[i+1]; text != "" {
			var err error
			if *field, err = time.ParseDuration(text); err != nil {
				return Report{}, false
			}
		}
	}
	return r, true
}
