package report

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// This file keeps a report from looking like a pass if --fail-on-warning has failed its command. CI services
// and wlmsim merge see a report without the exit code.
//
// The warnings of a run are in its result. A "stray" warning is in no run's result, such as the warning about a
// skipped file, or any warning of a shard without runs. [CampaignWarnings] adds one inconclusive result for those,
// and [SplitWarnings] takes it out again:
//
//	c := CampaignWarnings{Command: "wlmsim run suite --fail-on-warning"}
//	c.Add("suite/typo.yml", result.Warning{Message: "skipped"})
//	all := append(runs, c.Stray(runs)...)
//	runs, c.Warnings = SplitWarnings(all)

// warningsCheck is the name of the only check in the extra result that carries a campaign's warnings.
const warningsCheck = "warnings"

// CampaignWarnings has the warnings that a command has found in its files before it ran any of them. A nil pointer
// stands for a command without --fail-on-warning, and adds no result to a report.
type CampaignWarnings struct {
	Command string // the command line that repeats the campaign
	// Each of the Warnings has its file's path as the Subject, and at the start of the Message. Line is not set,
	// because a report would take it for a line in the file of the extra result.
	Warnings []result.Warning
}

// Add records warnings about a file.
func (c *CampaignWarnings) Add(file string, warnings ...result.Warning) {
	for _, w := range warnings {
		place := file
		if w.Line > 0 {
			place = fmt.Sprintf("%s:%d", file, w.Line)
		}
		c.Warnings = append(c.Warnings, result.Warning{Message: place + ": " + w.Message, Subject: file, Static: true})
	}
}

// Stray returns an extra, inconclusive result that carries those of the campaign's warnings that are in no run's
// result. It returns nil if there are no such warnings.
func (c *CampaignWarnings) Stray(runs []*result.Result) []*result.Result {
	if c == nil || len(c.Warnings) == 0 {
		return nil
	}
	stray := slices.Clone(c.Warnings)
	inRuns := map[result.Warning]bool{}
	for _, w := range warningsOf(runs) {
		inRuns[w] = true
	}
	return c.resultWith(slices.DeleteFunc(stray, func(w result.Warning) bool { return inRuns[w] }))
}

// StrayOrFirst is like [CampaignWarnings.Stray], for a report whose reader may see only its title or its last line. If
// there is no stray warning and all runs have passed, it returns a result with the first of the runs' own warnings.
// Otherwise that title or line would say that everything passed.
func (c *CampaignWarnings) StrayOrFirst(runs []*result.Result) []*result.Result {
	stray := c.Stray(runs)
	notPassed := func(r *result.Result) bool { return r.Verdict != check.Passed }
	if c == nil || stray != nil || slices.ContainsFunc(runs, notPassed) {
		return stray
	}
	own := warningsOf(runs)
	return c.resultWith(own[:min(1, len(own))])
}

func warningsOf(runs []*result.Result) []result.Warning {
	var all CampaignWarnings
	for _, r := range runs {
		all.Add(r.File, r.Warnings...)
	}
	return all.Warnings
}

func (c *CampaignWarnings) resultWith(warnings []result.Warning) []*result.Result {
	if len(warnings) == 0 {
		return nil
	}
	r := &result.Result{File: triage.CampaignFile, Profile: "all runs", Repeat: c.Command}
	r.Warn(warnings...)
	message := "--fail-on-warning: " + r.Warnings[0].Message
	if others := len(r.Warnings) - 1; others > 0 {
		message += fmt.Sprintf(" (and %d more)", others)
	}
	r.Add(result.Check{Name: warningsCheck, Verdict: check.Inconclusive, Message: message})
	return []*result.Result{r}
}

// SplitWarnings separates the results of runs from the warnings of the results that a [CampaignWarnings] has added.
func SplitWarnings(results []*result.Result) (runs []*result.Result, warnings []result.Warning) {
	for _, r := range results {
		if r.File == triage.CampaignFile && len(r.Checks) == 1 && r.Checks[0].Name == warningsCheck {
			warnings = append(warnings, r.Warnings...)
		} else {
			runs = append(runs, r)
		}
	}
	return runs, warnings
}
