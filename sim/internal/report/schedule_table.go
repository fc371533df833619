package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Steps returns the step-by-step tables of an exploration, with a row for each step. There is a table for one example
// schedule of each forbidden outcome and each failed check. If only one schedule was executed, that schedule is shown
// even if it passed. For a run without loads, it returns the table of what each step did.
func Steps(r *result.Result) string {
	var b strings.Builder
	p := &printer{Writer: &b}
	p.stepRows(r, "")
	p.allStepTables(shownSchedules(r))
	return b.String()
}

// shownSchedule is a schedule that a report can show step by step.
type shownSchedule struct {
	title, schedule string
	steps           []result.Step
	violations      []result.Check // the checks that were violated at one of these steps
}

// has reports whether the schedule has an event of the given kind.
func (s shownSchedule) has(kind string) bool {
	return slices.ContainsFunc(s.steps, func(step result.Step) bool { return step.Kind == kind })
}

// shownSchedules returns the example schedule of each forbidden outcome and each failed check, if the result has that
// schedule's steps. If only one schedule was executed, it returns that schedule even if it passed.
func shownSchedules(r *result.Result) (schedules []shownSchedule) {
	if r.Exploration == nil {
		return nil
	}
	add := func(title, schedule string, steps []result.Step) {
		if len(steps) == 0 {
			return
		}
		elsewhere := func(c result.Check) bool { return c.Schedule != schedule || c.Step == 0 }
		schedules = append(schedules, shownSchedule{title, schedule, steps, slices.DeleteFunc(slices.Clone(r.Checks), elsewhere)})
	}

	for _, o := range r.Exploration.Outcomes {
		failedHere := func(c result.Check) bool { return c.Verdict == check.Failed && c.Schedule == o.Schedule }
		failed := slices.IndexFunc(r.Checks, failedHere)
		switch {
		case o.Forbidden || r.Exploration.Schedules == 1:
			add(cmp.Or(outcomeText(&o), o.Schedule), o.Schedule, o.Steps)
		case failed >= 0:
			// Title the table with the name of the check that has failed in this outcome's schedule.
			add(r.Checks[failed].Name, o.Schedule, o.Steps)
		}
	}
	for _, c := range r.Checks {
		// Skip expected failures. The text report shows the steps of a known bug only if its schedule is shown for
		// another reason, as in a replay.
		if c.Verdict != check.ExpectedFailure {
			add(c.Name, c.Schedule, c.Steps)
		}
	}
	return schedules
}

// firstFailure finds the first failed check whose schedule is in schedules, and returns that schedule. If there is
// no such check, it returns schedules[0].
func firstFailure(checks []result.Check, schedules []shownSchedule) shownSchedule {
	for _, c := range checks {
		i := slices.IndexFunc(schedules, func(s shownSchedule) bool { return s.schedule == c.Schedule })
		if c.Verdict == check.Failed && i >= 0 {
			return schedules[i]
		}
	}
	return schedules[0]
}

// FirstShownSchedule returns the schedule that even a shortened text report shows step by step, or "" if there is none.
func FirstShownSchedule(r *result.Result) string {
	if schedules := shownSchedules(r); schedules != nil {
		return firstFailure(r.Checks, schedules).schedule
	}
	return ""
}

// stepTables writes the schedules from [shownSchedules] step by step. A shortened report (see [printer.condenses])
// gets only the schedule of the first failure.
func (p *printer) stepTables(r *result.Result) {
	schedules := shownSchedules(r)
	if !p.condenses(r) {
		p.allStepTables(schedules)
		return
	}
	if len(schedules) > 0 {
		first := firstFailure(r.Checks, schedules)
		p.stepTable(first, p.condensedLines(first))
	}
	if others := len(schedules) - 1; others > 0 {
		fmt.Fprintf(p, "  ... %s; --verbose shows all\n", english.Count(others, "other failing schedule"))
	} else if others == 0 {
		fmt.Fprintln(p)
	}
	p.otherForbidden(r)
}

// showsSteps reports whether the given schedule is the one that every report shows step by step, even a shortened
// report (see [printer.condenses]).
func (p *printer) showsSteps(r *result.Result, schedule string) bool {
	schedules := shownSchedules(r)
	return len(schedules) > 0 && firstFailure(r.Checks, schedules).schedule == schedule
}

func (p *printer) allStepTables(schedules []shownSchedule) {
	for _, s := range schedules {
		fmt.Fprintln(p)
		rows := p.tableRows(s, sharesRow)
		p.stepTable(s, columns.Schedule(rows, threadsOf(s.steps), cmp.Or(p.Width, lineWidth)))
	}
	if len(schedules) > 0 {
		fmt.Fprintln(p)
	}
}

