package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// A footnote explains a word or a notation for readers who have not read the manual.
type footnote string

const (
	aboutOutcomes footnote = "A schedule is one order in which the threads take their steps. " +
		"A preemption stops a thread that could continue, and runs another. " +
		"The table says how many schedules ended with each outcome, and the fewest preemptions that led to it."
	aboutExploreHelp footnote = "To learn what schedules and preemptions are, run: wlmsim help explore"
	aboutRequired    footnote = `"required" marks an outcome that satisfies a "sometimes" check of the file.`
	aboutNamedSteps  footnote = "A named step is a marked point in the node's code, such as wlm.acquired."
	aboutNoTimeouts  footnote = `"timeouts not explored" means that no response was delayed until a timeout fired.`
	aboutStall       footnote = "To explore timeouts, a schedule can have one step named cluster.stall. " +
		"In that step, all threads wait while time passes, so a response can come too late."
	aboutNotApplied footnote = `"not applied" means that the search was not checked against its group's concurrency limit. ` +
		"For example, a resource limit had already rejected it, workload management was off, a per-user limit found no user, or no node could own a shared limit."
	aboutSchedules footnote = `A schedule lists the threads as they ran. "a×2" is two steps of thread a.`
	aboutMessages  footnote = `"m1>d1.gossip" or "m1>d1.raft" is a step that delivers a message from m1 to d1.`
	aboutSteps     footnote = `"1/2" means 1 of 2 permits in use. "v1" is a version of the cluster state.`
	aboutLag       footnote = `"lag" lasts from publishing a cluster state until all listeners have run.`
	aboutTimeline  footnote = "Each row counts the searches that were sent in its period."
	aboutRunHelp   footnote = "To learn how to read this table, run: wlmsim help run"
	aboutShortened footnote = `"..." shortens a description that an earlier row has in full.`
	aboutAttempts  footnote = "The explanations above also count the 429s that led to a backoff, or that no client saw. " +
		"The tables count each search once, by its final result."
)

// explainTerms writes the last footnotes of a report. They say which code each profile imitates, unless that is a
// version of OpenSearch. For an exploration that has passed, a footnote only points to the help.
func (p *printer) explainTerms(results []*result.Result) {
	profiles := wlm.Profiles()
	for _, r := range results {
		if p.leavesTermsToHelp(r) {
			p.explain(aboutExploreHelp)
			continue
		}
		for _, profile := range profiles {
			if profile.Name == r.Profile && !profile.IsOpenSearch() {
				p.explain(footnote(profile.About))
			}
		}
	}
}

// explainNamedSteps writes a footnote for each named step, such as wlm.acquired, that occurs in the texts. The
// footnote says which point in the node's code the step marks.
func (p *printer) explainNamedSteps(texts []string) {
	words := strings.Fields(strings.Join(texts, " "))
	for _, step := range probe.Steps() {
		if slices.Contains(words, string(step)) {
			p.explain(footnote(fmt.Sprintf("%s names a point in the node's code: %s.", step, step.About())))
		}
	}
}

// explain writes a footnote, unless the report already has it.
func (p *printer) explain(f footnote) {
	if slices.Contains(p.footnotes, f) {
		return
	}
	p.footnotes = append(p.footnotes, f)
	fmt.Fprintf(p, "  %s\n", columns.Indent("("+string(f)+")", "  ", cmp.Or(p.Width, lineWidth)))
}
