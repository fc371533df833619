package observer

import (
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/result"
)

// ReportSoFar replaces [Reporter.Report] in a run that is stopped at the scenario time now. It fills r with the
// loads and the timeline so far. An expectation that was not yet due gets the verdict "not checked", with the
// argument why as its message.
//
// ReportSoFar reads no clock and waits for nothing. So it works while the run goes on or hangs, and from
// outside a simulation.
func (rep *Reporter) ReportSoFar(r *result.Result, now time.Duration, why string) []check.Result {
	f := rep.script.File
	r.Loads = map[string]result.Searches{}
	tallies := []*load.Tally{&rep.Tally}
	for i, l := range rep.loads {
		// The totals come from the frozen log, as the periods do, so that both count the same searches.
		l.Log.Freeze(now)
		total := &load.Tally{}
		l.Log.Count(func(time.Duration) *load.Tally { return total })
		r.Loads[f.Load[i].Name] = total.Searches()
		tallies = append(tallies, total)
	}
	r.Searches = load.Sum(tallies).Searches()
	rep.reportTimeline(r, now)

	checks := rep.stepChecksSoFar(why)
	for i := range f.Expect {
		c := rep.script.FinalCheck(i)
		c.Verdict, c.Message = check.NotChecked, why
		checks = append(checks, c)
	}
	return checks
}

// stepChecksSoFar is like [Reporter.StepChecks], for a run that was stopped early. An expectation that has not been
// evaluated yet is "not checked", with why as its message. So is the expectation of a repeated step if it has
// passed so far, but some repetitions are still to come.
func (rep *Reporter) stepChecksSoFar(why string) []check.Result {
	f := rep.script.File
	rep.verdicts.mu.Lock()
	defer rep.verdicts.mu.Unlock()
	checks := slices.Clone(rep.verdicts.failed)
	for number := range f.Steps {
		step := &f.Steps[number]
		e := rep.script.ByAction[&step.Action]
		for i := range step.Expect {
			c := e.Check(f, i)
			c.Verdict, c.Message = check.NotChecked, why
			if evaluated := rep.verdicts.of[e]; evaluated != nil {
				soFar := &evaluated[i]
				if soFar.total >= step.Times || soFar.worst.Verdict != check.Passed {
					c = soFar.result()
				} else {
					c.Message = fmt.Sprintf("%s; the first %d of %d repetitions passed", why, soFar.total, step.Times)
				}
			}
			checks = append(checks, c)
		}
	}
	return checks
}

// changesUntil returns the changes as they were known at the time end. It drops the changes that begin later, and
// sets the end of those that were still in force to [forever].
func changesUntil(all []change, end time.Duration) []change {
	all = slices.DeleteFunc(all, func(c change) bool { return c.from > end })
	for i := range all {
		if all[i].to > end {
			all[i].to = forever
		}
	}
	return all
}
