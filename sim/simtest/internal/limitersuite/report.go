package limitersuite

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
)

// maxTimelineRows limits the events that a report shows.
const maxTimelineRows = 24

// fail ends the test with the report of a failed case: the broken rule, the events, and the command that replays them.
func (s *suite) fail(c testCase, f *gotest.CaseFailure) {
	s.cases.Helper()
	mark := f.Mark
	if mark == nil { // The schedule hangs, so it is still the current one.
		mark = s.mark()
	}
	at := mark.(position)

	paragraphs := describeFailure(f)
	if v := at.ledger.broken; v != nil && f.Asserted {
		paragraphs, at.events = []string{s.explain(c, at.ledger, v)}, v.when.order
		if _, blocked, ok := strings.Cut(f.Text, "\n\n"); ok && (v.rule == ruleCancels || v.rule == ruleSurvives) {
			paragraphs = append(paragraphs, blocked) // This says where the goroutines that never ended are blocked.
		}
	}
	if timeline := at.ledger.timeline(at.events); timeline != "" {
		paragraphs = append(paragraphs, timeline)
	}
	if f.Table != "" {
		paragraphs = append(paragraphs, "it failed in this order of steps:\n"+f.Table)
	}
	s.cases.Fatalf("%s\n\nreplay: %s='%s' %s", strings.Join(paragraphs, "\n\n"), CaseVariable, c, f.Replay)
}

// describeFailure returns the paragraphs about a failure that package interleave has found, such as a panic.
func describeFailure(f *gotest.CaseFailure) []string {
	paragraphs := slices.Concat([]string{f.Text}, f.Hints)
	if !f.Unexplorable {
		paragraphs[0] = fmt.Sprintf("%v\n%s", ruleSurvives, f.Text)
	}
	if strings.Contains(strings.Join(paragraphs, " "), "test body") {
		paragraphs = append(paragraphs, `"The test body" is one case. It includes the calls of your function that returns the plugin, and of LimiterOptions.Reset.`)
	}
	return paragraphs
}

// explain describes the violation in the ledger of a failed case.
func (s *suite) explain(c testCase, l *ledger, v *violation) string {
	lines := []string{v.rule.String(), v.detail}
	hadRoom := v.rule == ruleGrants || v.rule == ruleWakes
	switch {
	case hadRoom && l.lostPermit: // The denial or the wait is only the first sign of that.
		lines = []string{ruleReturns.String(), v.detail, "That still happened after all searches had ended, so a permit is lost."}
	case hadRoom && l.withheldWhenIdle:
		lines = append(lines, "That still happened after all searches had ended, so a permit may be lost or miscounted.")
	}

	mayBeIntended := !l.holdsBack && (hadRoom || v.rule == ruleReturns || v.rule == ruleQueues)
	if change, changed := l.lastLimitChange(v.when); changed && v.rule <= ruleQueues {
		lines = append(lines, change.String())
		// HoldsBack suits a limiter that adopts a new limit slowly, but does not help one that ignores it.
		mayBeIntended = mayBeIntended && s.passesIfHoldingBack(c)
	}
	if mayBeIntended {
		lines = append(lines, "Only if that is intended, as in an adaptive limiter, set LimiterOptions.HoldsBack. It hides some bugs.")
	}
	return strings.Join(lines, "\n")
}

func (c limitChange) String() string {
	direction := "lowered"
	if c.isRaise() {
		direction = "raised"
	}
	return fmt.Sprintf("The limit of %s was %s from %d to %d: %v has read the old limit, and %v the new one.",
		c.newer.bucketName(), direction, c.older.limit, c.newer.limit, c.older, c.newer)
}

// passesIfHoldingBack reports whether a failed case would pass with the option HoldsBack.
func (s *suite) passesIfHoldingBack(c testCase) bool {
	s.cases.Helper()
	s.HoldsBack = true
	defer func() { s.HoldsBack = false }()
	return s.explore(c, false, maxCaseWork) == nil
}

// timeline describes the given number of events, from the first on.
func (l *ledger) timeline(events int) string {
	type row struct {
		stamp
		text string
	}
	var rows []row
	shown := func(s stamp) bool { return s.happened() && s.order <= events }
	follows := func(s, earlier stamp) bool { return shown(s) && s.order == earlier.order+1 && s.at == earlier.at }
	add := func(s stamp, format string, args ...any) {
		if shown(s) {
			rows = append(rows, row{s, fmt.Sprintf(format, args...)})
		}
	}

	add(l.crashed, "the node crashes")
	for _, u := range l.updates {
		add(u.published, "%s", u.what)
		if !follows(u.notified, u.published) {
			add(u.notified, "the listeners have learned that %s", u.what)
		}
	}
	for _, c := range l.calls {
		request := fmt.Sprintf("%v%s calls Acquire for %s with limit %d", c, c.unusualUser(), c.bucketName(), c.limit)
		if c.deadline > 0 {
			request += fmt.Sprint(" and a deadline at ", c.deadline)
		}
		result := "gets no permit"
		if c.granted {
			result = "gets a permit"
		} else if c.deadline > 0 && c.deadline <= c.returned.at {
			result = "reaches its deadline"
		}
		if follows(c.returned, c.began) {
			add(c.returned, "%s, and %s", request, result)
		} else {
			add(c.began, "%s", request)
			add(c.returned, "%v %s", c, result)
		}
		add(c.cancelled, "%v is cancelled", c)
		add(c.releasing, "%v releases its permit", c)
	}
	slices.SortFunc(rows, func(a, b row) int { return a.order - b.order })

	var lines []string
	for _, r := range rows {
		lines = append(lines, fmt.Sprintf("%10v  %s", r.at, r.text))
	}
	if omitted := len(lines) - maxTimelineRows; omitted > 1 {
		lines = slices.Replace(lines, maxTimelineRows/2, maxTimelineRows/2+omitted, fmt.Sprintf("%10s  %d more events", "…", omitted))
	}
	return strings.Join(lines, "\n")
}
