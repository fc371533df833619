//go:build unix

package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These are the extreme values that each kind of key accepts.
var (
	fileDurations = []string{"0s", "1ns", "50m", "24h", "25h", "8760h"}
	longDurations = []string{"50m", "25h", "8760h"}
	serviceTimes  = []string{"0s", "1ns", "50m", "24h"}
	settingTimes  = []string{"0", "1nanos", "53375d"}
	// The second value is the lowest that overflows a time.Duration, and the third overflows to almost 0.
	settingMilliseconds = []string{"9223372036854", "9223372036855", "18446744073710", "9223372036854775807"}
)

// durationKey is a key that takes a duration. Its text goes into a section of [tinyScenario], with a value for $.
type durationKey struct {
	section, text string
	values        []string
}

var durationKeys = []durationKey{
	{"cluster", "latency: $", fileDurations},
	{"cluster", "snapshot_interval: $", longDurations},
	{"delays", "applier.notify: $", fileDurations},
	{"delays", "datanode.answer: $", fileDurations},
	{"settings", "wlm.rule.sync_refresh_interval_ms: $", settingMilliseconds},
	{"settings", "wlm.workload_group.enforcement_interval: $", settingMilliseconds},
	{"settings", "cluster.publish.timeout: $", settingTimes},
	{"settings", "search.default_search_timeout: $", settingTimes},
	{"settings", "search.cancel_after_time_interval: $", settingTimes},
	{"index", "takes: $", serviceTimes},
	{"remotes", "far: {latency: $, cluster: {nodes: 1}}", fileDurations},
	{"remotes", "wide: {cluster: {nodes: 1, latency: $}}", fileDurations},
	{"load", "takes: $", serviceTimes},
	{"load", "timeout: $", fileDurations},
	{"load", "cancel_after: $", fileDurations},
	{"load", "retry: {attempts: 2, wait: $, timeout: $, avoid: $}", fileDurations},
	{"steps", "{at: 100ms, link: [d1, rest], latency: $, for: 1s}", fileDurations},
	{"steps", "{at: 100ms, delay: shards, node: d1, by: $, for: 1s}", fileDurations},
	{"steps", "{at: 100ms, delay: disk, node: m1, by: $, for: 1s}", fileDurations},
	{"steps", "{at: 100ms, crash: d1, for: $}", fileDurations},
	{"steps", "{at: 100ms, clock: m1, by: $}", fileDurations},
	{"steps", "{at: 100ms, search: s, scroll: $}", fileDurations},
	{"steps", "{at: 100ms, open_pit: p, keep_alive: $}", longDurations},
	{"steps", "{at: 100ms, put_settings: {wlm.workload_group.enforcement_interval: $}}", settingMilliseconds},
}

// tinyScenario has a place for each section. Its index uses CPU time, so that the nodes enforce resource limits.
const tinyScenario = `cluster: {managers: 1, data: 1, indices: {logs: {shards: 1, cpu: 0.1, <index>}},
  delays: {<delays>}, settings: {<settings>}, <cluster>}
remotes: {<remotes>}
groups: {g: {node_limit: 1}}
load: {l: {group: g, via: m1, from: 200ms, burst: 2, <load>}}
steps: [{at: 300ms, put_group: g, node_limit: 2}, {at: 3s, search: last}, <steps>]
`

// extreme is a key with one of its values.
type extreme struct{ section, text string }

func scenarioWith(extremes ...extreme) string {
	return regexp.MustCompile(`<\w+>`).ReplaceAllStringFunc(tinyScenario, func(place string) (text string) {
		for _, e := range extremes {
			if place == "<"+e.section+">" {
				text += e.text + ", "
			}
		}
		return text
	})
}

// Each key is tried alone with its highest value, or with every value in a soak, and then in seeded pairs. A run may
// have any verdict, and may last for a year of simulated time.
func TestExtremeDurationNeitherPanicsNorStopsTheClock(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	draw := func(k durationKey) extreme { return k.with(k.values[random.IntN(len(k.values))]) }

	for _, key := range durationKeys {
		values := key.values
		if !testenv.Soak() {
			values = values[len(values)-1:]
		}
		for _, value := range values {
			requireClockAdvances(t, key.with(value))
		}
	}
	for range testenv.Iterations(20, 300) {
		order := random.Perm(len(durationKeys))
		requireClockAdvances(t, draw(durationKeys[order[0]]), draw(durationKeys[order[1]]))
	}
}

func (k durationKey) with(value string) extreme {
	return extreme{k.section, strings.ReplaceAll(k.text, "$", value)}
}

// requireClockAdvances runs a scenario until it ends, or until ten minutes have been simulated, which is long after
// its last step.
func requireClockAdvances(t *testing.T, extremes ...extreme) {
	t.Run(fmt.Sprint(extremes), func(t *testing.T) {
		t.Parallel()
		dir, text := t.TempDir(), scenarioWith(extremes...)
		t.Log(text)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "s.yaml"), []byte(text), 0o644))
		untilFarEnough(t, func(wait time.Duration) bool {
			r := runIn(t, dir, nil, "run", "s.yaml", "--format", "json", "--timeout", wait.String())
			require.Contains(t, []int{0, 1, 3}, r.code, r.stderr)
			var report struct{ Results []result.Result }
			require.NoError(t, json.Unmarshal([]byte(r.stdout), &report))
			require.Len(t, report.Results, 1)
			for _, c := range report.Results[0].Checks {
				require.False(t, c.Name == string(scenario.NoPanic) && c.Verdict == check.Failed, c.Message)
				require.NotContains(t, c.Message, "panic")
			}
			return !strings.Contains(r.stdout, "timeout after") || report.Results[0].SimulatedSeconds > 600
		})
	})
}
