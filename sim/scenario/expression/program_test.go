package expression_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

const base = "groups: {analytics: {node_limit: 2}}\n"

func parse(t testing.TB, text string) *scenario.File {
	t.Helper()
	f, err := scenario.Parse("file.yaml", []byte(text))
	require.NoError(t, err)
	return f
}

const asked = base + `load: {dash: {clients: 1, for: 1s}, over-night: {clients: 1, for: 1s}}
steps:
  - {at: 1s, search: first}
  - {at: 1s, search: too-late}
  - {at: 1s, search: several, searches: 2}
  - {at: 2s, get_stats: analytics, id: counted}
  - {at: 2s, get_groups: listed}
  - {at: 2s, put_group: analytics, id: put}
  - {at: 3s, open_pit: opened, keep_alive: 1m}
  - {at: 3s, end: opened, id: closed}
`

const race = base + `explore:
  node: m1
  actors: {a: [{search: s}]}
  observe: {status: s.status, node: s.node, took: s.took}
`

func world() expression.Env {
	return expression.Env{
		Answers: map[string]any{
			"first": expression.SearchAnswer{
				Answer: scenario.Answer{Status: 429, Error: expression.Failure{Type: "rejected_execution_exception", Reason: "why"}, Node: "d1", Took: 3 * time.Millisecond},
				Permit: true, TimedOut: true, Shards: expression.ShardsSummary{Total: 3, Successful: 2, Failed: 1, FailedNodes: []string{"d2"}},
			},
			"several": expression.MultiAnswer{Answer: scenario.Answer{Status: 200}, Items: []expression.ItemAnswer{{Status: 200}, {Status: 429}}},
			"counted": expression.StatsAnswer{Answer: scenario.Answer{Status: 200}, Stats: scenario.Stats{TotalThrottled: 7}},
			"listed":  expression.GroupsAnswer{Answer: scenario.Answer{Status: 200}, Groups: []string{"analytics"}},
			"put":     scenario.Answer{Status: 503},
			"opened":  expression.PointAnswer{Answer: scenario.Answer{Status: 200}, Successful: true},
			"closed":  expression.PointAnswer{Answer: scenario.Answer{Status: 200}},
		},
		Loads: map[string]expression.LoadAnswer{"dash": {Sent: 10, Attempts: 12, Served: 6, Failed: 1, Refused: 2, GaveUp: 1, RefusedShare: 0.2,
			Latency: &expression.Latency{P50: time.Second, P90: 2 * time.Second, P95: 2500 * time.Millisecond, P99: 3 * time.Second, Max: 4 * time.Second}}},
		Stats: func(node, group string) (scenario.Stats, error) {
			return scenario.Stats{TotalCompletions: len(node), TotalRejections: len(group), TotalCancellations: 1, TotalThrottled: 2}, nil
		},
		Outcomes: func(node, group string) (scenario.Outcomes, error) {
			return scenario.Outcomes{Completed: len(node), Failed: len(group), Throttled: 3, Cancelled: 4, Uncounted: 5}, nil
		},
		Permits: func(node, group string) (scenario.Permits, error) {
			return scenario.Permits{Held: 2, Buckets: 1, Peak: 6}, nil
		},
		State: func(node string) (expression.NodeState, error) {
			if node == "d2" {
				return expression.NodeState{}, errors.New("node d2 is down")
			}
			return expression.NodeState{Version: 9, Leader: "m2", RulesVersion: 8, Members: 5}, nil
		},
	}
}

