package world_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

// found returns the check with a name.
func found(t *testing.T, r *result.Result, name string) result.Check {
	t.Helper()
	for _, c := range r.Checks {
		if c.Name == name {
			return c
		}
	}
	require.Fail(t, "no such check", "%s in %+v", name, r.Checks)
	return result.Check{}
}

const leak = `
cluster: {data: 2}
users: {alice: [analyst]}
steps:
  - {at: 1s, search: one, user: alice, expect: 200}
`

func TestAKnownBugOfTheProfileIsAnExpectedFailure(t *testing.T) {
	r := run(t, leak)
	require.Equal(t, check.Passed, r.Verdict)
	require.Equal(t, check.Passed, found(t, r, "principal_stays").Verdict)

	r = run(t, "switches: {principal_carrier: header}"+leak)
	require.Equal(t, check.Passed, r.Verdict)
	require.Equal(t, check.ExpectedFailure, found(t, r, "principal_stays").Verdict)

	r = run(t, leak, func(o *world.Options) { o.Profile = "submitted" })
	require.Equal(t, check.Passed, r.Verdict)
	require.Equal(t, check.ExpectedFailure, found(t, r, "principal_stays").Verdict)
	require.Equal(t, "wlmsim run test.yaml --seed 0 --profile submitted", r.Repeat)
}

// judged returns the checks of the file's steps and expectations, with their lines.
func judged(r *result.Result) string {
	var b strings.Builder
	for _, c := range r.Checks {
		if c.Line > 0 {
			fmt.Fprintf(&b, "%d %s: %s", c.Line, c.Name, c.Verdict)
			if c.Message != "" {
				fmt.Fprintf(&b, ": %s", c.Message)
			}
			b.WriteString("\n")
		}
	}
	return b.String()
}

func TestExpectationsBesideAStep(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `steps:
  - {at: 1s, search: one, expect: [200, permit]}
  - {at: 2s, expect: [one.status == 200, one.status == 201]}
  - {at: 3s, crash: d1, for: 10s}
  - {at: 4s, expect: state.d1.version > 0}
  - {at: 5s, search: two, via: d1, expect: 200}
  - {at: 6s, search: three, via: d9, expect: 200}
  - {at: 7s, join: d9}
  - {at: 60s, search: four, via: d2, every: 20s, times: 3, expect: 200}
  - {at: 70s, crash: d2, for: 20s}
`)
	require.Equal(t, check.Failed, r.Verdict)
	require.Equal(t, `7 search: inconclusive: the step at 6s failed: node d9 has not joined yet
2 expect search one: 200: passed
2 expect search one: permit: failed: expectation failed: search one: permit is false
3 expect one.status == 200: passed
3 expect one.status == 201: failed: expectation failed at 2s: one.status is 200, expected 201
5 expect state.d1.version > 0: inconclusive: expectation cannot be evaluated at 4s: state.d1.version > 0: node d1 is down
6 expect search two: 200: failed: expectation failed: search two: status is 0, expected 200
7 expect search three: 200: inconclusive: expectation was never evaluated: its step did not run
9 expect search four: 200: failed: expectation failed: search four: status is 0, expected 200; 1 of 3 repetitions failed, at 1m20s
`, judged(r))
}

func TestExpectationsAtTheEnd(t *testing.T) {
	r := run(t, `steps:
  - {at: 1s, search: one}
expect:
  - one.status == 200
  - one.status == 429
  - never: one.status == 429
  - never: one.status == 200
  - fails: one.status == 429
  - fails: one.status == 200
`)
	require.Equal(t, check.Failed, r.Verdict)
	require.Equal(t, `4 expect one.status == 200: passed
5 expect one.status == 429: failed: expectation failed: one.status is 200, expected 429
6 never one.status == 429: passed
7 never one.status == 200: failed: expectation failed: one.status is 200, expected not 200
8 fails one.status == 429: expected failure: one.status is 200, expected 429
9 fails one.status == 200: failed: one.status == 200 is true, but is marked as an expected failure: remove fails if the bug is fixed
`, judged(r))
	holds(t, run(t, "expect: [{fails: state.m1.version == 0}]"))
}

func TestAStepAfterOneThatDoesNotEndDoesNotBegin(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `steps:
  - {at: 1s, delay: datanode.answer, node: d1, id: held}
  - {at: 2s, search: stuck, via: d1}
  - {after: held, search: next}
  - {after: stuck, expect: stuck.status == 200}
  - {after: next, at: 1s, crash: d1}
`)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, `4 search: inconclusive: the step never started: it waits for held, which has not ended by itself
6 crash: inconclusive: the step never started: it waits for next, which has not ended
5 expect stuck.status == 200: passed
`, judged(r))
}

