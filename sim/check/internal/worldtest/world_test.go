package worldtest

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestMain(m *testing.M) {
	testenv.UseOneProcessor()
	goleak.VerifyTestMain(m)
}

// idle stands for a result that is not checked because the invariant had nothing to check.
const idle check.Verdict = "idle"

func verdictOf(r check.Result) check.Verdict {
	if r.Idle && r.Verdict == check.NotChecked {
		return idle
	}
	return r.Verdict
}

// windows is a scenario in which every known bug of a node can show. First a group is
// enforced before it has counters. Then a rejection is counted while the map of
// counters changes, users with commas in their names search at the same time, and a
// node crashes. One group is changed and read from time to time.
const windows = `cluster: {data: 2}
groups: {users: {node_limit: 1, by: username}}
load: {some: {user: alice, group: users, rate: 20/s, for: 30s}}
steps:
  - {at: 5s, delay: applier.published, node: d2, for: 2s}
  - {at: 5s, put_group: late, node_limit: 1}
  - {at: 6s, search: a1, user: bob, group: late, via: d2, takes: 8s}
  - {at: 6s, search: a2, user: bob, group: late, via: d2}
  - {at: 8s, delay: wlm.map_write_begin, node: d2, for: 2s}
  - {at: 8s, put_group: more, node_limit: 1}
  - {at: 9s, search: b1, user: bob, group: late, via: d2}
  - {at: 12s, search: c1, user: carol, group: users, via: d1, takes: 1s}
  - {at: 12s, search: c2, user: "carol,x", group: users, via: d1, takes: 1s}
  - {at: 14s, put_group: late, node_limit: 2}
  - {at: 15s, get_groups: seen, via: d1}
  - {at: 16s, delete_group: late}
  - {at: 17s, get_groups: gone, via: m2}
  - {at: 20s, crash: m1, for: 5s}
`

// expectedFailures runs the scenario with some switches and returns the messages of the
// expected failures. All other invariants must pass.
func expectedFailures(t *testing.T, switches map[string]string) map[string]string {
	t.Helper()
	f, err := scenario.Parse("windows.yaml", []byte(windows))
	require.NoError(t, err)
	f.Switches = switches
	r, err := world.Run(f, world.Options{Path: "windows.yaml"})
	require.NoError(t, err)
	found := map[string]string{}
	for _, c := range r.Checks {
		if c.Verdict == check.ExpectedFailure {
			found[c.Name] = c.Message
			continue
		}
		require.Contains(t, []check.Verdict{check.Passed, idle}, verdictOf(c.Result), "%s: %s", c.Name, c.Message)
	}
	return found
}

func TestEachKnownBugOfANodeBreaksOnlyItsInvariant(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}

	for _, c := range []struct {
		switches  map[string]string
		invariant scenario.Invariant
		sentence  string
	}{
		{nil, "", ""},
		{map[string]string{"acquire": "rollback"}, "", ""},
		{map[string]string{"counters": "plain"}, "", ""},
		{map[string]string{"missing_counters": "default_group"}, scenario.RejectionAttribution, "a throttled search was counted against the wrong group: "},
		{map[string]string{"counters": "plain", "count_failure": "swallows_rejection"}, scenario.RejectionKept, "a search ran although its bucket was full: "},
		{map[string]string{"principal_carrier": "header"}, scenario.PrincipalStays, "a user or role name left its node: "},
		{map[string]string{"principal_join": "comma"}, scenario.BucketsDistinct, "two principals share a bucket: "},
	} {
		name := []string{"switches"}
		for _, key := range []string{"acquire", "counters", "missing_counters", "count_failure", "principal_carrier", "principal_join"} {
			if c.switches[key] != "" {
				name = append(name, key+"="+c.switches[key])
			}
		}

		t.Run(strings.Join(name, " "), func(t *testing.T) {
			found := expectedFailures(t, c.switches)
			if c.invariant == "" {
				require.Empty(t, found)
				return
			}
			require.Len(t, found, 1, "%v", found)
			require.True(t, strings.HasPrefix(found[string(c.invariant)], c.sentence), "%v", found)
		})
	}
}

