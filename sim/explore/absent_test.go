package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
)

func TestMetricsOfAGroupThatWasNeverCreatedAreAbsent(t *testing.T) {
	for _, metric := range []string{"stats.m1.late.total_throttled", "stats.late.total_throttled", "permits.m1.late.held", "outcomes.m1.late.throttled"} {
		file := func(put string) string {
			return "groups: {full: {resource_limits: {cpu: 0.9}}}\nexplore:\n  node: m1\n  observe: {n: " + metric + "}\n  actors:\n    a: [{search: a}]\n    b: [{put_group: late, " + put + "}]\nexpect: [n == 0]"
		}
		r := run(t, parse(t, file("node_limit: 1")), explore.Options{Preemptions: new(int)})
		require.Equal(t, check.Passed, r.Verdict, "a real zero: %s", r.Summary)

		r = run(t, parse(t, file("resource_limits: {cpu: 0.9}, expect: status != 200")), explore.Options{Preemptions: new(int)})
		require.Equal(t, check.Inconclusive, r.Verdict, metric)
		require.Contains(t, r.Summary, "group late has not been created")
	}
}