func (p *printer) stepTable(of shownSchedule, lines []string) {
	fmt.Fprintf(p, "  %s\n", p.wrapped(clean(of.title)+", step by step:", 2))
	for _, line := range lines {
		fmt.Fprintln(p, line)
	}
	hasNumbers := func(s result.Step) bool { return s.Limit > 0 || s.Version > 0 }
	if (p.Verbose && slices.ContainsFunc(of.steps, hasNumbers)) || of.has(string(probe.SharedGrant)) || of.has(string(probe.SharedReturn)) {
		p.explain(aboutSteps)
	}
	// Explain the registration lag in a footnote only in a verbose report. In other reports, the rows themselves
	// explain it.
	if p.Verbose && of.has(string(probe.ApplierPublished)) {
		p.explain(aboutLag)
	}
	if of.has(history.Message) {
		p.explain(aboutMessages)
	}
}

// condensedLines returns a step-by-step table that has all events, but takes few lines. Normally each thread has
// its own column. If that takes more lines, because the narrow columns wrap, the table has a single column of
// events instead, with the thread's name in each row.
func (p *printer) condensedLines(s shownSchedule) []string {
	rows, width := p.tableRows(s, sharesCondensedRow), cmp.Or(p.Width, lineWidth)
	inColumns, named := columns.Schedule(rows, threadsOf(s.steps), width), columns.Schedule(rows, nil, width)
	if len(named) < len(inColumns) {
		return named
	}
	return inColumns
}

// tableRows returns the rows of one schedule's step-by-step table. A bracket at the left marks the
// registration lag: the time between a node publishing a cluster state and notifying its listeners.
func (p *printer) tableRows(of shownSchedule, together func(previous, s *result.Step) bool) []columns.ScheduleRow {
	var rows []columns.ScheduleRow
	lag := lag{many: nodesOf(of.steps) > 1, open: map[string]bool{}}
	all := groupIntoRows(of.steps, together)
	for i, s := range all {
		row := columns.ScheduleRow{
			First:  s[0].Number,
			Last:   s[len(s)-1].Number,
			Mark:   lag.mark(&s[0]),
			Thread: threadOf(&s[0]),
			Text:   strings.Join(s.texts(!p.Verbose), ", "),
		}
		if nested := narration.NestedSearchOf(&s[0]); nested != "" {
			row.Text = fmt.Sprintf("nested search %q: %s", nested, row.Text)
		} else if row.Thread == "" && s[0].Search != "" { // A search from explore.before has no thread, so name it.
			row.Text = fmt.Sprintf("search %q: %s", s[0].Search, row.Text)
		}
		rows = append(rows, row)

		// A violation gets a row of its own, below the last row of its step.
		for _, c := range of.violations {
			stepGoesOn := i+1 < len(all) && all[i+1][0].Number == c.Step
			if row.First <= c.Step && c.Step <= row.Last && !stepGoesOn {
				rows = append(rows, columns.ScheduleRow{First: row.Last, Last: row.Last, Mark: lag.mark(&result.Step{}), Text: "✕ violates invariant " + c.Name})
			}
		}
	}
	return rows
}

// messages is the heading of the column in which a step-by-step table shows all messages between
// nodes.
const messages = "messages"

// threadOf returns the heading of the column in which an event is shown: its thread's name, or
// "messages" for a message between nodes. It returns "" if the event belongs to no thread.
func threadOf(s *result.Step) string {
	if s.Kind == history.Message {
		return messages
	}
	return clean(s.Thread)
}

// threadsOf returns the column headings of a step-by-step table: the threads in the order in which
// they first appear, and then "messages" if nodes exchanged any.
func threadsOf(steps []result.Step) []string {
	var threads, last []string
	for i := range steps {
		switch t := threadOf(&steps[i]); {
		case t == messages:
			last = []string{messages}
		case t != "" && !slices.Contains(threads, t):
			threads = append(threads, t)
		}
	}
	return append(threads, last...)
}

// rowEvents holds the events that share one row of a step-by-step table. They are either consecutive
// events of one thread, or consecutive messages between nodes.
type rowEvents []result.Step

// groupIntoRows groups the consecutive events of a schedule into the rows of a step-by-step table.
func groupIntoRows(steps []result.Step, together func(previous, s *result.Step) bool) []rowEvents {
	var all []rowEvents
	for i := range steps {
		if i == 0 || !together(&steps[i-1], &steps[i]) {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], steps[i])
	}
	return all
}

// sharesRow reports whether event s is printed in the same table row as the previous event. A
// preemption always starts a new row. So does publishing a cluster state or notifying its listeners,
// because the table marks those two events in its margin.
func sharesRow(previous, s *result.Step) bool {
	together := threadOf(previous) == threadOf(s) && (previous.Number == s.Number || threadOf(s) == messages)
	return together && !startsOrEndsLag(s) && s.Kind != result.Preempted && !isOtherSearch(previous, s)
}

// isOtherSearch reports whether an event belongs to another search than the previous one, in the two cases where
// the thread does not show that: the event has no thread, or one of the two searches is nested.
func isOtherSearch(previous, s *result.Step) bool {
	if s.Thread == "" {
		return s.Search != previous.Search
	}
	return narration.NestedSearchOf(s) != narration.NestedSearchOf(previous)
}

