package expression_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

const loadA = "groups: {g: {node_limit: 1}}\nload: {a: {group: g, rate: 1/s, for: 1s}}\n"

func TestExpectationsWithConfusedUnitsWarn(t *testing.T) {
	latency := expression.Latency{P50: time.Second}
	env := expression.Env{Loads: map[string]expression.LoadAnswer{
		"a": {Sent: 100, Served: 75, Throttled: 25, ThrottledShare: .25, Latency: &latency, LatencyAll: latency},
	}}
	for _, row := range []struct {
		text, warning string
		want          any // nil: it cannot be evaluated
	}{
		{"load.a.served > 99%", "write load.a.served > 99% * load.a.sent", nil},
		{"true or 50% > load.a.throttled", "write load.a.throttled < 50% * load.a.sent", nil},
		{"0% < load.a.failed + load.a.gave_up < 1%", "1% * TOTAL", nil},
		{"stats.g.total_throttled < 5%", "5% * TOTAL", nil},
		{"load.a.throttled_share < 5", "write 5%", true},
		{"load.a.throttled_share <= 1", "write 1%", true},
		{"load.a.throttled_share < 1", "", true},
		{"load.a.throttled_share < 5%", "", false},
		{"load.a.failed == 0%", "", true},
		{"load.a.served > 99% * load.a.sent", "", false},
		{"load.a.served > 50% * 100", "", true},
		{"load.a.served / load.a.sent > 99%", "", false},
		{"load.a.latency.median == 1s and load.a.latency_all.median == 1s", "", true},
	} {
		f, err := scenario.Parse("f.yaml", []byte(loadA+"expect:\n  - "+row.text))
		require.NoError(t, err)
		if row.warning == "" {
			require.Empty(t, f.Warnings(), row.text)
		} else {
			require.ErrorContains(t, f.Warnings(), "f.yaml:4:5: warning: ", row.text)
			require.ErrorContains(t, f.Warnings(), row.warning)
		}
		p, err := f.Compile(scenario.Expression(row.text), scenario.InRun)
		require.NoError(t, err)
		got, err := p.Eval(f.Vars(scenario.InRun, env))
		require.Equal(t, row.want, got, row.text)
		if row.want == nil {
			require.ErrorContains(t, err, row.warning)
		}
	}
}

