package check_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// at returns an event of the first incarnation of node m1.
func at(step probe.Step, search string, more ...func(*history.Event)) history.Event {
	e := history.Event{Kind: string(step), Node: "m1", Incarnation: 1, Search: search, Group: "g"}
	for _, set := range more {
		set(&e)
	}
	return e
}

// These functions set fields of events.
func bucket(b uint64) func(*history.Event) { return func(e *history.Event) { e.Bucket = b } }
func fill(held, limit int) func(*history.Event) {
	return func(e *history.Event) { e.Held, e.Limit = held, limit }
}
func version(v uint64) func(*history.Event)    { return func(e *history.Event) { e.Version = v } }
func listener(l string) func(*history.Event)   { return func(e *history.Event) { e.Listener = l } }
func detail(d string) func(*history.Event)     { return func(e *history.Event) { e.Detail = d } }
func inIncarnation(n int) func(*history.Event) { return func(e *history.Event) { e.Incarnation = n } }
func onNode(name string) func(*history.Event)  { return func(e *history.Event) { e.Node = name } }
func ofGroup(name string) func(*history.Event) { return func(e *history.Event) { e.Group = name } }

func acquired(search string, held, limit int) history.Event {
	return at(probe.Acquired, search, bucket(7), fill(held, limit))
}
func merged(search string) history.Event   { return at(probe.Merged, search, bucket(7)) }
func released(search string) history.Event { return at(probe.Released, search, bucket(7)) }
func read(search string) history.Event     { return at(probe.CoordinatorRead, search, fill(0, 1)) }
func rejected(search string) history.Event {
	return at(probe.Rejected, search, bucket(7), fill(1, 1), detail("group"))
}
func counted(search, on string) history.Event {
	return at(probe.Counted, search, bucket(7), fill(1, 1), detail(on))
}
func sent(search string) history.Event {
	return history.Event{Kind: history.RequestSent, Node: "m1", Search: search, Detail: history.PrincipalKey("bob", []string{"analyst"})}
}
func answered(search string, code int) history.Event {
	return history.Event{Kind: history.RequestAnswered, Node: "m1", Search: search, Status: code}
}

// admittedRun and refusedRun return all events of one search.
func admittedRun(search string) []history.Event {
	return []history.Event{
		sent(search), read(search), at(probe.AcquireBegin, search, bucket(7), detail("group")), acquired(search, 1, 1),
		at(probe.FannedOut, search, bucket(7)), merged(search), released(search), answered(search, 200),
	}
}
func refusedRun(search string) []history.Event {
	return []history.Event{
		sent(search), read(search), at(probe.AcquireBegin, search, bucket(7), detail("group")),
		rejected(search), counted(search, "g"), answered(search, 429),
	}
}

// countersOf returns the counters of the first incarnation of node m1.
func countersOf(completed, throttled, uncounted uint64, stats ...wlm.GroupStats) check.Incarnation {
	return check.Incarnation{
		Node: "m1", Number: 1, Stats: stats,
		Outcomes: []coordinator.GroupOutcomes{{Group: "g", Completed: completed, Throttled: throttled, Uncounted: uncounted}},
	}
}

func throttledOf(group string, n uint64) wlm.GroupStats {
	return wlm.GroupStats{ID: group, Throttled: n}
}

func facts(incarnations ...check.Incarnation) *check.Facts {
	if incarnations == nil {
		incarnations = []check.Incarnation{}
	}
	return &check.Facts{Incarnations: incarnations}
}

func events(parts ...any) []history.Event {
	var all []history.Event
	for _, p := range parts {
		switch p := p.(type) {
		case history.Event:
			all = append(all, p)
		case []history.Event:
			all = append(all, p...)
		}
	}
	for i := range all {
		all[i].Seq, all[i].At = uint64(i)+1, time.Duration(i)*time.Millisecond
	}
	return all
}

// runCheck runs one check over events and facts.
func runCheck(s wlm.Switches, name scenario.Invariant, events []history.Event, f *check.Facts) check.Result {
	set := check.NewSet(s, name)
	observeAll(set, events)
	return set.Finish(f)[0]
}

// idle stands for a result that is not checked because the invariant had nothing to check.
const idle check.Verdict = "idle"

func verdictOf(r check.Result) check.Verdict {
	if r.Idle && r.Verdict == check.NotChecked {
		return idle
	}
	return r.Verdict
}

// testCase is a history with the expected result of a check.
type testCase struct {
	name     string
	switches wlm.Switches
	events   []history.Event
	facts    *check.Facts
	want     check.Verdict
	message  string // the result's message starts with it
}

func testAll(t *testing.T, invariant scenario.Invariant, rows []testCase) {
	t.Helper()
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			if row.facts == nil {
				row.facts = &check.Facts{}
			}
			r := runCheck(row.switches, invariant, row.events, row.facts)
			require.Equal(t, string(invariant), r.Name)
			require.Equal(t, row.want, verdictOf(r), r.Message)
			require.Equal(t, row.want == check.Failed || row.want == check.ExpectedFailure, r.Summary != "")
			require.Equal(t, row.want == check.ExpectedFailure, r.KnownBugs != check.List{})
			require.True(t, strings.HasPrefix(r.Message, row.message), r.Message)
			require.Equal(t, row.want == check.Passed, r.Message == "")
			require.Equal(t, r.Message == "" || r.Idle, row.message == "", r.Message)
		})
	}
}
