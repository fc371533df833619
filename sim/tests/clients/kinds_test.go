package clients_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// kindFiles has the inputs of [resultKinds], by file name.
var kindFiles = map[string]string{
	"outage.yaml": `cluster: {coordinators: 1, data: 2}
groups: {shop: {node_limit: 10}}
load: {web: {group: shop, rate: 10/s, for: 15s}}
steps: [{at: 5s, crash: c1, for: 5s}]`,
	"throttled.yaml": `groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: holder, group: g, via: d1, takes: 5s}
  - {at: 2s, search: throttled, group: g, via: d1}`,
	"step-race.yaml": `groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors: {a: [{search: a, group: g, expect: 200}], b: [{search: b, group: g}], c: [{search: c, group: g}]}
  observe: {c: c.status}`,
	"three-failures.yaml": `profile: "3.11"
groups: {g: {node_limit: 1, queue: 1}}
explore:
  node: m1
  actors: {a: [{search: a, group: g, expect: 200}], b: [{search: b, group: g, expect: 200}], c: [{search: c, group: g}]}
expect: [never: c == 429]`,
	"no-groups.yaml": "load: {web: {rate: 12/s, takes: 750ms, for: 5s}}",
	"with-steps.yaml": `groups: {web: {node_limit: 4}}
load: {site: {group: web, rate: 12/s, takes: 750ms, for: 5s}}
steps: [{at: 2s, put_group: web, node_limit: 2}]`,
	"neighbours.yaml": `cluster: {data: 1, workers: 4, indices: {logs: {shards: 1}}}
groups: {web: {}, jobs: {node_limit: 2}}
load:
  site: {group: web, via: d1, rate: 10/s, takes: 10ms, for: 10s}
  batch: {group: jobs, via: d1, rate: 8/s, takes: 400ms, for: 10s}`,
	"few-searches.yaml": `cluster: {coordinators: 1, data: 1, workers: 200, indices: {logs: {shards: 1}}}
groups: {shop: {}}
load: {web: {group: shop, rate: 8/s, takes: {mean: 2000ms}, for: 20s, via: balancer}}`,
	"polled.yaml": `imported: {distortions: [{kind: polled}], seen: {logs: 30}}
cluster: {nodes: 1, indices: {logs: {shards: 1}}}
groups: {logs: {}}
rules: {logs: {group: logs, indices: [logs]}}
load: {requests: {trace: polled.csv}}`,
	"polled.csv":   "time,index,takes,missed_by_polls\n0ms,logs,100ms,\n" + strings.Repeat("1s,logs,100ms,true\n", 20),
	"searches.csv": steadyLog(),

	"quiet.yaml":   "cluster: {nodes: 1}\nsteps: [{at: 1s, search: a, expect: 200}]",
	"a/same.yaml":  "cluster: {nodes: 1}\nsteps: [{at: 1s, search: a, expect: 429}]",
	"b/same.yaml":  "cluster: {nodes: 1}\nsteps: [{at: 1s, search: a, expect: 429}]",
	"endless.yaml": "cluster: {nodes: 1}\nload: {web: {rate: 20/s, for: 10h}}",
	"shared.yaml": `cluster: {nodes: 1}
groups: {g: {node_limit: 1, shared_limit: 2}}
steps: [{at: 1s, search: a, group: g, expect: 200}]`,
	"switch.yaml": `switches: {missing_counters: default_group}
groups: {other: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: d1, for: 5s}
  - {at: 1s, put_group: new, node_limit: 1}
  - {at: 2s, search: first, group: new, via: d1, takes: 3s, expect: 200}
  - {at: 3s, search: second, group: new, via: d1, expect: 429}`,
	"flapping.yaml": `cluster: {nodes: 1, coordinators: 1}
load: {site: {rate: 10/s, for: 20s, takes: 10ms}}
steps:
  - {at: 1s, delay: shards, node: m1, by: 20ms, for: 30ms, every: 100ms, times: 150}
  - {at: 17s, crash: m1, for: 1s}`,

	"holders.yaml":      twoHolders,
	"endless-race.yaml": endlessRace,
	"lost-race.yaml":    twoHolders + "expect: [never: first == 200]",
}

// endlessRace has more schedules than a test can wait for.
const endlessRace = `groups: {g: {node_limit: 1}}
explore:
  node: m1
  preemptions: 9
  actors:
    a: [{search: a, group: g}]
    b: [{search: b, group: g}]
    c: [{search: c, group: g}]
    d: [{search: d, group: g}]
    admin: [{put_group: g, node_limit: 2}, {delete_group: g}]
`