func TestAStepThatCannotStartMakesTheRunInconclusive(t *testing.T) {
	testenv.Slow(t)
	for text, want := range map[string]string{
		"{at: 2s, delay: applier.published, node: d1}":  "delay: inconclusive: the step at 2s failed: node d1 is down",
		"{at: 2s, clock: d9, by: 1h}":                   "clock: inconclusive: the step at 2s failed: node d9 has not joined yet",
		"{at: 2s, link: [leader, m1, m2, m3], loss: 1}": "link: inconclusive: the step at 2s failed: m1 is currently the leader or the owner, so it is on two sides",
	} {
		r := run(t, "steps:\n  - {at: 1s, crash: d1}\n  - "+text+"\n  - {at: 9s, join: d9}\n")
		require.Equal(t, check.Inconclusive, r.Verdict)
		require.Equal(t, "3 "+want+"\n", judged(r))
	}
}

func TestAClusterThatLostAllDisksDoesNotSettle(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `
cluster: {data: 1}
steps:
  - {at: 1s, crash: all, for: 1s, disk: lost}
  - {at: 5s, get_groups: read, via: d1, expect: 503}
  - {at: 5s, search: one, via: d1, expect: 503}
`)
	require.Equal(t, "5 expect get_groups read: 503: passed\n6 expect search one: 503: passed\n", judged(r))
	require.Equal(t, check.Failed, found(t, r, "settles").Verdict)
}

func TestTheHistoryHasTheEventsAndTheirHash(t *testing.T) {
	r := run(t, leak, func(o *world.Options) { o.Keep = 1000 })
	kinds := map[string]int{}
	for _, e := range r.History.Events() {
		kinds[e.Kind]++
		require.NotContains(t, e.String(), "alice")
	}
	require.Equal(t, 1, kinds[history.RequestSent])
	require.Equal(t, 1, kinds[history.RequestAnswered])
	require.Equal(t, 5, kinds[history.NodeStarted])
	require.Equal(t, 1, kinds[history.Settled])
	require.Equal(t, r.TraceHash, r.History.Hash())

	r = run(t, leak, func(o *world.Options) { o.Bare = true })
	require.Nil(t, r.History)
	require.Empty(t, r.TraceHash)
	require.Equal(t, check.Passed, r.Verdict)
	require.Equal(t, check.Passed, found(t, r, "settles").Verdict)
	require.Equal(t, check.NotChecked, found(t, r, "one_outcome").Verdict)
}

func TestTheHistoryHasTheMessagesOfSearches(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 2}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, search: served, group: g, via: m1, expect: 200}
  - {at: 2s, crash: d1}
  - {at: 2001ms, search: failed, via: d2, expect: status >= 500}
`, func(o *world.Options) { o.Keep = 1000 })
	var messages []string
	for _, e := range r.History.Events() {
		if e.Sent > 0 {
			require.LessOrEqual(t, e.Sent, e.At)
			messages = append(messages, fmt.Sprintf("%s: %s %s", e.Search, e.Node, e.Words()))
		}
	}
	require.Equal(t, []string{
		"served: d2 receives a message from m1", "served: m1 receives a message from d2", // for the permit that the nodes share
		"served: d1 receives a message from m1", "served: m1 receives a message from d1", // for the only shard
		"failed: d1 never receives a message from d2",
	}, messages)
}

func TestGroupsInBoltFilesSurviveACrash(t *testing.T) {
	holds(t, run(t, `
cluster: {storage: bolt, data: 1}
steps:
  - {at: 1s, put_group: a, expect: 200}
  - {at: 2s, crash: all, for: 1s}
  - {at: 10s, get_groups: read, expect: "groups == [a]"}
`))
}

func TestTheHistoryNamesPointsInTime(t *testing.T) {
	r := run(t, `
steps:
  - {at: 1s, open_pit: point, keep_alive: 1m, expect: successful}
  - {at: 2s, end: point}
`, func(o *world.Options) { o.Keep = 1000 })
	var asked []string
	for _, e := range r.History.Events() {
		if e.Kind == history.WriteBegin {
			asked = append(asked, e.Detail)
		}
	}
	require.Equal(t, []string{"open_pit point", "end point"}, asked)
}

func TestWhatWasNotAnsweredCannotBeUsed(t *testing.T) {
	r := run(t, `steps:
  - {at: 1s, crash: d1}
  - {at: 2s, open_pit: point, keep_alive: 1m, via: d1}
  - {at: 3s, search: one, pit: point}
  - {at: 4s, end: point}
  - {at: 5s, search: first, scroll: 1m, takes: 2s}
  - {at: 6s, search: page, page_of: first}
`)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, `4 search: inconclusive: the step at 3s failed: open_pit point has not returned a point in time
5 end: inconclusive: the step at 4s failed: open_pit point has not returned a point in time
7 search: inconclusive: the step at 6s failed: search first has not returned a scroll ID
`, judged(r))
}
