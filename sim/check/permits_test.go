package check_test

import (
	"bytes"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestPermitsBounded(t *testing.T) {
	const over = "a bucket's permit count was zero or over the limit after an acquire: "
	const many = "a bucket had more concurrent searches than its limit allows: "
	const twice = "a search released a permit that it did not hold: "
	const other = "a search was checked against a different limit from the one it read: "
	sees := func(search string, v uint64, limit int) history.Event {
		return at(probe.CoordinatorRead, search, version(v), fill(0, limit))
	}
	judgedIn := func(v uint64, e history.Event) history.Event {
		e.Version = v
		return e
	}

	testAll(t, scenario.PermitsBounded, []testCase{
		{name: "nothing happened", want: idle},
		{name: "up to the limit", events: events(acquired("a", 1, 2), acquired("b", 2, 2), merged("a"), released("a"), acquired("c", 2, 2)), want: check.Passed},
		{name: "the throttle counts one more than the limit", events: events(acquired("a", 3, 2)), want: check.Failed, message: over},
		{name: "the throttle counts none", events: events(acquired("a", 0, 2)), want: check.Failed, message: over},
		{name: "the throttle does not count the other search", events: events(acquired("a", 1, 1), acquired("b", 1, 1)), want: check.Failed, message: many},
		{name: "the other may have released its permit before the event", events: events(acquired("a", 1, 1), merged("a"), acquired("b", 1, 1), released("a")), want: check.Passed},
		{name: "a lower limit does not affect running searches", events: events(acquired("a", 1, 5), acquired("b", 2, 5), acquired("c", 3, 5), merged("a"), released("a"), merged("b"), released("b"), acquired("d", 2, 2)), want: check.Passed},
		{name: "a late event with an older limit", events: events(acquired("b", 2, 5), acquired("a", 1, 1)), want: check.Passed},
		{name: "a higher limit of a search that has ended",
			events: events(acquired("a", 1, 5), merged("a"), released("a"), acquired("b", 1, 1), acquired("c", 1, 1)), want: check.Failed, message: many},
		{name: "buckets are apart", events: events(acquired("a", 1, 1), at(probe.Acquired, "b", bucket(8), fill(1, 1))), want: check.Passed},
		{name: "nodes are apart", events: events(acquired("a", 1, 1), at(probe.Acquired, "b", bucket(7), fill(1, 1), onNode("m2"))), want: check.Passed},
		{name: "incarnations are apart", events: events(acquired("a", 1, 1), at(probe.Acquired, "b", bucket(7), fill(1, 1), inIncarnation(2))), want: check.Passed},
		{name: "released twice", events: events(acquired("a", 1, 1), merged("a"), released("a"), released("a")), want: check.Failed, message: twice},
		{name: "released without a permit", events: events(released("a")), want: check.Failed, message: twice},
		{name: "a search without a permit", events: events(at(probe.Merged, "a"), at(probe.Released, "a")), want: idle},
		{name: "released without a merge", events: events(acquired("a", 1, 1), released("a"), acquired("b", 1, 1)), want: check.Passed},
		{name: "by the limit that was read", events: events(sees("a", 5, 2), judgedIn(5, acquired("a", 1, 2))), want: check.Passed},
		{name: "by another limit", events: events(sees("a", 5, 2), judgedIn(5, acquired("a", 1, 1))), want: check.Failed, message: other},
		{name: "by another version", events: events(sees("a", 5, 2), judgedIn(6, rejected("a"))), want: check.Failed, message: other},
		{name: "two searches with one name", events: events(acquired("a", 1, 1), acquired("a", 2, 3), merged("a"), released("a"), merged("a"), released("a")), want: check.Passed},
	})
}

func TestAPermitIsReleasedOnce(t *testing.T) {
	again := countersOf(1, 0, 0)
	again.ReleasedAgain = 2
	testAll(t, scenario.PermitsReturn, []testCase{
		{name: "once", events: events(admittedRun("a")), facts: facts(countersOf(1, 0, 0)), want: check.Passed},
		{name: "twice", events: events(admittedRun("a")), facts: facts(again), want: check.Failed, message: "a permit was released twice: node m1 counted 2 double releases"},
	})
}

func TestNoPanic(t *testing.T) {
	var log bytes.Buffer
	var caught []history.Event
	l := check.PanicLog(slog.New(slog.NewTextHandler(&log, nil)), func(what string) {
		caught = append(caught, history.Event{Kind: history.Panicked, Node: "m1", Incarnation: 1, Detail: what})
	})
	l.Error("a search failed", "error", "no panic")
	require.Empty(t, caught)
	l.With("node", "m1").Error("a panic was caught", "in", "a search", "panic", "why")
	require.Equal(t, 2, strings.Count(log.String(), "level=ERROR"), "what is logged stays logged")
	func() {
		defer func() {
			l.Error("a panic was caught", "panic", recover(), "stack", string(debug.Stack()))
		}()
		var none []int
		_ = none[len(caught)]
	}()
	require.Regexp(t, `^a panic was caught: runtime error: index out of range .*, in check/permits_test\.go:\d+$`, caught[1].Detail)
	testAll(t, scenario.NoPanic, []testCase{
		{name: "none", events: events(admittedRun("a")), want: check.Passed},
		{name: "one", events: caught[:1], want: check.Failed, message: "a node panicked: node m1: a panic was caught: why"},
	})
}

// naive is a simple model of permitsBounded: it keeps a list of all permits and looks
// at all of them at each event.
type naive struct {
	held   []history.Event
	merged map[string]bool
	failed bool
}

func (n *naive) observe(e history.Event) {
	switch probe.Step(e.Kind) {
	case probe.Acquired:
		n.failed = n.failed || e.Held < 1 || e.Held > e.Limit
		n.held = append(n.held, e)
		sure, most := 0, 0
		for _, h := range n.held {
			if h.Bucket == e.Bucket && !n.merged[h.Search] {
				sure, most = sure+1, max(most, h.Limit)
			}
		}
		n.failed = n.failed || sure > most
	case probe.Merged:
		n.merged[e.Search] = true
	case probe.Released:
		kept := n.held[:0:0]
		for _, h := range n.held {
			if h.Search != e.Search {
				kept = append(kept, h)
			}
		}
		n.failed = n.failed || len(kept) == len(n.held)
		n.held = kept
		delete(n.merged, e.Search)
	}
}

func TestPermitsBoundedAgainstAListOfAllPermits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		model := naive{merged: map[string]bool{}}
		var stream []history.Event
		stage, home := map[string]int{}, map[string]uint64{}
		for range rapid.IntRange(0, 30).Draw(t, "events") {
			name := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "search")
			e := history.Event{}
			switch stage[name] {
			case 0:
				home[name] = rapid.Uint64Range(1, 2).Draw(t, "bucket")
				limit := rapid.IntRange(1, 3).Draw(t, "limit")
				e = at(probe.Acquired, name, bucket(home[name]), fill(rapid.IntRange(1, limit).Draw(t, "held"), limit))
			case 1:
				e = at(probe.Merged, name, bucket(home[name]))
			default:
				e = at(probe.Released, name, bucket(home[name]))
			}
			stage[name] = (stage[name] + 1) % 3
			model.observe(e)
			stream = append(stream, e)
		}

		want := check.Passed
		if model.failed {
			want = check.Failed
		} else if !slices.ContainsFunc(stream, func(e history.Event) bool { return e.Kind == string(probe.Acquired) }) {
			want = idle
		}

		r := runCheck(wlm.Switches{}, scenario.PermitsBounded, stream, &check.Facts{})
		require.Equal(t, want, verdictOf(r), r.Message)
	})
}

