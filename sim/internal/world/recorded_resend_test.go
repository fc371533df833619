package world_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
)

// resendScenario returns the scenario for a row of testdata/resend/runs.csv.
func (r recordedRun) resendScenario() string {
	request := map[string]string{
		"create_group": "put_group: new",
		"create_index": "create_index: new",
		"delete_group": "delete_group: g",
		"delete_index": "delete_index: logs",
		"update_group": "put_group: g, node_limit: 1",
	}[r["request"]]
	fault := map[string]string{
		"kill": `
  - {at: 5s, delay: applier.received, node: d2, for: 3s}
  - {at: 6s, crash: m1, for: 10s}`,
		"stop": `
  - {at: 4500ms, pause: m1, for: 70s}`,
	}[r["fault"]]
	text := fmt.Sprintf(`
cluster: {failure_detection: opensearch, data: 2, indices: {logs: {shards: 2}}}
groups: {g: {node_limit: 9}}
steps:
  - {at: 0s, expect: state.m1.leader == "m1"}%s
  - {at: 5s, id: request, %s, via: d1, allow_no_effect: true}
`, fault, request)

	// On the real nodes, chance decided whether the second copy or the later update came last.
	switch {
	case r["later_status"] == "":
	case r["final_value"] == "1":
		text += "  - {at: 6s, link: [d1, [m2, m3]], latency: 3s, for: 4s}\n"
		text += "  - {at: 6100ms, id: later, put_group: g, node_limit: 2, via: m2}\n"
	default:
		text += "  - {at: 6s, link: [d2, [m2, m3]], latency: 3s, for: 4s}\n"
		text += "  - {at: 6100ms, id: later, put_group: g, node_limit: 2, via: d2}\n"
	}
	return text
}

// replayResend returns what wlmsim does, by the columns of the recordings.
func (r recordedRun) replayResend(t *testing.T) recordedRun {
	seen := recordedRun{}
	result, err := drive(t, r.resendScenario(), func(c *world.Cluster) {
		seen["status"] = strconv.Itoa(awaitAnswer(t, c, "request").Status)
		if r["later_status"] == "" {
			return
		}
		seen["later_status"] = strconv.Itoa(awaitAnswer(t, c, "later").Status)
		time.Sleep(time.Second)
		observer, err := c.Node("m2")
		require.NoError(t, err)
		limit, _ := observer.State().GroupNamed("g").Throttling.Limits()
		seen["final_value"] = fmt.Sprint(limit)
	})
	require.NoError(t, err)
	require.Equal(t, check.Passed, result.Verdict, "%v", result.Checks)
	return seen
}

func TestResendsAsRecorded(t *testing.T) {
	testenv.Slow(t)
	runs := readRecordedRuns(t, "testdata/resend/runs.csv")
	require.Len(t, runs, 7)
	for _, run := range runs {
		name := run["request"] + ", " + run["fault"]
		seen := run.replayResend(t)
		t.Logf("%-20s %s %3s %1s | %s %3s %1s", name, run["status"], run["later_status"], run["final_value"],
			seen["status"], seen["later_status"], seen["final_value"])

		if strings.HasPrefix(run["request"], "create_") { // This is listed in docs/reference/differences.md.
			assert.Equal(t, "503", seen["status"], name)
			continue
		}
		for column, value := range seen {
			assert.Equal(t, run[column], value, "%s, %s", name, column)
		}
	}
}

// Each file says in its "about" what it requires. Those named guard-* rule out a design that sends more requests again.
func TestRequestsInFlightWhenTheLeaderIsLost(t *testing.T) {
	testenv.Slow(t)
	paths, err := filepath.Glob("testdata/resend/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			require.Empty(t, passesWithSeeds(t, string(text)).Warnings)
		})
	}
}

// A follower can hear from the restarted leader's gossip before it hears of the new term. Only some seeds have that order.
func TestSecondCopyWaitsForTheNextTerm(t *testing.T) {
	testenv.Slow(t)
	text, err := os.ReadFile("testdata/resend/leader-restarts-at-once.yaml")
	require.NoError(t, err)
	for seed := range uint64(60) { // Without the wait, only about one seed in twelve fails.
		r := run(t, string(text), func(o *world.Options) { o.Seed = &seed })
		require.Equal(t, check.Passed, r.Verdict, "seed %d", seed)
	}
}
