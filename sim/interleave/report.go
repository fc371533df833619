package interleave

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/gotest"
	"github.com/wlmsim/wlmsim/sim/internal/steptable"
)

// Bounds of the step table.
const (
	tableWidth = 120
	maxRunRows = 8   // for consecutive steps of one goroutine
	maxRows    = 120 // in all
)

// coverage says what a pass has shown.
func (r result) coverage() string {
	if r.complete {
		return fmt.Sprintf("passed %d schedules: complete, including every possible one", r.schedules)
	}
	return fmt.Sprintf("passed %d schedules: not complete, but all with up to %d deviations from the default schedule, and a sample of the rest", r.schedules, r.covered)
}

// report describes a failure.
func (r result) report(test string) string {
	f := r.failure
	lines := []string{f.kind + ": " + f.text}
	if f.kind == unexplorable {
		return lines[0]
	}
	if len(f.steps) > 0 {
		lines = append(lines, "", "step by step:")
		lines = append(lines, table(f.steps)...)
	}
	if len(f.log) > 0 {
		lines = append(lines, "", "log of this schedule:")
		lines = append(lines, f.log...)
	}
	command := slices.Concat([]string{`go test -overlay "$(wlmsim overlay)"`}, gotest.BuildFlags(), []string{"-count=1 -run", gotest.Pattern(test), gotest.Package()})
	lines = append(lines, "", fmt.Sprintf("found in schedule %d", r.schedules),
		fmt.Sprintf("replay: %s='%v' %s", gotest.ScheduleVariable, f.schedule, strings.Join(command, " ")))
	return strings.Join(lines, "\n")
}

func table(steps []step) []string {
	var rows, run []steptable.Row // run: the rows of the last goroutine
	var previous choice
	for i, s := range steps {
		if s.preempted != nil {
			run = append(run, steptable.Row{First: i, Last: i, Thread: previous.String(), Text: "preempted before " + s.preempted.String()})
		}
		row := steptable.Row{First: i + 1, Last: i + 1, Thread: s.owner().String(), Text: s.describe()}
		if len(run) > 0 && run[0].Thread != row.Thread {
			rows, run = append(rows, abridge(run, maxRunRows)...), nil
		}
		run = append(run, row)
		if s.by != nil {
			previous = s.by.name
		}
	}
	rows = abridge(append(rows, abridge(run, maxRunRows)...), maxRows)
	var threads []string
	for _, row := range rows {
		if row.Thread != "" && !slices.Contains(threads, row.Thread) {
			threads = append(threads, row.Thread)
		}
	}
	return steptable.Lines(rows, threads, tableWidth)
}

// abridge replaces the rows in the middle with one, if there are more than limit.
func abridge(rows []steptable.Row, limit int) []steptable.Row {
	if len(rows) <= limit {
		return rows
	}
	from, to := limit/2, len(rows)-limit/2+1
	gap := steptable.Row{First: rows[from].First, Last: rows[to-1].Last, Text: "…"}
	return slices.Replace(rows, from, to, gap)
}

func (s step) owner() choice {
	if s.by == nil {
		return theClock
	}
	return s.by.name
}

func (s step) describe() string {
	switch {
	case s.by == nil:
		return fmt.Sprintf("moves to %v", s.elapsed)
	case s.op == opSelect:
		return fmt.Sprintf("takes ready case %d of %d", s.number, s.cases)
	case s.op == opStart && s.choice == theBody:
		return "starts"
	case s.op == opStart:
		return fmt.Sprintf("starts, from %v", s.site)
	case s.op == opTimer && s.site.line == "":
		return "starts, from a timer of package " + packageOf(s.site.callee)
	case s.op == opTimer:
		return "starts, from a timer, at " + s.site.line
	case s.op == opWake:
		return fmt.Sprintf("wakes from %v", s.site)
	}
	return s.site.String()
}
