package diff

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// change says how a result's verdict and checks in the second folder compare with those in the first. The constants
// are in the order in which the report lists them, regressions first.
type change int

const (
	nowFails change = iota
	failsAnotherCheck
	nowInconclusive
	hasNewExpectedFailure
	stillFails
	stillInconclusive
	nowPasses
	stillPasses
)

// isRegression reports whether a result has a problem that it did not have in the first folder.
func (c change) isRegression() bool { return c < stillFails }

// words returns what a summary says of n results with this change, as in "2 now fail".
func (c change) words(n int) string {
	forms := [...]struct{ singular, plural string }{
		nowFails:              {"now fails", "now fail"},
		failsAnotherCheck:     {"now fails another check", "now fail another check"},
		nowInconclusive:       {"is now inconclusive", "are now inconclusive"},
		hasNewExpectedFailure: {"has a new expected failure", "have a new expected failure"},
		stillFails:            {"still fails", "still fail"},
		stillInconclusive:     {"is still inconclusive", "are still inconclusive"},
		nowPasses:             {"now passes", "now pass"},
		stillPasses:           {"still passes", "still pass"},
	}[c]
	if n == 1 {
		return forms.singular
	}
	return forms.plural
}

// change classifies how the second result of a pair differs from the first. If the change is failsAnotherCheck or
// hasNewExpectedFailure, worseCheck is the label of a check that has become worse. Otherwise it is empty.
func (p *pair) change() (c change, worseCheck string) {
	before, now := p.a.Verdict, p.b.Verdict
	switch {
	case now == check.Failed && before != now:
		return nowFails, ""
	case now == check.Inconclusive && before != now:
		return nowInconclusive, ""
	case before != now:
		return nowPasses, ""
	case now == check.Inconclusive:
		return stillInconclusive, ""
	case now == check.Failed:
		if label := p.checkThatBecame(check.Failed); label != "" {
			return failsAnotherCheck, label
		}
		return stillFails, ""
	}
	if label := p.checkThatBecame(check.ExpectedFailure); label != "" {
		return hasNewExpectedFailure, label
	}
	return stillPasses, ""
}

// checkThatBecame returns the label of a check that has the given verdict in the second result but not in the
// first, or "" if there is none.
func (p *pair) checkThatBecame(verdict check.Verdict) string {
	hasVerdict := func(c result.Check) bool { return c.Verdict == verdict }
	if !slices.ContainsFunc(p.b.Checks, hasVerdict) {
		return ""
	}
	before, now := checksOf(p.a), checksOf(p.b)
	for _, label := range slices.Sorted(maps.Keys(now)) {
		earlier, isInBoth := before[label]
		// Skip a check that may merely have another label in the first result. Version 1 of the JSON format spells
		// expectations differently.
		mayBeRenamed := !isInBoth && p.a.Migrated != p.b.Migrated
		if hasVerdict(now[label]) && !hasVerdict(earlier) && !mayBeRenamed {
			return label
		}
	}
	return ""
}