// Invariant 4 of package scenario: expressions can use the results of requests, loads, nodes and groups.
func TestExpressionsReadTheResultsOfARun(t *testing.T) {
	f := parse(t, asked)
	vars := f.Vars(scenario.InRun, world())
	for _, e := range []scenario.Expression{
		`first.status == 429 and first.error.type == "rejected_execution_exception" and first.error.reason == "why"`,
		`first == 429 and too-late == 0 and several != 429`, // an id alone is its status
		`first.node == d1 and first.took < 5ms and first.permit and not several.items[0].timed_out`,
		`first.shards.total == 3 and first.shards.successful == 2 and first.shards.failed == 1 and d2 in first.shards.failed_nodes`,
		`several.status == 200 and several.items[0].status == 200 and count(several.items, .status == 429) == 1`,
		`too-late.status == 0 or too-late.permit`,
		`counted.status == 200 and counted.total_throttled == 7`,
		`listed.groups == [analytics] and put.status in [500, 503]`,
		`opened.successful and not closed.successful`,
		`load.dash.sent == 10 and load.dash.attempts == 12 and load.dash.served == 6 and load.dash.failed == 1`,
		`load.dash.refused == 2 and load.dash.gave_up == 1 and load.dash.refused_share < 20.5% and load.over-night.sent == 0`,
		`load.dash.latency.p50 < load.dash.latency.p90 and load.dash.latency.p95 == 2.5s and load.dash.latency.p99 < load.dash.latency.max`,
		`load.dash.sent - 1 == 9 and load.dash.sent -1 == 9 and first.status % 10 == 9 and 1m30s == 90s`,
		`stats.d1.analytics.total_completions == 2 and stats.analytics.total_completions == 0`,
		`stats.analytics.total_rejections == 9 and stats.analytics.total_cancellations == 1 and stats.DEFAULT_WORKLOAD_GROUP.total_throttled == 2`,
		`stats[first.node].analytics.total_completions == 2 and 1 < stats.d1.analytics.total_completions <= 2`,
		`outcomes.d1.completed == 2 and outcomes.d1.failed == 0 and outcomes.d1.analytics.failed == 9`,
		`outcomes.d1.throttled == 3 and outcomes.d1.cancelled == 4 and outcomes.d1.uncounted == 5`,
		`permits.d1.analytics.held == 2 and permits.d1.analytics.buckets == 1 and permits.d1.analytics.peak == 6`,
		`state.m1.version == 9 and state.m1.leader == m2 and state.m1.rules_version == 8 and state.m1.members == 5`,
	} {
		require.True(t, holds(t, f, e, vars), e)
		require.False(t, holds(t, f, "not ("+e+")", vars), "the other way round")
	}
}

func holds(t *testing.T, f *scenario.File, e scenario.Expression, vars map[string]any) bool {
	t.Helper()
	p, err := f.Compile(e, scenario.InRun)
	require.NoError(t, err, e)
	holds, err := p.Holds(vars)
	require.NoError(t, err, e)
	return holds
}

