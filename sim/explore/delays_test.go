package explore_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	fiveNodes = "cluster: {managers: 3, data: 1, coordinators: 1}\n"
	// idleFollower lacks the closing brace of its explore block, so that tests can add keys.
	idleFollower = fiveNodes + "explore: {actors: {chaos: [{crash: m3}], client: [{search: s, via: c1}]}"
)

func delayNotes(r *result.Result) (messages []string) {
	for _, note := range r.Notes {
		if strings.Contains(note.Message, "a request between running nodes was delayed") {
			messages = append(messages, note.Message)
		}
	}
	return messages
}

func TestElectionFailsNoRequestBetweenRunningNodes(t *testing.T) {
	skipUnlessRunsAreExact(t)
	const crash = "explore: {actors: {chaos: [{crash: m3}], "
	rows := []struct{ name, file string }{
		{"a search", idleFollower + "}\nexpect: [s == 200]"},
		{"a shared permit", fiveNodes + "groups: {g: {shared_limit: 5}}\n" + crash + "client: [{search: s, group: g, via: c1}]}}\nexpect: [s == 200]"},
		{"a search's timeout", fiveNodes + crash + "client: [{search: s, via: c1, timeout: 5s}]}, observe: {late: s.timed_out}}\nexpect: [not late]"},
		{"a write", fiveNodes + crash + "admin: [{put_group: g, via: c1, id: put}]}, observe: {put: put}}\nexpect: [put == 200]"},
		{"a replica of the leader's shard", "cluster: {nodes: 3, indices: {logs: {shards: 1, replicas: 1}}}\n" +
			"explore: {actors: {chaos: [{crash: m1}], client: [{search: s, via: m3}]}}\nexpect: [s == 200]"},
		{"a required outcome that needs no delay", idleFollower + "}\nexpect: [s == 200, sometimes: s == 200]"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, parse(t, row.file), explore.Options{Schedules: 20})
			require.Empty(t, problems(r))
			require.Equal(t, 20, r.Exploration.Schedules)
		})
	}
}

func TestStallAndPartitionLetAnElectionDelayRequests(t *testing.T) {
	skipUnlessRunsAreExact(t)
	rows := []struct{ name, file string }{
		{"a stall", idleFollower + ", stall: 30s}\nexpect: [s == 200]"},
		{"a long partition", fiveNodes + `
groups: {g: {shared_limit: 1}}
explore:
  actors:
    chaos: [{link: [c1, rest], loss: 1, id: cut}, {end: cut}]
    one: [{search: a, group: g, via: c1, hold: true}]
    two: [{search: b, group: g, via: d1, hold: true}]
expect: [never: a == 500 and b == 200]`},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			untilFailed := func(r *result.Result) bool { return r.Verdict == check.Failed }
			r := run(t, parse(t, row.file), explore.Options{Until: untilFailed})
			require.Equal(t, check.Failed, r.Verdict)
			require.Len(t, delayNotes(r), 1)
			require.NotContains(t, delayNotes(r)[0], "was missing")
		})
	}
}

func TestMissingOutcomeIsSoughtWithDelays(t *testing.T) {
	skipUnlessRunsAreExact(t)
	rows := []struct {
		name, expect string
		verdict      check.Verdict
		schedules    int
		note         string
	}{
		// Under this seed, only the first schedule has the timeout.
		{"sometimes", "expect: [sometimes: s == 500]", check.Passed, 11, ""},
		{"fails", "expect: [fails: s == 200]", check.Passed, 11, ""},
		{"a violation that never occurs", "breaks: {'3.10': [permits_bounded]}", check.Inconclusive, 15, ""},
		{"a failure that the delay causes", "expect: [sometimes: s == 500, s == 200]", check.Failed, 11, `the outcome of "sometimes s == 500" was missing`},
		{"an earlier failure", "expect: [sometimes: s == 500, s == 429]", check.Failed, 10, ""},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			executed := 0
			o := explore.Options{Schedules: 10, Progress: func(int) { executed++ }}
			r := run(t, parse(t, "seed: 11\n"+idleFollower+"}\n"+row.expect), o)
			require.Equal(t, row.verdict, r.Verdict, problems(r))
			require.Equal(t, row.schedules, r.Exploration.Schedules)
			require.Equal(t, row.schedules, executed)
			if row.note == "" {
				require.Empty(t, delayNotes(r))
				return
			}
			require.Len(t, delayNotes(r), 1)
			require.Contains(t, delayNotes(r)[0], row.note)
		})
	}
}

func TestExpectationWithoutAValueAllowsNoDelay(t *testing.T) {
	skipUnlessRunsAreExact(t)
	r := run(t, parse(t, "seed: 11\n"+fiveNodes+`
groups: {g: {node_limit: 1}}
explore:
  actors: {chaos: [{crash: m3}], client: [{search: s, via: c1}], admin: [{delete_group: g}]}
  observe: {s: s, limit: state.d1.groups.g.node_limit}
expect: [s == 200, never: limit == 0]`), explore.Options{Schedules: 4})
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, 4, r.Exploration.Schedules)
}

// Both outcomes are forbidden, but only the 500 needs a delay.
func TestFailureWithoutADelayIsShownWithoutOne(t *testing.T) {
	skipUnlessRunsAreExact(t)
	r := run(t, parse(t, idleFollower+", stall: 30s}\nexpect: [s == 429]"), explore.Options{Schedules: 20})
	require.Equal(t, []string{"200", "500"}, outcomes(r))
	require.Empty(t, delayNotes(r))

	failure := r.Checks[slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Verdict == check.Failed })]
	for _, o := range r.Exploration.Outcomes {
		isDelayed := strings.Contains(strings.Join(clockRows(o), " "), "which delays")
		require.Equal(t, o.Observed.String() == "s 500", isDelayed)
		require.Equal(t, !isDelayed, o.Schedule == failure.Schedule)
	}
}

func TestRowsNameTheDelayedThreadsAndTheNewLeader(t *testing.T) {
	skipUnlessRunsAreExact(t)
	f := parse(t, `
cluster: {nodes: 3, indices: {logs: {shards: 1, replicas: 1}}}
explore: {actors: {chaos: [{crash: m1}], two: [{search: b, via: m3}]}}
expect: [b == 200]`)
	r := run(t, f, explore.Options{Schedule: schedule(t, "chaos m1>m2.raft m1>m3.raft two×3 cluster.time×2 two×4")})
	require.Contains(t, printed(t, r), "lets 10s pass, which delays two\n")
	require.Contains(t, printed(t, r), "m2 is elected leader\n")
	require.Len(t, delayNotes(r), 1)
	require.Contains(t, delayNotes(r)[0], "failed in a schedule in which")

	var words []string // The page shows these.
	for _, s := range r.Exploration.Outcomes[0].Steps {
		words = append(words, s.Node+" "+s.Words)
	}
	require.Subset(t, words, []string{" lets 10s pass, which delays m3>m2.gossip", "m2 is elected leader"})
}