func verdicts(t *testing.T, text string) (*result.Result, map[string]check.Verdict) {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	all := map[string]check.Verdict{}
	for _, c := range r.Checks {
		all[c.Name] = verdictOf(c.Result)
	}
	return r, all
}

func TestInvariantsWithNothingToCheckAreIdle(t *testing.T) {
	r, all := verdicts(t, "about: Nothing happens.")
	require.Equal(t, check.Passed, r.Verdict)
	maps.DeleteFunc(all, func(_ string, v check.Verdict) bool { return v == idle })
	require.Equal(t, map[string]check.Verdict{
		"versions_forward": check.Passed, "states_equal": check.Passed, "settles": check.Passed, "no_panic": check.Passed, "states_immutable": check.Passed,
	}, all, "list an invariant here if it has something to check in every run; otherwise, set exercised only where it has")

	r, _ = verdicts(t, "cluster: {managers: 1, data: 1}\nbreaks: {'3.10': [rejection_kept]}")
	require.Equal(t, check.Failed, r.Verdict)
}

// A mutant relies on this test: a coordinator that ignores the owner's response. The fault does
// not excuse it.
func TestSharedLimitInvariantsHoldDespiteHarmlessFault(t *testing.T) {
	_, all := verdicts(t, `cluster: {managers: 1, data: 2}
groups: {g: {shared_limit: 5}}
load: {a: {group: g, from: 2s, every: 500ms, for: 20s}}
steps: [{at: 0s, link: [d1, d2], latency: 2ms, for: 1ms}]`)
	require.Equal(t, check.Passed, all["permits_return"])
	require.Equal(t, idle, all["rejection_justified"])
}

func TestItemsOfOverlappingMultiSearchesRunOnce(t *testing.T) {
	_, got := verdicts(t, `
groups: {g: {node_limit: 2}}
steps: [{at: 1s, search: multi, searches: 5, group: g, takes: 1s, via: m1, times: 3, every: 100ms}]`)
	require.Equal(t, check.Passed, got["multi_search_once"])
}

func TestFailureOfARunNamesItsGroup(t *testing.T) {
	r, _ := verdicts(t, `
switches: {missing_counters: default_group}
groups: {early: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: m1, for: 2s}
  - {at: 1s, put_group: latecomer, node_limit: 1}
  - {at: 2s, search: s, group: latecomer, via: m1, takes: 1s, times: 2, every: 1ms}`)
	messages := ""
	for _, c := range r.Checks {
		messages += c.Message
	}
	require.Contains(t, messages, "group latecomer")
	for id := range r.Names {
		require.NotContains(t, messages, id)
	}
}

// Mutants rely on each of these runs, and only on its invariant: no run has an expectation.
func TestInvariantHolds(t *testing.T) {
	for _, c := range []struct{ name, invariant, text string }{
		{"after a partition", "permits_return", `cluster: {managers: 1, data: 2}
groups: {g: {shared_limit: 50}}
load: {a: {group: g, from: 10s, every: 500ms, for: 5s}}
steps: [{at: 1s, link: [[d1], rest], loss: 1, for: 100ms}]`},
		{"after a late grant", "permits_return", `cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 5}}
steps: [{at: 1s, delay: wlm.shared_grant, node: d1, for: 1s}, {at: 1100ms, search: a, group: g, via: m1}]`},
		{"when the last index is replaced", "states_immutable", `cluster: {managers: 1, data: 1, indices: {logs: {}}}
steps: [{at: 1s, delete_index: logs}, {at: 2s, create_index: metrics}]`},
		{"when another client leaves", "clients_isolated", `cluster: {managers: 1, data: 1}
steps: [{at: 1s, search: stays, via: m1, takes: 3s}, {at: 1s, search: leaves, via: m1, takes: 3s}, {at: 2s, end: leaves}]`},
		{"when two indices are searched", "clients_isolated", `cluster: {managers: 1, data: 1, indices: {logs: {}, metrics: {}}}
steps: [{at: 1s, search: a, index: logs, via: m1, takes: 1s}, {at: 1s, search: b, index: metrics, via: m1, takes: 2s}]`},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, all := verdicts(t, c.text)
			require.Equal(t, check.Passed, all[c.invariant], "%v", slices.DeleteFunc(r.Checks, func(x result.Check) bool { return x.Name != c.invariant }))
		})
	}
}