// sharesCondensedRow is like [sharesRow], but a minor event also joins the row of the previous event if that is an
// earlier step of the same thread. An event is minor if it has no description for people (see [result.Step.Words]),
// or if it only marks the start of an acquire or a map write, whose result is the next event.
func sharesCondensedRow(previous, s *result.Step) bool {
	announces := s.Text == string(probe.AcquireBegin) || s.Text == string(probe.MapWriteBegin)
	minor := (s.Words == "" || announces) && !startsOrEndsLag(s) && s.Kind != result.Preempted && !isOtherSearch(previous, s)
	return sharesRow(previous, s) || (minor && threadOf(previous) == threadOf(s) && !startsOrEndsLag(previous))
}

// texts returns the description of each event in the row. Consecutive equal descriptions are collapsed into one with
// a count, as in "TEXT×3". If inWords is set, the descriptions are prose (see [rowEvents.inWords]). Otherwise they
// are the events' short texts, such as "wlm.acquired 1/2".
func (s rowEvents) texts(inWords bool) []string {
	if inWords {
		s = s.inWords()
	}
	var all []string
	for i := 0; i < len(s); {
		text, n := s[i].Text, 1
		for i+n < len(s) && s[i+n].Text == text {
			n++
		}
		i += n
		if n > 1 {
			text += "×" + strconv.Itoa(n)
		}
		all = append(all, text)
	}
	return all
}

// inWords returns the row's events, with each Text replaced by the event's description for people (see
// [result.Step.Words]). A named step without such a description is a minor detail, which is left out unless the row
// has nothing else. The exceptions are [probe.SharedGrant] and [probe.SharedReturn], which get their descriptions
// here and are always kept.
func (s rowEvents) inWords() rowEvents {
	ofNode := []string{history.NodeStarted, history.NodeCrashed, history.NodeStopped, history.ReplicaEvent, history.MessageLost, history.Panicked}
	var major, minor rowEvents
	for i, event := range s {
		switch kind := probe.Step(event.Kind); {
		case kind == probe.FannedOut && i+1 < len(s) && s[i+1].Kind == string(probe.DataNodeAnswer):
			// Drop the event that the shard requests were sent, because the data node's response that follows
			// implies it.
		case kind == history.Message: // Keep the Text, which is how a schedule names this message.
			major = append(major, event)
		case event.Words != "" && slices.Contains(ofNode, event.Kind):
			// Name the node, because it is the node that does this, and not the row's thread.
			event.Text = event.Node + " " + event.Words
			major = append(major, event)
		case event.Words != "":
			event.Text = narration.WordsOf(&event)
			major = append(major, event)
		case kind == history.FaultBegin || kind == history.FaultEnd:
			// Drop the start or end of this fault. It is a crash, which the node's own events report.
		case kind == probe.SharedGrant:
			// Keep the grant as a major event, because it has the permit count, which only the bucket's owner knows.
			event.Text = event.Node + " grants a shared permit" + strings.TrimPrefix(event.Text, event.Kind)
			major = append(major, event)
		case kind == probe.SharedReturn:
			event.Text = event.Node + " stops counting a shared permit" + strings.TrimPrefix(event.Text, event.Kind)
			major = append(major, event)
		case slices.Contains(probe.Steps(), kind):
			event.Text = fmt.Sprintf("at %s (%s)", event.Text, kind.About())
			minor = append(minor, event)
		default:
			major = append(major, event)
		}
	}
	switch {
	case major != nil:
		return major
	case minor != nil:
		return minor
	}
	return s
}

// lag tracks which nodes have published a cluster state but not yet notified their listeners. That
// interval is the registration lag, which a step-by-step table marks with a bracket in its margin.
type lag struct {
	open map[string]bool
	many bool // This is set if the table covers several nodes, so that each mark must name its node.
}

// startsOrEndsLag reports whether an event starts or ends a node's registration lag. The lag starts when the
// node publishes a cluster state, and ends when the node has notified its listeners.
func startsOrEndsLag(s *result.Step) bool {
	return s.Kind == string(probe.ApplierPublished) || s.Kind == string(probe.ApplierNotified)
}

func nodesOf(steps []result.Step) int {
	nodes := map[string]bool{}
	for i := range steps {
		if startsOrEndsLag(&steps[i]) {
			nodes[steps[i].Node] = true
		}
	}
	return len(nodes)
}

// mark returns the piece of the "lag" bracket to print in the margin of the row that starts with event
// s. The bracket opens when a node publishes a cluster state, and closes when every such node has
// notified its listeners. It must be called for each row in order.
func (l *lag) mark(s *result.Step) string {
	before := len(l.open)
	switch probe.Step(s.Kind) {
	case probe.ApplierPublished:
		l.open[s.Node] = true
	case probe.ApplierNotified, history.NodeCrashed:
		delete(l.open, s.Node)
	}
	node := ""
	if l.many {
		node = " " + clean(s.Node)
	}
	switch after := len(l.open); {
	case before == 0 && after > 0:
		return "lag ┌" + node
	case before > 0 && after == 0:
		return "    └" + node
	case after > before:
		return "    ├" + node
	case after < before:
		return "    ┤" + node
	case after > 0:
		return "    │"
	}
	return ""
}
