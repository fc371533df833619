package world_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// loggedSearch is a search of a generated workload, in milliseconds.
type loggedSearch struct{ start, took int }

// accessLog returns nginx's log of some searches. Unless it is exact, its times are whole seconds.
func accessLog(work []loggedSearch, exact bool) string {
	var log strings.Builder
	for _, s := range work {
		end := time.UnixMilli(int64(1_773_738_000_000 + s.start + s.took)).UTC()
		fmt.Fprintf(&log, `192.0.2.1 - ann [%s] "GET /logs/_search HTTP/1.1" 200 9 "-" "c" rt=%.3f`, end.Format("02/Jan/2006:15:04:05 -0700"), float64(s.took)/1000)
		if exact {
			fmt.Fprintf(&log, " msec=%.3f", float64(end.UnixMilli())/1000)
		}
		log.WriteString("\n")
	}
	return log.String()
}

// replaying reads a scenario beside a file named log.
func replaying(t *testing.T, text, log string) *scenario.File {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "log"), []byte(log), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "s.yaml"), []byte(text), 0o600))
	f, err := scenario.Read(filepath.Join(dir, "s.yaml"))
	require.NoError(t, err)
	return f
}

func replay(t *testing.T, f *scenario.File) *result.Result {
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	return r
}

// countThrottled counts naively what a limit does to searches that are sorted by start.
func countThrottled(work []loggedSearch, limit int) (throttled int) {
	var ends []int
	for _, s := range work {
		ends = slices.DeleteFunc(ends, func(end int) bool { return end <= s.start })
		if len(ends) < limit {
			ends = append(ends, s.start+s.took)
		} else {
			throttled++
		}
	}
	return throttled
}

func TestReplayedSearchHoldsItsPermitForItsLoggedDuration(t *testing.T) {
	for _, row := range testenv.Sample([]struct {
		name, cluster, via string
		shards             int
		medianMS, inFlight float64
	}{
		{"the default cluster", "", "d1", 3, 10, 3},
		{"more searches than the default pool has threads", "nodes: 1,", "m1", 1, 200, 40},
		{"one node with a latency", "nodes: 1, latency: 3ms,", "m1", 1, 10, 3},
		{"local and remote shards with a latency", "latency: 2ms,", "d1", 2, 40, 3},
		{"a coordinator with a latency", "coordinators: 1, latency: 2ms,", "c1", 6, 40, 3},
	}) {
		t.Run(row.name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
			var work []loggedSearch
			for at := 0; len(work) < 300; at += 1 + int(row.medianMS/row.inFlight*random.ExpFloat64()) {
				work = append(work, loggedSearch{at, int(row.medianMS * math.Exp(0.3*random.NormFloat64()))})
			}
			limit := int(row.inFlight * 0.8)
			f := replaying(t, fmt.Sprintf("cluster: {%s indices: {logs: {shards: %d}}}\ngroups: {g: {node_limit: %d}}\nload: {l: {trace: log, group: g, via: %s}}",
				row.cluster, row.shards, limit, row.via), accessLog(work, true))

			modelled, err := fastmodel.Run(f, 1)
			require.NoError(t, err)
			require.Equal(t, countThrottled(work, limit), modelled.Searches.Refused, "in the fast model")
			require.Equal(t, countThrottled(work, limit), replay(t, f).Searches.Refused)
		})
	}
}

func TestNetworkThatOutlastsTheLoggedSearchesMakesARunInconclusive(t *testing.T) {
	log := accessLog([]loggedSearch{{0, 4}, {5, 4}}, true)
	const rest = "groups: {g: {node_limit: 1}}\nload: {l: {trace: log, group: g, via: m1}}\nexpect: [load.l.throttled == 0]"
	r := replay(t, replaying(t, "cluster: {latency: 3ms}\n"+rest, log))
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, r.Checks[0].Message, "remove cluster.latency")
	require.Equal(t, check.Passed, replay(t, replaying(t, rest, log)).Verdict)
}

// dashboards returns ten bursts of twelve searches, each within one second.
func dashboards() (work []loggedSearch) {
	for i := range 120 {
		work = append(work, loggedSearch{3000*(i/12) + i%12, 40 + 7*(i%12)})
	}
	return work
}

