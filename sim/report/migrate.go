package report

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// oldVerdicts translates the verdicts of format 1.
var oldVerdicts = map[check.Verdict]check.Verdict{"held": check.Passed, "broken": check.Failed, "undecided": check.Inconclusive}

// In format 1, only the message tells that a file expected an invariant to fail.
const (
	oldExpectedFailure = "as the file says: "
	oldUnexpectedPass  = "the file says that this breaks, but it held"
)

// isFormat1 recognizes a result of release e61ace6, which has no format number.
func (rec *record) isFormat1() bool { return rec.Scenario != nil && oldVerdicts[rec.Verdict] != "" }

// migrate fills the current fields from those of format 1.
func (rec *record) migrate() error {
	rec.Migrated = true
	rec.About = *rec.Scenario
	rec.Profile = wlm.CanonicalProfile(rec.Profile)
	rec.Verdict = oldVerdicts[rec.Verdict]
	rec.SimulatedSeconds = orZero(rec.VirtualSeconds)
	if s := rec.Searches; s != nil {
		s.Served, s.Refused, s.GaveUp = s.Completed, s.Throttled, s.Cancelled
		rec.Result.Searches = s.Searches
	}
	if rec.Schedules != nil {
		rec.Exploration = rec.oldExploration()
	}
	for i := range rec.Checks {
		if err := migrateCheck(&rec.Checks[i]); err != nil {
			return fmt.Errorf("checks[%d]: %w", i, err)
		}
	}
	rec.Add() // writes the summary
	return nil
}

func migrateCheck(c *result.Check) error {
	switch {
	case oldVerdicts[c.Verdict] == "":
		return fmt.Errorf("verdict %q: want held, broken or undecided", c.Verdict)
	case strings.HasPrefix(c.Message, oldExpectedFailure):
		c.Verdict = check.ExpectedFailure
	case strings.HasPrefix(c.Message, oldUnexpectedPass):
		c.Verdict = check.Failed
	default:
		c.Verdict = oldVerdicts[c.Verdict]
	}
	return nil
}

// oldBound finds the preemption bound, which format 1 has only in the replay command.
var oldBound = regexp.MustCompile(` --preemptions[ =](\d{1,9})`)

func (rec *record) oldExploration() *result.Exploration {
	e := &result.Exploration{
		Schedules: *rec.Schedules, Complete: orZero(rec.Complete), Drawn: rec.Strategy == "random" || rec.Strategy == "pct", Outcomes: []result.Outcome{},
	}
	if found := oldBound.FindStringSubmatch(rec.Repeat); found != nil && !e.Drawn {
		bound, _ := strconv.Atoi(found[1]) // nine digits at most
		e.Preemptions = &bound
	}
	for _, o := range rec.Outcomes {
		e.Outcomes = append(e.Outcomes, result.Outcome{
			Observed: o.Observed, Schedules: o.Schedules, Forbidden: o.Forbidden, Required: o.Required, Schedule: o.Schedule, Preemptions: o.Preemptions,
		})
	}
	return e
}
