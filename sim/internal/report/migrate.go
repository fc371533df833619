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

// storedRecord is a [record] with the fields of format 1 that have other names now. Releases up to 0.19.0 also wrote
// them in format 2, as copies of the current fields. Those copies are ignored.
type storedRecord struct {
	record

	Searches *struct {
		searchesRecord
		Completed, Throttled, Cancelled int
	} `json:"searches"`
	Scenario       *string
	VirtualSeconds *float64 `json:"virtual_seconds"`
	Schedules      *int
	Complete       *bool
	Outcomes       []result.Outcome
}

// oldVerdicts maps the verdicts in version 1 of the JSON result format to their current names.
var oldVerdicts = map[check.Verdict]check.Verdict{
	"held":      check.Passed,
	"broken":    check.Failed,
	"undecided": check.Inconclusive,
}

// Version 1 of the JSON result format has no verdict for an invariant that the scenario expects to
// fail. These prefixes of a check's message show that such an invariant failed as expected, or passed
// unexpectedly.
const (
	oldExpectedFailure = "as the file says: "
	oldUnexpectedPass  = "the file says that this breaks, but it held"
)

// isFormat1 reports whether a result is in version 1 of the JSON format. Those files have no version
// number, so they are recognized by their old verdicts, such as "held".
func (rec *storedRecord) isFormat1() bool {
	return rec.Scenario != nil && oldVerdicts[rec.Verdict] != ""
}

// migrate converts a result that was read in version 1 of the JSON format, by filling the current
// fields from the old fields.
func (rec *storedRecord) migrate() error {
	rec.Migrated = true
	rec.About = *rec.Scenario
	if rec.Profile == "upstream" {
		rec.Profile = wlm.Profile310
	}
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
	rec.Add() // Add is called without checks for its side effect: it computes the result's summary.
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

// oldBound extracts N from "--preemptions N" in a result's replay command. Version 1 of the JSON
// format stores an exploration's preemption bound nowhere else.
var oldBound = regexp.MustCompile(` --preemptions[ =](\d{1,9})`)

func (rec *storedRecord) oldExploration() *result.Exploration {
	e := &result.Exploration{
		Schedules: *rec.Schedules,
		Complete:  orZero(rec.Complete),
		Drawn:     rec.Strategy == "random" || rec.Strategy == "pct",
		Outcomes:  append([]result.Outcome{}, rec.Outcomes...),
	}
	if found := oldBound.FindStringSubmatch(rec.Repeat); found != nil && !e.Drawn {
		bound, _ := strconv.Atoi(found[1]) // Atoi cannot fail, because the pattern matches at most nine digits.
		e.Preemptions = &bound
	}
	return e
}