// The message of a failed expectation has the values that were found.
func TestAFailedExpressionShowsItsValues(t *testing.T) {
	f := parse(t, asked)
	vars := f.Vars(scenario.InRun, world())
	for _, test := range []struct {
		expression scenario.Expression
		want       string
	}{
		{`load.dash.latency.p99 < 1s`, `load.dash.latency.p99 is 3s, expected < 1s`},
		{`first.error.type == "other"`, `first.error.type is "rejected_execution_exception", expected "other"`},
		{`load.dash.refused_share <= 5%`, `load.dash.refused_share is 20%, expected <= 5%`},
		{`1.5% > load.dash.refused_share`, `load.dash.refused_share is 20%, expected < 1.5%`},
		{`load.dash.refused_share < 0.012345`, `load.dash.refused_share is 0.2, expected < 0.012345`},
		{`load.dash.latency.p99 < 1500ms`, `load.dash.latency.p99 is 3s, expected < 1500ms`},
		{`load.dash.sent < 50% * load.dash.sent`, `load.dash.sent is 10, expected < 50% * load.dash.sent, which is 5`},
		{`load.dash.sent > 99% * (load.dash.sent + 11967)`, `load.dash.sent is 10, expected > 99% * (load.dash.sent + 11967), which is 11857.23`},
		{`load.dash.sent > 97.96% * (load.dash.sent + 2035)`, `load.dash.sent is 10, expected > 97.96% * (load.dash.sent + 2035), which is 2003.28`},
		{`load.dash.sent < -1234.5 * load.dash.sent`, `load.dash.sent is 10, expected < -1234.5 * load.dash.sent, which is -12345`},
		{`load.dash.sent > 10.5 * load.dash.sent`, `load.dash.sent is 10, expected > 10.5 * load.dash.sent, which is 105`},
		{`load.dash.refused_share / 3 > 0.5`, `load.dash.refused_share / 3 is 0.06667, expected > 0.5`},
		{`load.dash.latency.p99 < first.took + 1234567us`, `load.dash.latency.p99 is 3s, expected < first.took + 1234567us, which is 1.238s`},
		{`all([load.dash], .refused_share < 1%)`, `all([load.dash], .refused_share < 1%) is false: .refused_share is [20%]`},
		{`stats.d1.analytics.total_throttled > load.dash.sent`, `stats.d1.analytics.total_throttled is 2, expected > load.dash.sent, which is 10`},
		{`first.status == 429 and load.dash.sent == 11 and closed.successful`, `load.dash.sent is 10, expected 11; closed.successful is false`},
		{`first.status == 200 or too-late.status == 200`, `first.status is 429, expected 200; too-late.status is 0, expected 200`},
		{`not (first.status == 429)`, `first.status is 429, expected not 429`},
		{`not first.permit`, `first.permit is true`},
		{`put.status in [200, 500]`, `put.status is 503, expected in [200, 500]`},
		{`state.m1.leader == m1`, `state.m1.leader is "m2", expected "m1"`},
		{`len(listed.groups) == 2`, `len(listed.groups) is 1, expected 2`},
		{`all(several.items, .timed_out)`, `all(several.items, .timed_out) is false: several.items is [200, 429]`},
		{`all(several.items, .status == 200)`, `all(several.items, .status == 200) is false: .status is [200, 429]`},
		{`none(several.items, .status == first.status)`, `none(several.items, .status == first.status) is false: .status is [200, 429], first.status is 429`},
		{`any(several.items, .status == 500 or .status == 503)`, `any(several.items, .status == 500 or .status == 503) is false: .status is [200, 429]`},
		{`not one(several.items, .status == 429)`, `one(several.items, .status == 429) is true: .status is [200, 429]`},
		{`all([first], .took < 1ms)`, `all([first], .took < 1ms) is false: .took is [3ms]`},
		{`all(listed.groups, # != analytics)`, `all(listed.groups, # != analytics) is false: # is ["analytics"]`},
		{`{b: [put.status], a: 429} == {a: put.status}`, `{b: [put.status], a: 429} is {a: 429, b: [503]}, expected {a: put.status}, which is {a: 503}`},
		{`{a: put.status}.a == first`, `{a: put.status}.a == first is false`},
	} {
		p, err := f.Compile(test.expression, scenario.InRun)
		require.NoError(t, err)
		require.False(t, holds(t, f, test.expression, vars), test.expression)
		require.Equal(t, test.want, p.Found(vars, true))
	}

	never, err := f.Compile("first.status == 429", scenario.InRun)
	require.NoError(t, err)
	require.Equal(t, "first.status is 429, expected not 429", never.Found(vars, false))

	share, err := f.Compile("load.dash.refused_share < 30%", scenario.InRun)
	require.NoError(t, err)
	require.Equal(t, "0.2", share.Values(vars), "released programs read a number")
	_, _, operands := share.Operands(vars)
	require.Equal(t, []string{"20%"}, operands)
}

// Values that do not exist are errors, neither true nor false.
func TestAMissingValueIsAnError(t *testing.T) {
	f := parse(t, asked)
	for e, want := range map[scenario.Expression]string{
		`state.d2.version > 0`:             "state.d2.version > 0: node d2 is down",
		`load.over-night.latency.p99 < 1s`: "load.over-night.latency.p99 < 1s: load[\"over-night\"] has sent no searches",
	} {
		p, err := f.Compile(e, scenario.InRun)
		require.NoError(t, err)
		holds, err := p.Holds(f.Vars(scenario.InRun, world()))
		require.False(t, holds)
		require.EqualError(t, err, want)
	}
}

