package clients_test

import (
	"bufio"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// large has 16,000 searches, with seven events or more each.
const large = `groups: {g: {node_limit: 2, by: username}}
load:
  busy: {users: 5, group: g, rate: 8000/s, from: 1s, for: 2s, takes: 100ms}
`

// commas has names that the pull request splits: one lends a role, and two share a bucket.
const commas = `profile: submitted
cluster: {managers: 1, data: 1, coordinators: 1}
groups: {roles: {node_limit: 2, attribute: role}, users: {node_limit: 3, attribute: username}}
load:
  odd: {user: "x,role|admin", group: roles, burst: 5, takes: 6s}
  ann: {user: "Lee, Ann", group: users, burst: 3, takes: 6s}
  bo: {user: "Lee, Bo", group: users, burst: 2, takes: 6s}
`

// hang serves no search for twelve seconds.
const hang = `cluster: {failure_detection: opensearch, coordinators: 1}
groups: {shop: {node_limit: 4}}
load: {checkout: {group: shop, every: 100ms, takes: 150ms, for: 16s}}
steps: [{at: 1s, pause: d1, for: 12s}]
`

// threeBuckets has a 429 while two users hold their per-node permits, and one of them a shared permit.
const threeBuckets = `groups: {g: {node_limit: 1, shared_limit: 1, by: username}}
steps:
  - {at: 1s, search: a, group: g, user: al, takes: 9s}
  - {at: 2s, search: b, group: g, user: bo, takes: 9s}
  - {at: 3s, search: c, group: g, user: bo, takes: 9s}
  - {at: 4s, search: d, group: g, user: bo}
`

// lostRequest has a search that is sent to a partitioned data node, before failure detection has removed that node.
const lostRequest = `cluster: {managers: 1, data: 3}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: small, group: g, via: d2}
  - {at: 2s, link: [d1, rest], loss: 1, for: 60s}
  - {at: 3s, search: big, group: g, via: d3}
`

// twoHolders is the manual's first exploration. Both searches end in its last step.
const twoHolders = `groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g, hold: true}]
`

// drawnFaults fails each of two expectations in a window of boom. The pause gc always finds its node down.
const drawnFaults = `cluster: {managers: 1, data: 2, coordinators: 1}
steps:
  - {at: 0s..10s, crash: d1, for: 500ms, id: boom}
  - {at: 500ms, search: long, takes: 5500ms}
  - {at: 9s, search: short, takes: 10ms}
  - {at: 12s, crash: d2, for: 1s}
  - {at: 12100ms..12200ms, pause: d2, for: 100ms, id: gc, allow_no_effect: true}
expect: [long == 200, short == 200]
`

// twoSymptoms fails one expectation with a 429 or a 503.
const twoSymptoms = `cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 0s..4s, search: hog, group: g, takes: 1s}
  - {at: 0s..4s, crash: d1, for: 1s, id: boom}
  - {at: 2s, search: report, group: g, expect: 200}
`

// manyFailures fails seven checks with long texts, the first about latency. Its 429s have four causes.
var manyFailures = fmt.Sprintf(`about: %[1]s
cluster: {managers: 1, data: 1}
groups: {a: {node_limit: 1}, b: {node_limit: 1}, c: {node_limit: 1}, d: {node_limit: 1}}
load:
  few: {group: a, via: m1, burst: 2, from: 1s, takes: 500ms}
  most: {group: b, via: m1, burst: 9, from: 2s, takes: 600ms}
  some: {group: c, via: m1, burst: 3, from: 3s, takes: 500ms}
  %[2]s: {group: d, via: m1, burst: 6, from: 4s, takes: 500ms}
expect:
  - load.most.from(1s).latency.p99 < 1ms and load.%[2]s.latency.median < 1ms
  - load.%[2]s.sent < 1 or load.%[2]s.served < 1 or load.%[2]s.throttled < 1
  - load.%[2]s.sent < 2 or load.%[2]s.served < 1 or load.%[2]s.throttled < 2
  - load.few.throttled == 0
  - load.most.throttled == 0
  - load.some.throttled == 0
  - load.some.served == 3
`, strings.Repeat("A <i>long</i> description. ", 60), strings.Repeat("long_name_", 6))

// writeStoppedPage interrupts a campaign as soon as it has reported two failures.
func writeStoppedPage(t *testing.T, wlmsim, pages string) {
	file := filepath.Join(pages, "stopped.yaml")
	require.NoError(t, os.WriteFile(file, []byte(twoSymptoms), 0o666))
	interruptAfter(t, 2, command(t, wlmsim, "run", file, "--seeds", "1..100000", "--jobs", "1", "--out", filepath.Join(pages, "stopped")))
}

// interruptAfter starts a campaign, interrupts it once it has reported the given number of failures, and waits for it.
func interruptAfter(t *testing.T, wanted int, run *exec.Cmd) {
	stderr, err := run.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, run.Start())
	failures := 0
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if !strings.HasPrefix(lines.Text(), "failed:") {
			continue
		}
		failures++
		if failures == wanted {
			require.NoError(t, run.Process.Signal(os.Interrupt))
		}
	}
	require.EqualError(t, run.Wait(), "exit status 130")
}

