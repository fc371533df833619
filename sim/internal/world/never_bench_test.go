package world_test

import (
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
)

// BenchmarkNever reports the wall time of a run with a watched "never", as a multiple of the same run without it.
func BenchmarkNever(b *testing.B) {
	const (
		threeLoads = `
cluster: {indices: {logs: {shards: 3}}}
load:
  a: {group: a, rate: 20/s, for: 40s, takes: 200ms}
  b: {group: b, rate: 20/s, for: 40s, takes: 200ms}
  c: {group: c, rate: 20/s, for: 40s, takes: 200ms}
`
		limits = threeLoads + "groups: {a: {node_limit: 2}, b: {node_limit: 2}, c: {node_limit: 2}}\n"
		queues = threeLoads + "profile: '3.11'\ngroups: {a: {node_limit: 2, queue: 20}, b: {node_limit: 2, queue: 20}, c: {node_limit: 2, queue: 20}}\n"
		flood  = "cluster: {nodes: 1}\ngroups: {a: {node_limit: 2}}\nload: {a: {group: a, rate: 2000/s, for: 20s, takes: 200ms}}\n"
	)
	forEachGroup := func(never string) (all []string) {
		for _, group := range []string{"a", "b", "c"} {
			all = append(all, strings.ReplaceAll(never, "NAME", group))
		}
		return all
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(400))

	for _, row := range []struct {
		name, file string
		nevers     []string
	}{
		{"queues", queues, forEachGroup("stats.NAME.queue.current > 120")},
		{"reset", limits + "steps: [{at: 1s, crash: d3, for: 1s}]\n", forEachGroup("stats.NAME.total_throttled > 5000")},
		{"completions", limits, []string{"stats.a.total_completions > 9000 + stats.b.total_completions"}},
		{"flood", flood, []string{"load.a.served > 10 + 20% * load.a.sent"}},
	} {
		b.Run(row.name, func(b *testing.B) {
			watched := row.file + "expect: [never: " + strings.Join(row.nevers, ", never: ") + "]"
			var with, without float64
			for b.Loop() {
				r := run(b, watched)
				require.Equal(b, check.Passed, r.Verdict)
				with += r.WallSeconds
				without += run(b, row.file).WallSeconds
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(with/without, "ratio")
		})
	}
}
