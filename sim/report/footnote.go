package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/columns"
)

// A footnote explains a word or a notation for readers who have not read the manual.
type footnote string

const (
	aboutOutcomes footnote = "Each row is one outcome. The first columns are the values that the file defines in explore.observe, " +
		"by default each search's status. Later columns have the number of schedules with this outcome, " +
		"and the fewest preemptions that lead to it. A schedule is one order of the threads' steps. " +
		"A preemption stops a thread that could continue, and runs another."
	aboutRequired   footnote = `In the column "file says", "required" marks an outcome that the file expects in at least one schedule.`
	aboutBugColumn  footnote = `The column "known bug" names the invariant that one schedule of the row violates. The others may not.`
	aboutOtherBugs  footnote = `A row of "-" is a known bug for which the report has a schedule, but not that schedule's outcome.`
	aboutNotApplied footnote = `"not applied" means that the node let the search skip its group's limit, ` +
		"for example because workload management was off, or a per-user limit found no user."
	aboutSchedules footnote = `A schedule lists threads in the order in which they ran: "a×2" is two steps of thread a.`
	aboutMessages  footnote = `In a schedule, "m1>d1.gossip" or "m1>d1.raft" is the delivery of a message from m1 to d1.`
	aboutSteps     footnote = `"1/2" means 1 of 2 permits in use. "v1" is a version of the cluster state.`
	aboutTimeline  footnote = `Each row counts the searches that were sent in its period. "changes" lists what happened as the ` +
		"period began, and the faults that were still in effect."
	aboutShortened footnote = `"..." stands for the rest of a change that an earlier row has in full.`
	aboutAttempts  footnote = "These lines also count the 429s that a client retried or never saw. " +
		"The table counts each search once, by its final result."
)

// explain writes a footnote, unless the report already has it.
func (p *printer) explain(f footnote) {
	if slices.Contains(p.footnotes, f) {
		return
	}
	p.footnotes = append(p.footnotes, f)
	fmt.Fprintf(p, "  %s\n", columns.Indent("("+string(f)+")", "  ", cmp.Or(p.Width, lineWidth)))
}