// steadyLog returns a log without users or nodes, which always has eight searches in flight.
func steadyLog() string {
	log := "time,index,duration\n"
	for i := range 40 {
		log += fmt.Sprintf("2026-03-04T10:00:%06.3fZ,logs,4s\n", float64(i)/2)
	}
	return log
}

// distinctUpdates returns a value for steps that has n updates, each to another limit.
func distinctUpdates(n int) string {
	var steps []string
	for i := 1; i <= n; i++ {
		steps = append(steps, fmt.Sprintf("{at: %dms, put_group: web, node_limit: %d}", 100*i, i))
	}
	return "[" + strings.Join(steps, ", ") + "]"
}

// resultKind is a command that gives one kind of result.
type resultKind struct {
	name string
	args []string
	says string // a part of the command's output, which shows that the result is of this kind
}

func resultKinds(busyLog string) []resultKind {
	size := func(file, goal string, sets ...string) []string {
		args := []string{"size", file, "--seeds", "1..1", "--goal", goal}
		for _, set := range sets {
			args = append(args, "--set", set)
		}
		return args
	}
	const fastWeb, fewThrottled = "web.p95 < 50ms", "jobs.throttled < 1%"
	return []resultKind{
		{"size-no-groups", []string{"size", "no-groups.yaml"}, "add a goal"},
		{"size-no-goal", []string{"size", "neighbours.yaml", "--seeds", "1..1"}, "add a goal"},
		{"size-met-without-groups", size("no-groups.yaml", "web.median < 2s"), "Without a limit, the cluster serves"},
		{"size-missed-without-groups", size("no-groups.yaml", fastWeb), "Without a limit, the cluster misses"},
		{"size-no-limit-needed", size("neighbours.yaml", "web.p95 < 5s"), "Without a limit, the cluster serves"},
		{"size-warning", size("with-steps.yaml", "web.throttled < 10%", "steps=[{at: 2s, get_stats: web}]"), "warning: steps are ignored"},
		{"size-confirmed", size("with-steps.yaml", "web.throttled < 10%", "steps.1.node_limit=9"), "also meets the goals"},
		{"size-missed-with-steps", size("with-steps.yaml", "web.throttled < 10%"), "To compare limits with the steps"},
		{"size-too-few", size("with-steps.yaml", "web.throttled < 1%"), "too few random searches"},
		{"size-lost", size("neighbours.yaml", fastWeb, "groups.jobs.node_limit=9", "load.site.cancel_after=60ms"), "an unbounded time"},
		{"size-two-groups", size("neighbours.yaml", fastWeb, "groups.jobs.node_limit=1,9", "groups.web.node_limit=2,9"), "Start with"},
		{"size-guessed", size("imported.yaml", "logs.throttled < 2%"), "Start with node_limit 8"},
		{"size-closest", size("neighbours.yaml", fewThrottled, "groups.jobs.node_limit=1,2"), "comes closest"},
		{"size-chance", []string{"size", "few-searches.yaml", "--goal", "web.throttled < 0.5%", "--set", "groups.shop.node_limit=23"}, "within chance"},
		{"size-throttled", size("neighbours.yaml", fastWeb, "imported={throttled_share: {jobs: 0.3}}"), "may have throttled"},
		{"size-enforced", size("neighbours.yaml", fastWeb, "imported={}", "cluster.processors=2"), "may have throttled"},
		{"size-busy-log", size(busyLog, "web.rejected < 1%"), "time in queues"},
		{"size-queueing-twice", size(busyLog, "web.throttled < 1%", "cluster.workers=2"), "recommended: this replay counts the log's queueing twice"},
		{"size-unknown-users", size("neighbours.yaml", fastWeb, "imported={users_assumed: true}", "groups.jobs.by=username", "load.batch.users=2"), "depends on the number of users"},
		{"size-few-polled", size("polled.yaml", "logs.throttled < 2%"), "too fast for polls"},
		{"size-failing", size("neighbours.yaml", fewThrottled, "cluster.workers=1", "cluster.queue=1"), "are rejected, fail"},
		{"size-no-searches", size("neighbours.yaml", "web.from(5s).p95 < 50ms", "load.site.for=1s"), "there are no searches"},

		{"run-passed", []string{"run", "quiet.yaml"}, "passed"},
		{"run-failed", []string{"run", "a/same.yaml", "b/same.yaml"}, "2 failed"},
		{"run-no-effect", []string{"run", "quiet.yaml", "--set", "steps=[{at: 1s, delay: applier.published, node: m1, for: 1s}]"}, "1 inconclusive"},
		{"run-never-started", []string{"run", "shared.yaml", "--profile", "3.10,reviewed"}, "invalid under profile"},
		{"run-timeout-at-once", []string{"run", "endless.yaml", "--timeout", "1ms"}, "timeout after"},
		{"run-timeout", []string{"run", "endless.yaml", "--timeout", "300ms"}, "timeout after"},
		{"run-seeds", []string{"run", "quiet.yaml", "--seeds", "1..12"}, "12 passed"},
		{"run-large-seeds", []string{"run", "quiet.yaml", "--seeds", "9007199254740993..9007199254740995"}, "3 passed"},
		{"run-switch", []string{"run", "switch.yaml", "--profile", "3.10,submitted"}, "turned on by switch"},
		{"run-switch-seeds", []string{"run", "switch.yaml", "--seeds", "1..2"}, "turned on by switch"},
		{"run-flapping", []string{"run", "flapping.yaml"}, "passed"},
		{"run-many-changes", []string{"run", "with-steps.yaml", "--set", "cluster.nodes=1", "--set", "steps=" + distinctUpdates(30)}, "passed"},
		{"run-few-changes", []string{"run", "with-steps.yaml", "--set", "cluster.nodes=1", "--set", "steps=[{at: 1s, put_group: web, node_limit: 9, every: 1s, times: 2}]"}, "passed"},
		{"run-outage", []string{"run", "outage.yaml"}, "errors"},
		{"run-three-values", []string{"run", "outage.yaml", "--set", "groups.shop.node_limit=1,2,3"}, "3 passed"},
		{"run-texts", []string{"run", "throttled.yaml", "--profile", "submitted,3.10"}, "2 passed"},
		{"fuzz-timeout", []string{"fuzz", "--seeds", "1..2", "--timeout", "1ms"}, "2 inconclusive"},

		{"explore-passed", []string{"explore", "holders.yaml", "--preemptions", "0"}, "passed"},
		{"explore-failed", []string{"explore", "lost-race.yaml", "--preemptions", "0"}, "forbidden"},
		{"explore-step-failed", []string{"explore", "step-race.yaml", "--preemptions", "1"}, "schedule: b×3 a×7 c×7 b×7"},
		{"explore-three-failures", []string{"explore", "three-failures.yaml", "--preemptions", "1"}, "expect search a: 200, step by step"},
		{"explore-never-started", []string{"explore", "holders.yaml", "--preemptions", "0", "--set", "groups.g.shared_limit=2", "--profile", "3.10,reviewed"}, "invalid under profile"},
		{"explore-timeout-at-once", []string{"explore", "endless-race.yaml", "--timeout", "1ms"}, "timeout after"},
		{"explore-timeout", []string{"explore", "endless-race.yaml", "--timeout", "300ms"}, "incomplete"},
	}
}

