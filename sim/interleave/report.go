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
	tableWidth  = 120
	maxRunRows  = 8   // for consecutive steps of one goroutine
	maxNodeRows = 4   // for those within a node, which must not crowd out the steps of its plugin
	maxRows     = 120 // in all
)

// report describes a failure.
func (r result) report(test string) string {
	f := r.failure
	lines := []string{f.kind + ": " + f.text}
	if f.kind == unexplorable {
		return lines[0]
	}
	for _, hint := range f.hints {
		lines = append(lines, "", hint)
	}
	if len(f.steps) > 0 {
		lines = append(lines, "", "step by step:")
		lines = append(lines, table(f.steps)...)
	}
	if len(f.log) > 0 {
		lines = append(lines, "", "log of this schedule:")
		lines = append(lines, f.log...)
	}
	command := slices.Concat([]string{testCommand()}, gotest.BuildFlags(), []string{"-count=1 -run", gotest.Pattern(test), gotest.Package()})
	lines = append(lines, "", fmt.Sprintf("found in schedule %d", r.schedules),
		fmt.Sprintf("replay: %s='%v' %s", gotest.ScheduleVariable, f.schedule, strings.Join(command, " ")))
	return strings.Join(lines, "\n")
}

func table(steps []step) []string {
	var rows []steptable.Row
	for first := 0; first < len(steps); {
		end := first + 1
		for end < len(steps) && steps[end].sharesRowsWith(steps[first]) {
			end++
		}
		limit := maxRunRows
		if steps[first].inNode() {
			limit = maxNodeRows
		}
		rows = append(rows, abridge(rowsOf(steps, first, end), limit)...)
		first = end
	}
	rows = abridge(rows, maxRows)
	var threads []string
	for _, row := range rows {
		if row.Thread != "" && !slices.Contains(threads, row.Thread) {
			threads = append(threads, row.Thread)
		}
	}
	return steptable.Lines(rows, threads, tableWidth)
}

func (s step) sharesRowsWith(first step) bool {
	return s.folded == first.folded && (s.folded != "" || s.by == first.by && s.inNode() == first.inNode())
}

func (s step) inNode() bool { return s.site != nil && s.site.inNode }

// rowsOf returns the rows of steps[first:end], which belong to one goroutine or are folded.
func rowsOf(steps []step, first, end int) (rows []steptable.Row) {
	if steps[first].folded != "" {
		return []steptable.Row{{First: first + 1, Last: end, Text: steps[first].folded}}
	}
	owner := steps[first].owner().String()
	for i := first; i < end; i++ {
		rows = append(rows, steptable.Row{First: i + 1, Last: i + 1, Thread: owner, Text: steps[i].describe()})
	}
	if end < len(steps) && steps[end].preempted != nil && steps[first].by != nil {
		rows = append(rows, steptable.Row{First: end, Last: end, Thread: owner, Text: "preempted before " + steps[end].preempted.String()})
	}
	return rows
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
