package world_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// pairsOfSearches returns a log of eight pairs of overlapping searches. The second of each pair takes longer, and its
// line is cut unless the log is whole.
func pairsOfSearches(whole bool) string {
	var log strings.Builder
	for i := range 8 {
		const record = `{"start_time":%d,"index":"logs","duration_ms":%d,"query":"shoes"}`
		second := fmt.Sprintf(record, 1_773_738_000_070+1127*i, 720)
		if !whole {
			second = second[:len(second)-4]
		}
		fmt.Fprintf(&log, "%s\n"+record+"\n", second, 1_773_738_000_013+1127*i, 310)
	}
	return "starting\n" + log.String()
}

func verdictOf(t *testing.T, r *result.Result, expression string) check.Verdict {
	for _, c := range r.Checks {
		if strings.HasSuffix(c.Name, expression) {
			return c.Verdict
		}
	}
	t.Fatalf("no check of %s in %v", expression, r.Checks)
	return r.Verdict
}

func TestPassThatMissingSearchesCouldChangeIsInconclusive(t *testing.T) {
	const passed, failed, inconclusive = check.Passed, check.Failed, check.Inconclusive
	text := `cluster: {nodes: 1}
groups: {logs: {node_limit: 1}, wide: {node_limit: 50}, other: {node_limit: 1}}
load:
  web: {trace: log, group: logs}
  roomy: {trace: log, group: wide}
  job: {group: other, burst: 1}
steps:
  - {at: 600ms, search: probe, group: logs, expect: status == 200}
  - {at: 610ms, search: apart, group: other, expect: status < 429}
  - {at: 1800ms, expect: load.web.in_flight == 0}
expect:
`
	const ofSteps = 3
	rows := []struct {
		keyword, expression string
		ofCut, ofWhole      check.Verdict
	}{
		{"", "status == 200", inconclusive, passed},
		{"", "status < 429", passed, passed},
		{"", "load.web.in_flight == 0", inconclusive, passed},
		{"", "load.web.throttled == 0", inconclusive, failed},
		{"", "load.web.served == load.web.sent", inconclusive, failed},
		{"", "stats.logs.total_throttled == 0", inconclusive, failed},
		{"", "load.roomy.latency.max < 500ms", inconclusive, failed},
		{"", "load.roomy.served <= 8", inconclusive, failed},
		{"", "permits.m1.wide.peak == 1", inconclusive, failed},
		{"never: ", "load.roomy.in_flight > 1", inconclusive, failed},
		{"", "load.web.sent >= 16", failed, passed},
		{"", "load.web.sent > 0", passed, passed},
		{"", "load.web.failed == 0", passed, passed},
		{"", "load.roomy.throttled == 0", passed, passed},
		{"", "load.job.served == 1", passed, passed},
		{"", "permits.m1.logs.peak <= 1", passed, passed},
		{"", "permits.m1.logs.held == 0", passed, passed},
	}
	for _, row := range rows[ofSteps:] {
		text += "  - " + row.keyword + row.expression + "\n"
	}
	cut, whole := replay(t, replaying(t, text, pairsOfSearches(false))), replay(t, replaying(t, text, pairsOfSearches(true)))
	for _, row := range rows {
		require.Equal(t, row.ofCut, verdictOf(t, cut, row.expression), "%s, with cut lines", row.expression)
		require.Equal(t, row.ofWhole, verdictOf(t, whole, row.expression), "%s, with the whole log", row.expression)
	}
	require.Contains(t, fmt.Sprint(cut.Notes), "To get a complete log")
}

func TestRunWithoutExpectationsDoesNotPassOnADamagedLog(t *testing.T) {
	const text = "cluster: {nodes: 1}\nload: {web: {trace: log}}"
	require.Equal(t, check.Inconclusive, replay(t, replaying(t, text, pairsOfSearches(false))).Verdict)
	require.Equal(t, check.Passed, replay(t, replaying(t, text, pairsOfSearches(true))).Verdict)
}

func TestImportLacksSearchesOnlyWithSomeDistortions(t *testing.T) {
	trace := "time,index,duration\n"
	for i := range 100 {
		trace += fmt.Sprintf("%dms,logs,5ms\n", 10*i)
	}
	for imported, want := range map[string]check.Verdict{
		"distortions: [{kind: threshold, time: 1s}]":                                               check.Inconclusive,
		"distortions: [{kind: multi_searches, count: 2}]":                                          check.Inconclusive,
		"distortions: [{kind: multi_searches, count: 1}]":                                          check.Passed,
		"distortions: [{kind: unlogged}, {kind: retries, count: 9}, {kind: unreadable, count: 9}]": check.Passed,
		"distortions: [{kind: polled}, {kind: retries, count: 9}], throttled_share: {g: 0.08}":     check.Inconclusive,
		"distortions: [{kind: polled}, {kind: retries, count: 1}], throttled_share: {g: 0.01}":     check.Passed,
	} {
		text := "imported: {" + imported + "}\ncluster: {nodes: 1}\ngroups: {g: {node_limit: 2}}\n" +
			"load: {web: {trace: log, group: g}}\nexpect: [load.web.throttled == 0]"
		require.Equal(t, want, replay(t, replaying(t, text, trace)).Verdict, imported)
	}
}

// The searches that were logged at 1 s and 3 s may have been 1.1 s apart.
func TestWholeSecondsWithoutDurationsAllowForTheServiceTime(t *testing.T) {
	const line = `192.0.2.1 - ann [02/Nov/2026:09:00:0%d +0000] "POST /logs/_search HTTP/1.1" 200 512 "-" "curl"` + "\n"
	const text = "cluster: {nodes: 1, indices: {logs: {takes: %s}}}\ngroups: {g: {node_limit: 1}}\n" +
		"load: {web: {trace: log, group: g}}\nexpect: [load.web.throttled == 0]"
	for takes, want := range map[string]check.Verdict{"1800ms": check.Inconclusive, "500ms": check.Passed} {
		require.Equal(t, want, replay(t, replaying(t, fmt.Sprintf(text, takes), fmt.Sprintf(line+line, 1, 3))).Verdict, takes)
	}
}

// A search of one second begins every 20 ms, so at most 51 are in flight.
func TestDatedTraceDoesNotWaitForThreadsAgain(t *testing.T) {
	log := "time,user,index,duration_ms\n"
	for i := range 98 {
		log += fmt.Sprintf("2026-11-02T09:00:%06.3fZ,ann,logs,1000\n", 0.007+0.02*float64(i))
	}
	const text = "cluster: {nodes: 1}\ngroups: {g: {node_limit: 55}}\nload: {web: {trace: log, group: g}}"
	require.Zero(t, replay(t, replaying(t, text, log)).Loads["web"].Refused)
}
