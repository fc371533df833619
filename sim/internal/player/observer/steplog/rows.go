package steplog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Ending has the facts about a run's steps that are only known when the run has ended. [Log.Rows] needs them.
type Ending struct {
	// Unstarted has the steps that were due, but never started.
	Unstarted []*scenario.Action
	Steps     map[*scenario.Action]Summary // one for each step in [Log.Actions] and in Unstarted
	Checks    []result.Check               // all checks of the run
	Notes     []result.Warning             // all notes of the run
	Names     *strings.Replacer            // replaces the IDs of groups with their names
	// Unfinished is set if the run was stopped or aborted. Its faults are then still active, unless it
	// had begun to heal them.
	Unfinished bool
}

// Summary describes a step, and says how it was judged.
type Summary struct {
	Text        string
	Subject     string // subject of the note that sums up the step's repetitions, if there is one
	NoEffect    bool
	Unconfirmed bool // set for a leave whose node has stopped without a confirmed removal
	// MayNotStart is set for a fault in a file whose times or nodes the seed has chosen. Its row is not marked as
	// unmet if the fault could not start.
	MayNotStart  bool
	Expectations []check.Result
}

// shortfall returns the result that the row shows for a step for which NoEffect is set.
func (s Summary) shortfall() string {
	if s.Unconfirmed {
		return "stopped; removal not confirmed"
	}
	return "no effect"
}

// Aborted is the error of a run that has ended without a result. It has the rows up to that moment.
type Aborted struct {
	Err  error
	Rows []result.StepRow
	// Invariants has the verdicts of the invariants if a Go test has ended the run, and is nil otherwise.
	Invariants []result.Check
}

// Error returns the text of Err alone.
func (a *Aborted) Error() string { return a.Err.Error() }

// Unwrap returns Err.
func (a *Aborted) Unwrap() error { return a.Err }

// Actions returns the steps that have started.
func (l *Log) Actions() (all []*scenario.Action) {
	l.update(func() {
		for _, s := range l.steps {
			if s.action != nil {
				all = append(all, s.action)
			}
		}
	})
	return all
}

// row is a row of the result, with what is needed to sort the rows and to find the first failure.
type row struct {
	result.StepRow
	moment
	id           string
	unsuccessful bool // Some response had another status than 200.
}

func rowAt(m moment, action string) row {
	return row{At: new(m.at.Seconds()), Action: action, moment: m}
}

// Rows returns the rows of the steps and lags, in the order in which they began.
func (l *Log) Rows(e Ending) (all []result.StepRow) {
	var rows []row
	l.update(func() {
		rows = l.lags.rows()
		for _, s := range l.steps {
			rows = append(rows, s.row(e.Steps[s.action], e.Unfinished && !l.healing))
		}
	})
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.position, b.position) })
	for _, a := range e.Unstarted {
		unstarted := result.StepRow{Action: e.Steps[a].Text, Results: []string{notStarted}, Unmet: true}
		rows = append(rows, row{StepRow: unstarted})
	}
	first := firstFailure(rows, e.Checks)
	for i, r := range rows {
		r.FirstFailure = i == first
		for k, text := range r.Results {
			r.Results[k] = e.Names.Replace(text)
		}
		r.Subjects = e.notedSubjects(r.Subjects)
		all = append(all, r.StepRow)
	}
	return all
}

// notedSubjects returns those of a row's subjects that are the Subject of one of the run's notes. A subject is the
// short text that links a row to a note about it.
func (e *Ending) notedSubjects(subjects []string) (noted []string) {
	for _, subject := range subjects {
		subject = e.Names.Replace(subject)
		if subject != "" && slices.ContainsFunc(e.Notes, func(note result.Warning) bool { return note.Subject == subject }) {
			noted = append(noted, subject)
		}
	}
	return noted
}

func (s *step) row(summary Summary, unfinished bool) row {
	if s.action == nil {
		return rowAt(s.moment, s.call)
	}

	r := rowAt(s.moment, summary.Text+times(s.starts))
	r.id = s.action.ID()
	r.Subjects = append([]string{summary.Subject}, s.miscounts...)
	r.unsuccessful = s.action.Lead == nil && s.tallies.any(func(status string) bool { return status != statusOK })
	fellShort := s.faults.incomplete != "" || s.tallies.any(func(status string) bool { return status == notStarted })
	r.Unmet = fellShort && !summary.MayNotStart
	r.Results = s.tallies.describe(s.starts > 1)
	if s.needlessDenials > 0 {
		r.Results = append(r.Results, "denied although a permit was free"+times(s.needlessDenials))
	}

	verdict := check.Passed
	for _, c := range summary.Expectations {
		verdict = check.Worst(verdict, c.Verdict)
	}
	r.Unmet = r.Unmet || verdict != check.Passed

	switch {
	case s.action.Name() == "expect":
		r.Results = []string{string(verdict)}
	case s.inFlight > 0 && s.starts > 1:
		r.Results = append(r.Results, fmt.Sprintf("%d× no response yet", s.inFlight))
	case s.inFlight > 0:
		r.Results = []string{"no response yet"}
	case len(s.faults.targets) > 0:
		r.Results = append(r.Results, s.describeFault(summary, unfinished))
	case len(r.Results) > 0:
	case summary.NoEffect:
		r.Results = []string{summary.shortfall()}
	default:
		r.Results = []string{"done"}
	}
	return r
}

// describeFault says when a step's fault ended. If the step chooses its node by role, such as "leader", it also
// says which node the fault hit.
func (s *step) describeFault(summary Summary, unfinished bool) string {
	text := s.faults.describe(s.starts > 1, unfinished)
	if s.action.TargetsRole() {
		text = join(s.faults.describeTargets(), text)
	}
	if summary.NoEffect {
		return join(text, summary.shortfall())
	}
	return text
}

// firstFailure returns the index of the earliest row that is marked as Unmet, or has to do with a check that did
// not pass. If there is no such row, it returns the index of the first request that did not get status 200, or else
// -1.
func firstFailure(rows []row, checks []result.Check) int {
	ids := map[string]bool{}
	var violations []time.Duration
	for _, c := range checks {
		if check.Worst(c.Verdict) == check.Passed {
			continue
		}
		// A step whose own expectation failed already has Unmet set in its row. Other checks point to a row
		// indirectly: a final expectation by the responses that it read, and an invariant by the time of its
		// violation.
		if !c.At.Valid {
			for _, id := range c.Responses.Items() {
				ids[id] = true
			}
		} else if !c.FromScenario() {
			violations = append(violations, c.At.Elapsed)
		}
	}
	for i, r := range rows {
		lastBeforeViolation := len(violations) > 0 && (i == len(rows)-1 || rows[i+1].at > slices.Min(violations))
		if r.Unmet || ids[r.id] || lastBeforeViolation {
			return i
		}
	}
	return slices.IndexFunc(rows, func(r row) bool { return r.unsuccessful })
}
