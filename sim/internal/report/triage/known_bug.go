package triage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// ProvokedCaveat is appended to the sentence about a known bug if wlmsim's fast failure detection may have provoked
// the bug.
const ProvokedCaveat = "wlmsim's fast failure detection may have provoked this, so run it again with failure_detection: opensearch under cluster"

// BugSentence states a known bug that a run of the given profile has reproduced, and says whether the bug is
// OpenSearch's, the profile's or a switch's; see [bugLabel]. If bug.Provoked is set, it leaves that attribution
// out, and adds [ProvokedCaveat].
func BugSentence(bug result.KnownBug, profile string) string {
	if bug.Provoked {
		return "known bug: " + bug.Sentence + "; " + ProvokedCaveat
	}
	return bugLabel(bug.Why, profile) + ": " + bug.Sentence
}

// isProvoked reports whether fast failure detection may have provoked the given known bug of a check.
func isProvoked(c *result.Check, bug string) bool {
	return slices.Contains(c.FastDetectionBugs.Items(), bug)
}

// BugSentence describes the entry's known bug.
func (e *Entry) BugSentence() string {
	bug := result.KnownBug{Why: e.Bug, Sentence: check.DescribeBug(e.Bug, e.Invariants()...), Provoked: isProvoked(&e.Check, e.Bug)}
	return BugSentence(bug, e.Runs[0].Profile)
}

// bugLabel returns a label such as "known bug of OpenSearch". A bug is attributed to OpenSearch only if one of
// its versions has it. Any other bug is attributed to the run's profile, or else to the switches that were set on top of
// that profile.
func bugLabel(bug, profile string) string {
	if isInOpenSearch(bug) {
		return "known bug of OpenSearch"
	}
	if profileHasBug(profile, bug) {
		return fmt.Sprintf("known bug of profile %q", profile)
	}
	if note := SwitchNote(bug, profile); note != "" {
		return "known bug, " + note
	}
	return "known bug" // The result is from an earlier release, which worded the bug differently.
}

// SwitchNote names the switches that have turned on a bug in a run of the given profile, as in "turned on by switch
// acquire=rollback". It returns "" if that profile or OpenSearch has the bug without any switch.
func SwitchNote(bug, profile string) string {
	if !IsUnreleased(bug) || profileHasBug(profile, bug) {
		return ""
	}
	switch settings := switchesBehind(bug); len(settings) {
	case 0:
		return ""
	case 1:
		return "turned on by switch " + settings[0]
	default:
		return "turned on by switches " + strings.Join(settings, " and ")
	}
}

// switchesBehind returns the switch settings that a bug needs, such as "acquire=rollback". It takes a profile that has
// the bug, resets its switches one at a time, and returns those without which the bug is gone.
func switchesBehind(bug string) (settings []string) {
	affected := profilesWith(bug)
	if affected == nil {
		return nil
	}
	switches := affected[0].Switches
	for _, name := range switches.Names() {
		fixed, err := switches.With(name, switches.Values(name)[0])
		if err == nil && !hasBug(fixed, bug) {
			settings = append(settings, name+"="+switches.Get(name))
		}
	}
	return settings
}

// IsUnreleased reports whether a bug was in the pull request that adds throttling, but was fixed before that became
// part of OpenSearch.
func IsUnreleased(bug string) bool { return profilesWith(bug) != nil && !isInOpenSearch(bug) }

func isInOpenSearch(bug string) bool {
	return slices.ContainsFunc(profilesWith(bug), wlm.Profile.IsOpenSearch)
}

func profilesWith(bug string) (affected []wlm.Profile) {
	for _, p := range wlm.Profiles() {
		if hasBug(p.Switches, bug) {
			affected = append(affected, p)
		}
	}
	return affected
}

func profileHasBug(profile, bug string) bool {
	switches, _ := wlm.SwitchesOf(profile) // A stored result may name an unknown profile, which then has no bugs.
	return hasBug(switches, bug)
}

func hasBug(s wlm.Switches, why string) bool {
	return slices.ContainsFunc(check.KnownBugs(s), func(b check.KnownBug) bool { return b.Why == why })
}

// Invariants returns the names of the checks that the entry's known bug has broken.
func (e *Entry) Invariants() (names []string) {
	for _, r := range e.Runs {
		for _, one := range ofRun(r) {
			if one.Bug == e.Bug && !slices.Contains(names, one.Check.Name) {
				names = append(names, one.Check.Name)
			}
		}
	}
	return names
}
