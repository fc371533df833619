package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const twoSearches = `groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    a: [{search: a, group: g, hold: true}]
    b: [{search: b, group: g, hold: true}]
`

func TestObservedValuesAreWrittenAsExpressionsReadThem(t *testing.T) {
	for _, c := range []struct {
		value, expect string
		want          []any
	}{
		{"b", "x == 429", []any{200, 429}},
		{"b", "x.status == 429", []any{200, 429}},
		{"b", "x.permit", []any{"{permit: true, status: 200}", "{permit: false, status: 429}"}},
		{"[a, b]", "len(x) == 2", []any{"[200 429]", "[429 200]"}},
		{"{two: b, one: a}", "len(x) == 2", []any{"{one: 200, two: 429}", "{one: 429, two: 200}"}},
		{"permits.m1.g", "x.peak == 1", []any{"{buckets: 0, held: 0, peak: 1, shared: 0}"}},
	} {
		file := twoSearches + "  observe: {x: '" + c.value + "'}\nexpect: [sometimes: " + c.expect + "]"
		r := run(t, parse(t, file), explore.Options{Preemptions: new(int)})
		require.Equal(t, check.Passed, r.Verdict, r.Summary)
		var got []any
		for _, o := range r.Exploration.Outcomes {
			got = append(got, o.Observed[0].Value)
		}
		require.ElementsMatch(t, c.want, got, "%s with %s", c.value, c.expect)
	}
}

func TestUnobservedNameInExpectSuggestsObserve(t *testing.T) {
	for _, rest := range []string{"expect: [stats.g.total_throttled == 1]", "  observe: {held: permits.m1.g.held}\nexpect: [b == 429]"} {
		_, err := scenario.Parse("x.yaml", []byte(twoSearches+rest))
		require.ErrorContains(t, err, "name it under explore, as in observe: {n: stats.GROUP.total_throttled}")
	}
}