// shippedWithLoads returns the paths of the scenarios that have a load, from the root.
func shippedWithLoads(t *testing.T) (paths []string) {
	all, err := fs.Glob(os.DirFS(root), "scenarios/*/*.yaml")
	require.NoError(t, err)
	for _, path := range all {
		text, err := os.ReadFile(filepath.Join(root, path))
		require.NoError(t, err)
		if strings.Contains(string(text), "\nload:") {
			paths = append(paths, path)
		}
	}
	return paths
}

// deterministicProgram is like [program], but by default makes the deterministic build. The tests of the
// pages assert what one seed does. In a normal build, that depends on Go's scheduler: an explored schedule
// may not replay, for example, and its page then has no steps.
func deterministicProgram(t *testing.T) string {
	t.Helper()
	if os.Getenv("WLMSIM_BINARY") != "" {
		return program(t)
	}
	path := filepath.Join(t.TempDir(), "wlmsim")
	build := command(t, "go", "run", "./sim/internal/tools/exactgo", "-fallback", "build", "-ldflags=-s", "-o", path, "./cmd/wlmsim")
	build.Dir = root
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return path
}

// TestThePages tests the HTML reports in Chromium.
func TestThePages(t *testing.T) {
	installed(t)
	_, err := exec.LookPath("chromium")
	require.NoError(t, err, "the pages are tested in Chromium: apt-get install chromium")
	wlmsim := deterministicProgram(t)
	t.Run("agreement", func(t *testing.T) { testAgreement(t, wlmsim) })
	t.Run("headlines", func(t *testing.T) { testHeadlines(t, wlmsim) })
	t.Run("kinds", func(t *testing.T) { testKinds(t, wlmsim) })
	t.Run("timeline", func(t *testing.T) { testTimeline(t, wlmsim) })
	t.Run("views", func(t *testing.T) { testViews(t, wlmsim) })
}