// testKinds writes the page of every kind of result, and saves what the terminal has shown beside each page.
// js/kinds.test.mjs checks what must hold for all of them, and js/reports.test.mjs what some of them say.
func testKinds(t *testing.T, wlmsim string) {
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err)
	busyLog, err := filepath.Abs(filepath.Join(root, "sim/internal/sizing/size/testdata/nothing-rejected.yaml"))
	require.NoError(t, err)
	files, pages := t.TempDir(), t.TempDir()
	for name, text := range kindFiles {
		path := filepath.Join(files, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o777))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o666))
	}
	commandFor := func(args ...string) *exec.Cmd {
		c := command(t, wlmsim, args...)
		c.Dir = files
		return c
	}
	out, err := commandFor("import", "searches.csv", "-o", "imported.yaml").CombinedOutput()
	require.NoError(t, err, "%s", out)

	for _, kind := range resultKinds(busyLog) {
		dir := filepath.Join(pages, kind.name)
		out, _ := commandFor(slices.Concat(kind.args, []string{"--out", dir})...).CombinedOutput() // Any verdict has a page.
		assert.Contains(t, string(out), kind.says, kind.name)
		if assert.FileExists(t, filepath.Join(dir, "index.html"), "%s", out) {
			require.NoError(t, os.WriteFile(filepath.Join(dir, "terminal.txt"), out, 0o666))
		}
	}
	// The failure of the short file shows that the command has begun, while the endless file keeps it from ending.
	interruptAfter(t, 1, commandFor("run", "a/same.yaml", "endless.yaml", "--jobs", "2", "--out", filepath.Join(pages, "run-stopped")))
	interruptAfter(t, 1, commandFor("explore", "lost-race.yaml", "endless-race.yaml", "--jobs", "2", "--out", filepath.Join(pages, "explore-stopped")))

	for _, file := range []string{"kinds.test.mjs", "reports.test.mjs"} {
		t.Run(file, func(t *testing.T) { runJSTests(t, file, "WLMSIM_PAGES="+pages, "WLMSIM_CHROMIUM="+browser) })
	}
}