func TestNoVerdictRestsOnWhereInItsSecondASearchCame(t *testing.T) {
	const passed, failed, inconclusive = check.Passed, check.Failed, check.Inconclusive
	var crowded []loggedSearch // Six permits cannot serve these, however they are placed.
	for i := range 120 {
		crowded = append(crowded, loggedSearch{25 * i, 900})
	}
	for _, row := range []struct {
		name, group, extra string
		work               []loggedSearch
		verdicts           map[string]check.Verdict
	}{
		{"bursts", "node_limit: 6", "", dashboards(), map[string]check.Verdict{
			"load.l.throttled == 0": inconclusive, "load.l.throttled == 60": inconclusive, "load.l.served > 100": inconclusive,
			"load.l.throttled > 20 and load.l.throttled < 30": inconclusive, "load.l.from(2s).throttled_share < 5%": inconclusive,
			"stats.g.total_throttled < 20": inconclusive, "outcomes.d1.g.throttled < 20": inconclusive, "permits.d1.g.peak < 6": inconclusive,
			"load.l.sent == 120": passed, "load.l.throttled <= 60": passed, "load.l.throttled > 60": failed, "permits.d1.g.peak <= 6": passed,
			"stats.g.total_throttled == load.l.throttled": passed, "load.l.latency.max < 200ms": passed,
			"load.l.latency_all.p50 > 5ms": inconclusive, "load.l.until(500ms).sent < 12": inconclusive, "load.l.failed == 0": passed,
		}},
		{"a limit with room for any burst", "node_limit: 12", "", dashboards(), map[string]check.Verdict{
			"load.l.throttled == 0": passed, "stats.g.total_throttled > 0": failed,
		}},
		{"the same beside a fault", "node_limit: 12", "steps: [{at: 1s, pause: d1, for: 4s}]", dashboards(), map[string]check.Verdict{
			"load.l.throttled < 50": inconclusive, "load.l.latency.max < 10s": inconclusive,
		}},
		{"room for all searches beside a fault", "node_limit: 120", "steps: [{at: 1s, crash: m3}]", dashboards(), map[string]check.Verdict{
			"load.l.throttled == 0": passed, "load.l.served == 120": passed,
		}},
		{"retries", "node_limit: 6", "  retry: {attempts: 3, wait: 200ms}", dashboards(), map[string]check.Verdict{
			"load.l.attempts == load.l.sent": inconclusive, "load.l.latency.max < 150ms": inconclusive,
		}},
		{"another load that fills the pool", "node_limit: 12", " m: {clients: 17, for: 30s, takes: 1s}\ncluster: {workers: 20, queue: 1}", dashboards(),
			map[string]check.Verdict{"load.l.rejected == 0": inconclusive}},
		{"a second replay", "node_limit: 6", " m: {trace: log, group: g, via: d2}", dashboards(), map[string]check.Verdict{
			"load.l.throttled == load.m.throttled": inconclusive,
		}},
		{"one search in each second", "node_limit: 1", "", []loggedSearch{{590, 400}, {610, 400}}, map[string]check.Verdict{
			"load.l.throttled == 0": inconclusive,
		}},
		{"the same beside a search", "node_limit: 12", "steps: [{at: 1s, search: s, group: g, via: d1}]", dashboards(), map[string]check.Verdict{
			"load.l.throttled == 0": inconclusive, "s == 200": inconclusive,
		}},
		{"monitor mode", "node_limit: 6, resiliency_mode: monitor", "", dashboards(), map[string]check.Verdict{
			"load.l.throttled == 0": passed, "stats.g.total_would_throttle == 0": inconclusive,
		}},
		{"a small pool", "node_limit: 12", "cluster: {workers: 4}", dashboards(), map[string]check.Verdict{
			"load.l.latency.max < 200ms": inconclusive, "load.l.rejected == 0": passed,
		}},
		{"too much work", "node_limit: 6", "", crowded, map[string]check.Verdict{
			"load.l.throttled == 0": failed, "load.l.throttled_share > 30%": passed, "permits.d1.g.peak == 6": passed,
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := fmt.Sprintf("groups: {g: {%s}}\nload:\n l:\n  trace: log\n  group: g\n  via: d1\n%s\nexpect:\n", row.group, row.extra)
			for expression := range row.verdicts {
				text += fmt.Sprintf("  - %q\n", expression)
			}
			got := map[string]check.Verdict{}
			for _, c := range replay(t, replaying(t, text, accessLog(row.work, false))).Checks {
				if expression, found := strings.CutPrefix(c.Name, "expect "); found {
					got[expression] = c.Verdict
				}
			}
			require.Equal(t, row.verdicts, got)
		})
	}
}

func TestExactTimesSettleTheDoubtAboutBursts(t *testing.T) {
	const text = "groups: {g: {node_limit: 6}}\nload: {l: {trace: log, group: g, via: d1}}\n"
	for _, expectation := range []string{"", "expect: [load.l.throttled == 60]", "steps: [{at: 40s, expect: [load.l.throttled == 60]}]"} {
		rounded := replay(t, replaying(t, text+expectation, accessLog(dashboards(), false)))
		require.Equal(t, check.Inconclusive, rounded.Verdict, expectation)
		require.Contains(t, fmt.Sprint(rounded.Checks), "$msec")

		exact := replay(t, replaying(t, text+expectation, accessLog(dashboards(), true)))
		require.Equal(t, check.Passed, exact.Verdict, expectation)
		require.Equal(t, 60, exact.Searches.Refused)
	}
}