// testViews writes pages with each chart and table, and runs js/pages.test.mjs on them.
func testViews(t *testing.T, wlmsim string) {
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err)
	pages := t.TempDir()
	file := filepath.Join(pages, "large.yaml")
	require.NoError(t, os.WriteFile(file, []byte(large), 0o666))
	withCommas := filepath.Join(pages, "commas.yaml")
	require.NoError(t, os.WriteFile(withCommas, []byte(commas), 0o666))
	withHang := filepath.Join(pages, "hang.yaml")
	require.NoError(t, os.WriteFile(withHang, []byte(hang), 0o666))
	withBuckets := filepath.Join(pages, "buckets.yaml")
	require.NoError(t, os.WriteFile(withBuckets, []byte(threeBuckets), 0o666))
	withLoss := filepath.Join(pages, "lost.yaml")
	require.NoError(t, os.WriteFile(withLoss, []byte(lostRequest), 0o666))
	withDraws := filepath.Join(pages, "drawn.yaml")
	require.NoError(t, os.WriteFile(withDraws, []byte(drawnFaults), 0o666))
	withHolders := filepath.Join(pages, "bounds.yaml")
	require.NoError(t, os.WriteFile(withHolders, []byte(twoHolders), 0o666))
	withFailures := filepath.Join(pages, "failures.yaml")
	require.NoError(t, os.WriteFile(withFailures, []byte(manyFailures), 0o666))
	withUpdate := filepath.Join(pages, "update.yaml")
	require.NoError(t, os.WriteFile(withUpdate, []byte("groups: {g: {}}\nsteps: [{at: 1s, put_group: g, node_limit: 2}]"), 0o666))
	manySearches := "" // enough for a chart
	for i := range 20 {
		manySearches += fmt.Sprintf("{at: %ds, search: a%[1]d}, ", i)
	}
	for kind, args := range map[string][]string{
		"took":    {"run", withHang, "--set", "steps=[" + manySearches + "]", "--set", "load={}", "--set", "expect=[a0.took < 1ms]"},
		"bounds":  {"explore", withHolders},
		"by":      {"explore", withHolders, "--preemptions", "0", "--set", "groups.g.by=username", "--set", "explore.actors={admin: [{put_group: g, by: group}], a: [{search: a, user: al, group: g, hold: true}], b: [{search: b, user: al, group: g, hold: true}]}", "--set", "expect=[never: a == b]"},
		"fails":   {"explore", withHolders, "--preemptions", "0", "--set", "expect=[fails: first == 200]"},
		"known":   {"explore", "scenarios/explore/the-registration-lag.yaml", "--profile", "submitted", "--preemptions", "1"},
		"gone":    {"explore", "scenarios/explore/a-permit-returns-to-a-group-that-is-gone.yaml", "--preemptions", "0"},
		"race":    {"explore", "scenarios/explore/the-registration-lag.yaml", "--set", "switches.missing_counters=default_group"},
		"cluster": {"explore", "scenarios/clusters/the-lag-race-of-three-nodes.yaml", "--schedules", "20", "--set", "expect=[]"},
		"load":    {"run", "scenarios/load/a-noisy-neighbour-stays-outside.yaml", "--set", "groups.portal.node_limit=30"},
		"folder":  {"run", "scenarios/partition"},
		"raised":  {"run", file, "--set", "load={}", "--set", "steps=[{at: 1s, search: a, group: g, user: al}, {at: 5s, put_group: g, node_limit: 3}, {at: 9s, search: b, group: g, user: al}, {at: 11s, put_group: g, node_limit: none}]"},
		"owner":   {"run", file, "--set", "cluster.coordinators=1", "--set", "groups.g={node_limit: 2, shared_limit: 9}", "--set", "load={a: {group: g, burst: 6, from: 2s}}", "--set", "steps=[{at: 1900ms, link: [c1, rest], loss: 1, for: 2s}]"},
		"forgot":  {"run", "scenarios/3.10/an-owner-that-leaves-forgets-its-permits.yaml"},
		"loads":   append([]string{"run"}, shippedWithLoads(t)...),
		"retried": {"run", file, "--set", "load={a: {via: [d1, d2], every: 200ms, for: 6s, retry: {attempts: 3, wait: 10ms, statuses: [0, 503]}}}", "--set", "steps=[{at: 1100ms, leave: d2, for: 3s}, {at: 5s, put_group: g, node_limit: 1}]"},
		"values":  {"run", withUpdate, "--set", "groups.g.node_limit=1,9", "--seeds", "1..2"},
		"commas":  {"run", withCommas},
		"live":    {"run", withCommas, "--live", "--set", "cluster.failure_detection=opensearch"},
		"buckets": {"run", withBuckets},
		"lost":    {"run", withLoss},
		"hang":    {"run", withHang},
		"drawn":   {"run", withDraws, "--seeds", "1..20"},
		"many":    {"run", withFailures},
		"count":   {"run", withHang, "--set", "expect=[load.checkout.throttled == 0]"},
		"large":   {"run", file},
		"size":    {"size", "scenarios/load/a-noisy-neighbour-stays-outside.yaml", "--set", "groups.portal.node_limit=1,3,30", "--goal", "quiet.refused < 2%"},
		"missed":  {"size", "scenarios/load/a-noisy-neighbour-stays-outside.yaml", "--set", "groups.portal.node_limit=1,3", "--goal", "quiet.p95 < 1ms", "--seeds", "1..1"},
		"unsized": {"size", "sim/internal/sizing/size/testdata/under-a-limit.yaml", "--goal", "web.p95 < 300ms", "--seeds", "1..1"},
	} {
		write := command(t, wlmsim, append(args, "--out", filepath.Join(pages, kind))...)
		write.Dir = root
		out, _ := write.CombinedOutput() // some fail, as they should
		require.FileExists(t, filepath.Join(pages, kind, "index.html"), "%s", out)
	}
	writeStoppedPage(t, wlmsim, pages)
	gallery := command(t, "go", "run", "./sim/internal/tools/gallery", wlmsim, filepath.Join(pages, "gallery"))
	gallery.Dir = root
	out, err := gallery.CombinedOutput()
	require.NoError(t, err, "%s", out)
	runJSTests(t, "pages.test.mjs", "WLMSIM_PAGES="+pages, "WLMSIM_CHROMIUM="+browser)
}
