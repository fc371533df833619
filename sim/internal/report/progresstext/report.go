package progresstext

import (
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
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

// String returns the progress line. Like [Exploration.Text], it must also read well after the words "one is", with
// which the progress line of several runs introduces it.
func (r Report) String() string {
	text := fmt.Sprintf("at %v of the scenario, ", scenario.Duration(r.At))
	if r.Left > 0 {
		text += fmt.Sprintf("about %v left, ", scenario.Duration(r.Left))
	}
	if r.PlannedEnd > 0 {
		r.Awaiting = "the last step or load to end at " + scenario.Duration(r.PlannedEnd).String()
	}
	return text + "waiting for " + r.Awaiting
}

// Update is the line of JSON with which a worker process tells its parent how far a task has come.
type Update struct {
	// Text is the progress line that the parent displays.
	Text string `json:"progress"`
	// Report has the values from which a run's Text was made. It is nil for an exploration.
	Report *Report `json:"pace,omitempty"`
	// Failure is [Exploration.Failure], if that has changed. The parent reports it if the worker ends
	// without a result.
	Failure *result.Result `json:"failure_so_far,omitempty"`
}

// Update returns the report together with its text.
func (r Report) Update() Update { return Update{Text: r.String(), Report: &r} }

// Deliver passes the text to progress, after passing any estimate of the time left to timeLeft. Either
// function may be nil.
func (u Update) Deliver(progress func(string), timeLeft func(time.Duration)) {
	if timeLeft != nil && u.Report != nil && u.Report.Left > 0 {
		timeLeft(u.Report.Left)
	}
	if progress != nil {
		progress(u.Text)
	}
}
