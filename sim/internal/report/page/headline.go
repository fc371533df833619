package page

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxHeadlineBytes bounds the text of a page's distinct headlines. A result whose headline does not fit shows its
// summary instead.
const maxHeadlineBytes = maxBytes / 20

// headline is the text at the top of a result's page, in the form that page.js reads. A result has one if it has
// reproduced a known bug, or has passed with an expected failure.
type headline struct {
	// Lead introduces Statements. In a result that passed, it is the beginning of the headline.
	Lead       string      `json:"lead"`
	Statements []statement `json:"statements"`
	// Summary is shown in the list of results instead of the stored summary. It is set only for a result that
	// passed.
	Summary string `json:"summary,omitempty"`
	// KnownBug is true if Statements are known bugs, and false if only the file expects these failures.
	KnownBug bool `json:"known_bug,omitempty"`
	// BySwitch is true if a switch has turned on one of the known bugs.
	BySwitch bool `json:"by_switch,omitempty"`
	// Remark is set only if Statements are known bugs. It names the other violated invariants, which the file
	// expects to fail but no known bug explains.
	Remark string `json:"remark,omitempty"`
}

type statement struct {
	Text      string   `json:"text"`
	Schedules []string `json:"schedules,omitempty"` // the explored schedules that show it
}

// headlines has the headlines of the listed results. Many seeds of a campaign share one.
type headlines struct {
	Distinct []json.RawMessage `json:"distinct"`
	// Of maps a result's position on the page, from 1, to the index of its headline in Distinct. It omits the
	// results that have no headline, and those whose headline no longer fits into [maxHeadlineBytes].
	Of map[int]int `json:"of"`
}

func headlinesOf(listed []*result.Result) (headlines, error) {
	all, indexes, room := headlines{Of: map[int]int{}}, map[string]int{}, maxHeadlineBytes
	for i, r := range listed {
		h, ok := newHeadline(r)
		if !ok {
			continue
		}
		text, err := json.Marshal(h)
		if err != nil {
			return headlines{}, err
		}

		index, isKnown := indexes[string(text)]
		if !isKnown && len(text) > room {
			continue
		}
		if !isKnown {
			index = len(all.Distinct)
			indexes[string(text)] = index
			all.Distinct = append(all.Distinct, text)
			room -= len(text)
		}
		all.Of[i+1] = index
	}
	return all, nil
}

// newHeadline returns the headline of a result. It returns false if the result needs none besides its summary: it
// has no known bug, and either did not pass or has no expected failure.
func newHeadline(r *result.Result) (h headline, ok bool) {
	bugs, others := attributedBugs(r), otherExpectedFailures(r.Checks)
	switch {
	case r.Verdict != check.Passed && bugs != nil:
		h.Lead = "It also reproduced " + english.CountWithArticle(len(bugs), "known bug")
	case bugs != nil:
		h.Lead = "Passed, and reproduced " + english.CountWithArticle(len(bugs), "known bug")
	case r.Verdict == check.Passed && others != nil:
		h.Lead = "Passed, with " + english.CountWithArticle(len(others), "failure") + " that the file expects"
	default:
		return headline{}, false
	}

	if r.Verdict == check.Passed {
		h.Summary = result.DescribeExpectedFailures(bugs, r.Checks)
	}
	if bugs == nil {
		for _, text := range others {
			h.Statements = append(h.Statements, statement{Text: text})
		}
		return h, true
	}

	h.KnownBug, h.BySwitch = true, hasBugOfSwitch(r)
	for _, bug := range bugs {
		h.Statements = append(h.Statements, statement{bugText(bug), bug.Schedules})
	}
	// The remark names only invariants. An expectation that is marked with "fails" usually observes one of the
	// known bugs, so it would only repeat a statement. It still appears in the list of checks.
	invariants := slices.DeleteFunc(slices.Clone(r.Checks), result.Check.FromScenario)
	if violated := otherExpectedFailures(invariants); violated != nil {
		h.Remark = "As the file expects, " + english.Enumerate(violated) + "."
	}
	return h, true
}

// attributedBugs returns the known bugs of a result. If a switch has turned on a bug, the bug's sentence names that
// switch. A reader would otherwise blame the profile that the page names.
func attributedBugs(r *result.Result) []result.KnownBug {
	bugs := r.KnownBugs()
	for i, bug := range bugs {
		bugs[i].Sentence += switchSuffix(bug, r)
	}
	return bugs
}

// switchSuffix returns a text such as " (turned on by switch acquire=rollback)", or "" if r has the bug without a
// switch.
func switchSuffix(bug result.KnownBug, r *result.Result) string {
	if note := triage.SwitchNote(bug.Why, r.Profile); note != "" {
		return " (" + note + ")"
	}
	return ""
}

func hasBugOfSwitch(r *result.Result) bool {
	return slices.ContainsFunc(r.KnownBugs(), func(bug result.KnownBug) bool { return switchSuffix(bug, r) != "" })
}

// bugText describes a known bug. The caller adds the switch that has turned it on, if there is one.
func bugText(bug result.KnownBug) string {
	if bug.Provoked {
		return bug.Sentence + "; " + triage.ProvokedCaveat
	}
	return bug.Sentence
}

// otherExpectedFailures describes the failures that the file expects, with "fails" or "breaks", and that no known
// bug explains.
func otherExpectedFailures(checks []result.Check) (texts []string) {
	for _, c := range checks {
		if c.Verdict == check.ExpectedFailure && c.KnownBugs.Items() == nil {
			texts = append(texts, cmp.Or(c.Violation(), c.Name))
		}
	}
	return texts
}