// Beside a request, expressions are about its answer, and a number is its status.
func TestExpectationsBesideARequest(t *testing.T) {
	f := parse(t, base+"steps:\n  - {at: 1s, search: a, expect: 429}\n  - {at: 2s, get_stats: analytics, expect: [200, total_throttled == 1, took < 1s]}\n")
	answers := []any{
		expression.SearchAnswer{Status: 200},
		expression.StatsAnswer{Status: 200, TotalThrottled: 1},
	}
	var got []bool
	for i, s := range f.Steps {
		for _, e := range s.Expect {
			p, err := f.Compiler(scenario.InRun).CompileBeside(&s.Action, e)
			require.NoError(t, err)
			holds, err := p.Holds(expression.AnswerVars(answers[i]))
			require.NoError(t, err)
			got = append(got, holds)
		}
	}
	require.Equal(t, []bool{false, true, true, true}, got)
}

func TestTheWordsOfExpectations(t *testing.T) {
	f := parse(t, race+"expect: [took < 1s, {never: status == 0}, {sometimes: status == 429}, {fails: node == d1}]\n")
	got := map[string]scenario.Expression{}
	for _, e := range f.Expect {
		word, expression := e.Word()
		got[word] = expression
	}
	require.Equal(t, map[string]scenario.Expression{"expect": "took < 1s", "never": "status == 0", "sometimes": "status == 429", "fails": "node == d1"}, got)
}

// Observed values can have any type, and expect: refers to them by their names.
func TestExpressionsOverObservedValues(t *testing.T) {
	f := parse(t, race+"expect: [{never: status == 429 and node == m1 and took > 1ms}]\n")
	env := world()
	env.Answers = map[string]any{"s": expression.SearchAnswer{Answer: scenario.Answer{Status: 429, Node: "m1", Took: time.Second}}}
	vars, seen := f.Vars(scenario.InExplore, env), map[string]any{}
	for _, o := range f.Explore.Observe {
		p, err := f.Compile(o.Value, scenario.InExplore)
		require.NoError(t, err)
		seen[o.Name], err = p.Eval(vars)
		require.NoError(t, err)
	}
	require.Equal(t, map[string]any{"status": 429, "node": "m1", "took": time.Second}, seen)

	word, e := f.Expect[0].Word()
	require.Equal(t, "never", word)
	never, err := f.Compile(e, scenario.InOutcome)
	require.NoError(t, err)
	for status, want := range map[int]bool{429: true, 200: false} {
		seen["status"] = status
		holds, err := never.Holds(seen)
		require.NoError(t, err)
		require.Equal(t, want, holds)
	}
}

func BenchmarkObserve(b *testing.B) {
	f := parse(b, race)
	p, err := f.Compile(`s.status`, scenario.InExplore)
	require.NoError(b, err)
	env := world()
	b.ReportAllocs()
	for b.Loop() {
		if _, err := p.Eval(f.Vars(scenario.InExplore, env)); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkParse(b *testing.B) {
	text := []byte(asked)
	for b.Loop() {
		if _, err := scenario.Parse("f", text); err != nil {
			b.Fatal(err)
		}
	}
}

func TestAFailedExpressionNamesTheFieldsOfAResult(t *testing.T) {
	f := parse(t, asked)
	p, err := f.Compile("first.error != put.error", scenario.InRun)
	require.NoError(t, err)
	failed := scenario.Answer{Status: 429, Error: expression.Failure{Type: "full", Reason: "no room"}}
	vars := f.Vars(scenario.InRun, expression.Env{Answers: map[string]any{"first": expression.SearchAnswer{Answer: failed}, "put": failed}})
	require.Contains(t, p.Found(vars, true), `first.error is {type: "full", reason: "no room"}`)
}