func TestExpressionsDoNotReadMissingData(t *testing.T) {
	const file = `load: {a: {rate: 1/s, for: 1s}, empty: {rate: 1/h, for: 1s}, busy: {burst: 2}}
steps:
  - {at: 1s, search: ok}
  - {at: 1s, search: slow}
  - {at: 1s, get_groups: list}
  - {at: 1s, search: pending}
  - {at: 1s, search: reset}
  - {at: 1s, search: throttled}
  - {at: 1s, search: multi, searches: 2}
  - {at: 1s, search: again, every: 1s, times: 3}
`
	search := func(status int, took time.Duration, e expression.Failure) expression.SearchAnswer {
		return expression.SearchAnswer{Status: status, Took: took, Node: "m1", Error: e}
	}
	env := expression.Env{
		Answers: map[string]any{
			"ok": search(200, time.Millisecond, expression.Failure{}), "slow": search(200, time.Second, expression.Failure{}),
			"reset":     search(0, time.Millisecond, expression.Failure{Reason: "connection reset"}),
			"throttled": search(429, time.Millisecond, expression.Failure{Type: "rejected", Reason: "full"}),
		},
		Loads: map[string]expression.LoadAnswer{"a": {Sent: 10, Attempts: 30, Served: 5, Refused: 5, Throttled: 5, ThrottledShare: .5}, "busy": {Sent: 2}},
		State: func(string) (expression.NodeState, error) { return expression.NodeState{Leader: "m1"}, nil },
	}
	for _, row := range []struct {
		text    string
		want    any // the value, or a part of the error
		warning string
	}{
		{"pending.took < 100ms", "pending has no response", ""},
		{"not pending.permit", "pending has no response", ""},
		{`pending.error.type == ""`, "pending has no response", ""},
		{"all([ok, pending], .took < 1s)", "has no response", ""},
		{"let p = pending; p.took < 1s", "has no response", ""},
		{"0s <= pending.took < 1s", "has no response", ""},
		{"all(multi.items, .status == 200)", "multi has no response", ""},
		{"pending.status == 0", true, ""},
		{"pending.status != 0 and pending.took < 1s", false, ""},
		{"pending == 0 ? true : pending.took < 1s", true, ""},
		{"reset.shards.failed == 0", "reset has no response (connection reset)", ""},
		{`reset.error.type == ""`, "reset.error has no type", ""},
		{`reset.error.reason == "connection reset" and reset.took < 1s`, true, ""},
		{"not throttled.timed_out", "status 429, which has no timed_out", ""},
		{"not throttled.permit and ok.shards.failed == 0", true, ""},
		{"load.empty.throttled_share < 1%", "load.empty has sent no searches", ""},
		{"load.empty.throttled == 0", "load.empty has sent no searches", ""},
		{"load.empty.sent == 0 or load.empty.throttled == 0", true, ""},
		{"load.busy.latency_all.p99 < 1ms", "load.busy has no finished searches", ""},
		{"load.a.failed / load.a.gave_up > 1%", "the divisor load.a.gave_up is 0", ""},
		{"load.a.gave_up == 0 or load.a.failed / load.a.gave_up > 1%", true, ""},

		{"ok == slow", true, ""},
		{"ok in [slow, throttled] and throttled in [429, 503] and 200 == ok", true, ""},
		{"[ok, throttled] != [200, 429]", "write ID.status", ""},
		{"let both = [[ok], [throttled]]; both == [[200], [429]]", "write ID.status", ""},
		{"{first: ok}.first == 200", "write ID.status", ""},
		{"429 not in concat([ok], [throttled])", "write ID.status", ""},
		{"all([ok, list], .status == 200)", "list their fields instead", ""},
		{"[ok.status, throttled.status] == [200, 429] and map([ok], .status) == [200]", true, ""},
		{"ok.status in 200..299 and take(1..3, 2) == [1, 2] and take(1..3, 0) == take([1], 0)", true, ""},
		{"filter([ok, throttled], .status == 429) != []", true, ""},
		{"throttled == 200; ok == 200", `write "and"`, `write "and"`},
		{"ok.error != nil", `write ok.error.type != ""`, "never nil"},
		{"ok.error == nil", `write ok.error.type == ""`, "never nil"},
		{"ok.error not in [nil]", `compare ok.error.type with ""`, "never nil"},
		{"nil == pending", "write pending.status == 0", "never nil"},
		{"nil != pending", "write pending.status != 0", "never nil"},
		{"load.a.latency == nil", true, ""},
		{"find([ok, throttled], .status == 429) != nil and findIndex([ok], .status == 429) == nil", true, ""},
		{"let found = findLast([ok, throttled], .status == 503); found != nil", false, ""},
		{"again != 429", true, "again is sent 3 times"},

		{"load.a.served > 0.99", "write load.a.served > 99% * load.a.sent", "is a count"},
		{"load.a.served > 100% - 1%", "write load.a.served > 99% * load.a.sent", "is a count"},
		{"let most = 99%; max(load.a.served, 1) > most", "99% * TOTAL", "a count"},
		{"load.a.served > load.a.sent - 1%", "cannot use - with a count and a share", "a count"},
		{"load.a.throttled_share < 5% * load.a.sent", "a count is compared with a share", "a count"},
		{"ok.status > load.a.sent", "a count is compared with a status", "a count"},
		{"load.a.throttled / load.a.sent < 5", true, "write 5%"},
		{"load.a.failed / (load.a.failed + load.a.served) < 5", true, "write 5%"},
		{"load.a.throttled_share < 150%", true, "at most 100%"},
		{"load.a.throttled_share + load.a.refused_share < 150%", true, ""},
		{"load.a.throttled_share + load.a.refused_share < 250%", true, "at most 200%"},
		{"load.a.served * 0.1 < 0.6", true, ""},
		{"'gg' not in list.groups", "list has no response", `unknown group "gg"`},
		{"all([pending], .took < 1s)", "an item of the list has no response", ""},
		{"load.a.attempts / load.a.sent < 5", true, ""},
		{"100 * load.a.throttled / load.a.sent < 60 and load.a.throttled_share * 100 < 60", true, ""},
		{"load.a.throttled / 10 < 60% and ok.status / 100 == 2", true, ""},
		{"ok != 4290", true, "4290 is not an HTTP status"},
		{"ok.status not in [429, 492]", true, "492 is not an HTTP status"},
		{"state.m1.leader != 'm01'", true, `unknown node "m01"`},
		{"'d9' not in ok.shards.failed_nodes", true, `unknown node "d9"`},
		{"state.m1.leader not in ['', m2]", true, ""},
	} {
		f, err := scenario.Parse("f.yaml", []byte(file+"expect:\n  - "+strconv.Quote(row.text)))
		require.NoError(t, err, row.text)
		if row.warning == "" {
			require.Empty(t, f.Warnings(), row.text)
		} else {
			require.ErrorContains(t, f.Warnings(), row.warning, row.text)
		}
		p, err := f.Compile(scenario.Expression(row.text), scenario.InRun)
		require.NoError(t, err)
		got, err := p.Eval(f.Vars(scenario.InRun, env))
		if message, fails := row.want.(string); fails {
			require.ErrorContains(t, err, message, row.text)
		} else {
			require.NoError(t, err, row.text)
			require.Equal(t, row.want, got, row.text)
		}
	}
}

func TestPendingStatusWarnsIfItDecides(t *testing.T) {
	f := parse(t, "steps: [{at: 1s, search: ok}, {at: 1s, search: a}, {at: 1s, search: b}]")
	env := expression.Env{Answers: map[string]any{"ok": expression.SearchAnswer{Answer: scenario.Answer{Status: 200}}}}
	for text, want := range map[scenario.Expression]int{
		"a != 429": 1, "a.status < 500": 1, "a not in [429, 503]": 1, "a != ok": 1, "a == b": 2,
		"ok != 429": 0, "a == 200": 0, "a == 0": 0, "a == 0 or a == 200": 0, "a == 200 or ok == 200": 0,
	} {
		p, err := f.Compile(text, scenario.InRun)
		require.NoError(t, err)
		require.Len(t, p.WarningsFor(env, f.Vars(scenario.InRun, env)), want, text)
	}
}