func TestOnlyALostReleaseIsAnExpectedFailure(t *testing.T) {
	for _, c := range []struct {
		name, partition string
		want            check.Verdict
	}{
		{"the owner is removed for long", "link: [d1, rest], for: 65s", check.ExpectedFailure},
		{"the owner is removed briefly", "link: [d1, rest], for: 45s", check.Passed},
		{"the connection stays open", "link: [d1, c1], for: 65s", check.Passed},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, all := verdicts(t, `cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {shared_limit: 5}}
steps:
  - {at: 0s, delay: coordinator.merged, node: c1, for: 3s}
  - {at: 1s, search: a, group: g, via: c1}
  - {at: 2s, loss: 1, `+c.partition+`}`)
			require.Equal(t, c.want, all["permits_return"])
		})
	}
}

// A request for a permit also outlasts a short partition. The coordinator releases the late grant only if it still
// waits for the response, which it does for 30 s.
func TestRequestThatOutlastsAPartitionCanLeakItsPermit(t *testing.T) {
	for partition, want := range map[string]check.Verdict{"10s": check.Passed, "45s": check.ExpectedFailure} {
		_, all := verdicts(t, `cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {shared_limit: 5}}
steps:
  - {at: 1s, search: before, group: g, via: c1, expect: 200}
  - {at: 2s, link: [d1, c1], loss: 1, for: `+partition+`}
  - {at: 3s, search: during, group: g, via: c1, expect: 429}
  - {at: 60s, search: after, group: g, via: c1, expect: 200}`)
		require.Equal(t, want, all["permits_return"], partition)
	}
}

// A stored history has only the text of each step, and must give the checks the same facts.
func TestValuesOfStepsEqualThoseInTheirText(t *testing.T) {
	f, err := scenario.Parse("test.yaml", []byte(`cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1, shared_limit: 2, by: username, resiliency_mode: monitor}}
steps: [{at: 1s, search: a, user: alice, group: g, scroll: 1m}, {at: 2s, search: b, user: alice, group: g, page_of: a}]`))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{Keep: 1000})
	require.NoError(t, err)
	var seen []probe.Values
	for _, e := range r.History.Events() {
		reported := e.Values
		reported.Permit = "" // Only a witness's records refer to it, and a stored history has none.
		e.Values = probe.Values{}
		require.Equal(t, reported, e.StepValues(), "%v", e)
		reported.Context = ""
		seen = append(seen, reported)
	}
	require.Subset(t, seen, []probe.Values{
		{Enabled: true, Limited: true}, {Enabled: true, NoOwner: true}, {By: "username", SharedLimit: 2, Monitor: true, Page: true}, {KeepAlive: time.Minute},
	})
}

// The request for a permit then goes to no node, which is different from sending none.
func TestLastOwnerMayLeaveWhileASearchIsAdmitted(t *testing.T) {
	_, all := verdicts(t, `cluster: {data: 1, coordinators: 1}
groups: {g: {node_limit: 1, shared_limit: 1}}
steps:
  - {at: 500ms, search: warm, group: g, takes: 50ms, every: 1ms, times: 2}
  - {at: 1s, search: a, group: g}
  - {at: 1s, delay: coordinator.merged, node: c1, only: a, for: 20s}
  - {at: 1s, delay: wlm.acquire_begin, node: c1, only: b, for: 10s}
  - {at: 1100ms, search: b, group: g}
  - {at: 3s, leave: d1, for: 30s}`)
	require.NotEqual(t, check.Failed, all["grants_match"])
}