func TestPermitsReturn(t *testing.T) {
	idle := countersOf(1, 0, 0)
	running, left, second := idle, idle, idle
	running.Running = 2
	left.Permits = []wlm.GroupPermits{{Group: "g", Buckets: 1, Held: 3}}
	second.Number = 2
	testAll(t, scenario.PermitsReturn, []testCase{
		{name: "all back", events: events(admittedRun("a")), facts: facts(idle), want: check.Passed},
		{name: "facts are missing", want: check.NotChecked, message: "the nodes' permits were not read"},
		{name: "a search is still running", facts: facts(running), want: check.Inconclusive, message: "searches are still running on node m1"},
		{name: "a bucket is left", facts: facts(left), want: check.Failed, message: "permits are still held although no search is running: node m1 still counts 3 permits in 1 bucket of group g"},
		{name: "the throttle has lost a permit", events: events(acquired("a", 1, 1)), facts: facts(idle), want: check.Failed,
			message: "a finished search never released its permit: search \"a\" (bucket 0000000000000007, node m1)"},
		{name: "of an incarnation without facts", events: events(acquired("a", 1, 1)), facts: facts(second), want: check.Passed},
		{name: "permits left on one node while another is busy", facts: facts(running, func() check.Incarnation { l := left; l.Node = "m2"; return l }()),
			want: check.Failed, message: "permits are still held although no search is running: node m2"},
	})
}
