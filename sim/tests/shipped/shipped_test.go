// Package shipped_test tests the files under scenarios/: each passes under every profile,
// and each fails if a known bug is turned on or something in it changes.
package shipped_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestMain(m *testing.M) {
	testenv.UseOneProcessor()
	if !testenv.Race() { // make race runs the scenarios themselves
		goleak.VerifyTestMain(m)
	}
}

const scenarioDir = "../../../scenarios"

// scenarioPaths returns the paths of all scenarios, relative to scenarioDir.
func scenarioPaths(t *testing.T) []string {
	t.Helper()
	var found []string
	require.NoError(t, fs.WalkDir(os.DirFS(scenarioDir), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && strings.HasSuffix(path, ".yaml") {
			found = append(found, path)
		}
		return err
	}))
	require.GreaterOrEqual(t, len(found), 32)
	return found
}

func readScenario(t *testing.T, path string, set ...string) *scenario.File {
	t.Helper()
	f, err := scenario.Read(filepath.Join(scenarioDir, filepath.FromSlash(path)), set...)
	require.NoError(t, err)
	return f
}

var scenarioCache sync.Map

// cachedScenario returns a shared copy of a file, which the caller must neither change nor run.
func cachedScenario(t *testing.T, path string) *scenario.File {
	f, known := scenarioCache.Load(path)
	if !known {
		f = readScenario(t, path)
		scenarioCache.Store(path, f)
	}
	return f.(*scenario.File)
}

// runScenario runs a file with the given --set assignments. An empty profile means the file's own.
func runScenario(t *testing.T, path, profile string, set ...string) *result.Result {
	t.Helper()
	r, err := world.Run(readScenario(t, path, set...), world.Options{Path: "scenarios/" + path, Profile: profile, Set: set})
	require.NoError(t, err)
	return r
}

// profilesOf returns the profiles to test a file under. It omits the file's own, which make run covers.
// Without WLMSIM_SOAK, it also omits those for which the file has no separate expectations. A file with a
// shared_limit or a queue gets none, because the older profiles lack those settings.
func profilesOf(f *scenario.File) []string {
	if f.HasQueue() || slices.ContainsFunc(f.Groups, func(g scenario.Group) bool { return g.SharedLimit > 0 }) {
		return nil
	}
	return slices.DeleteFunc(wlm.ProfileNames(), func(profile string) bool {
		_, differs := f.Under[profile]
		return profile == f.Filled().Profile || !differs && !testenv.Soak()
	})
}

// sampled returns every 25th item with -short, and otherwise all. It is for the tests that check the
// files themselves, which rarely change.
func sampled[T any](all []T) []T { return testenv.Sample(testenv.Sample(all)) }

func TestEveryFilePasses(t *testing.T) {
	testenv.Slow(t)
	for _, path := range scenarioPaths(t) {
		if cachedScenario(t, path).Explore != nil { // see explored_test.go
			continue
		}
		for _, profile := range profilesOf(cachedScenario(t, path)) {
			t.Run(path+"/"+profile, func(t *testing.T) {
				t.Parallel()
				requirePassed(t, runScenario(t, path, profile))
			})
		}
	}
}

func requirePassed(t *testing.T, r *result.Result) {
	t.Helper()
	if r.Verdict == check.Passed {
		return
	}
	for _, c := range r.Checks {
		if c.Verdict == check.Failed || c.Verdict == check.Inconclusive {
			t.Errorf("%s:%d: %s: %s %s", r.File, c.Line, c.Verdict, c.Name, c.Message)
		}
	}
	t.Fatalf("%s; %s", r.Verdict, r.Repeat)
}

// breakingChanges has a --set that must fail each file which [genericChanges] leaves passing.
var breakingChanges = map[string]string{
	"remote/skip-unavailable-hides-a-429.yaml":                     "remotes.far.groups.guests.node_limit=2",
	"remote/a-principal-stays-in-its-cluster.yaml":                 "groups.analytics={}",
	"regression/a-lagging-owner-keeps-a-leftover-permit.yaml":      "steps.5.at=5s",
	"regression/a-returning-node-accuses-healthy-ones.yaml":        "steps.1={at: 2s, link: [d1, rest], loss: 1, for: 12s}",
	"regression/a-returning-node-stalls-writes.yaml":               "steps.1={at: 1s, delay: disk, node: d2, by: 3s, for: 30s}",
	"regression/a-far-node-never-returns.yaml":                     "steps.2.for=2m",
	"regression/a-restart-misses-a-shared-limit.yaml":              "steps.3.for=1m",
	"regression/a-late-removal-keeps-a-node-out.yaml":              "steps.4.for=2m",
	"regression/a-seed-misses-a-join.yaml":                         "steps.2.for=1m",
	"regression/a-manager-that-left-gets-a-vote.yaml":              "steps.3={at: 6s, crash: m2}",
	"3.10/a-shared-permit-waits-for-the-pool.yaml":                 "load.others.clients=1",
	"3.10/rules-are-frozen-unless-enabled.yaml":                    "switches.rule_store=state",
	"load/a-full-pool-ends-a-scroll.yaml":                          "cluster.queue=2",
	"load/a-distant-node-is-not-silent.yaml":                       "steps.1={at: 2s, link: [m1, d1], loss: 1, for: 2s}",
	"3.10/a-serial-multi-search-rarely-overtakes-its-release.yaml": "steps.serial.max_concurrent=2",
	"3.10/a-full-pool-rejects-a-granted-search.yaml":               "cluster.queue=2",
	"partition/a-deposed-leader-serves-no-stale-read.yaml":         "steps.4.put_group=other",
	"3.10/a-rolling-restart-refuses-while-there-is-room.yaml":      "groups.g={node_limit: 10, by: username}",
	"crash/a-node-comes-back-at-a-new-address.yaml":                "steps.second.join=d4",
	"load/a-retry-storm-locks-the-others-out.yaml":                 "groups.portal.by=username",
	"load/a-retry-storm-with-jitter.yaml":                          "load.equal.retry.jitter=full",
	"3.10/a-release-takes-a-message.yaml":                          "groups.exact={node_limit: 8}",
	"load/a-retry-storm-with-one-second-waits.yaml":                "load.herd.retry.wait=100ms",
	"load/clients-that-give-up-return-their-permits.yaml":          "load.impatient.cancel_after=1s",
	"load/without-a-limit-everybody-waits.yaml":                    "groups.portal={node_limit: 3, by: username}",
	"partition/a-long-cut-heals-by-itself.yaml":                    "steps.1.for=1ns",
	"partition/a-leader-dies-under-writes.yaml":                    "steps.9.at=320s",
	"partition/a-starved-node-accuses-nobody.yaml":                 "steps.2={at: 5s, delay: gossip, node: d2, for: 1m}",
	"partition/leadership-flaps-faster-than-its-handler.yaml":      "steps.1={at: 1s, delay: disk, node: all, by: 150ms, for: 40s}",
	"regression/a-rule-on-top-of-a-header-fails-a-search.yaml":     "switches.group_header=keeps_outer",
	"regression/the-first-refresh-of-the-rules-comes-late.yaml":    "cluster.settings.wlm.rule.sync_refresh_interval_ms=5000",
	"lag/the-first-completions-are-counted-elsewhere.yaml":         "steps.6.at=1500ms",
	"regression/a-dead-owner-keeps-its-buckets.yaml":               "steps.1.for=2m",
	"load/dashboards-of-thirty-panels.yaml":                        "load.retry.retry.attempts=2",
	"load/a-scroll-loses-a-rejected-shard.yaml":                    "cluster.queue=2",
	"load/a-timeout-does-not-count-the-queue.yaml":                 "cluster.workers=2",
	"load/a-full-coordinator-refuses-whole-searches.yaml":          "load.all.rate=20/s",
	"regression/a-refused-search-is-counted-twice.yaml":            "switches.resource_check=rejects",
	"resources/a-heavy-group-is-refused-before-the-throttle.yaml":  "cluster.indices.logs.cpu=0",
	"resources/a-cancellation-counts-for-every-group.yaml":         "switches.resource_cancellation=exact",
	"resources/a-cpu-limit-cancels-one-task-a-second.yaml":         "switches.resource_cancellation=exact",
	"resources/a-rejected-shard-is-no-completion.yaml":             "switches.resource_check=counts",
	"resources/a-resource-limit-changes-after-the-listener.yaml":   "cluster.indices.logs.cpu=0",
	"3.10/a-group-cancels-at-once.yaml":                            "groups.zero={}",
	"3.10/a-joining-owner-grants.yaml":                             "groups.g.by=group",
	"resources/a-monitor-group-is-never-rejected.yaml":             "switches.monitor_resources=checked",
	"resources/the-greediest-search-is-cancelled.yaml":             "cluster.indices.logs.cpu=0",
	"throttle/a-scroll-ends-with-its-keep-alive.yaml":              "steps.first.scroll=2m",
	"throttle/success-returns-the-permit.yaml":                     "load.chain.clients=2",
	"3.10/a-dead-node-ends-the-managers-wait.yaml":                 "steps.3.at=25s",
	"3.10/a-manager-that-is-cut-off-keeps-waiting.yaml":            "switches.publication=leader_first",
	"crash/a-node-dies-under-a-search.yaml":                        "steps.running.takes=100ms",
	"3.10/a-nested-search-is-exempt.yaml":                          "switches.nested=charged",
	"remote/a-tagged-search-escapes-remote-limits.yaml":            "remotes.far.groups.analytics.node_limit=2",
}

// genericChanges returns --set assignments that make most files fail: a limit that is higher by
// one, a different bucket attribute, or a fault that ends immediately.
func genericChanges(f *scenario.File) (all []string) {
	addLimitChanges := func(path string, g *scenario.Group) {
		by := cluster.ByUsername
		if g.By != "" && g.By != cluster.ByGroup {
			by = cluster.ByGroup
		}
		if g.NodeLimit > 0 {
			all = append(all, fmt.Sprintf("%s.node_limit=%d", path, g.NodeLimit+1), fmt.Sprintf("%s.by=%s", path, by))
		}
		if g.SharedLimit > 0 {
			all = append(all, fmt.Sprintf("%s.shared_limit=%d", path, g.SharedLimit+1))
		}
	}
	for i := range f.Groups {
		addLimitChanges("groups."+f.Groups[i].Name, &f.Groups[i])
	}
	for i := range f.Steps {
		s, path := &f.Steps[i], fmt.Sprintf("steps.%d", i+1)
		if s.PutGroup != nil {
			addLimitChanges(path, &s.PutGroup.Group)
		}
		if l := s.Lasting(); l != nil && l.For > 0 {
			all = append(all, path+".for=1ns")
		}
	}
	return all
}

// Each file must fail after some change to its setup. Otherwise its expectations prove nothing.
func TestEveryFileCanFail(t *testing.T) {
	testenv.Slow(t)
	for _, path := range sampled(scenarioPaths(t)) {
		f := readScenario(t, path)
		if f.Explore != nil {
			continue
		}
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			tried := genericChanges(f)
			if change := breakingChanges[path]; change != "" {
				tried = []string{change}
			}
			require.True(t, slices.ContainsFunc(tried, func(change string) bool { return runScenario(t, path, "", change).Verdict == check.Failed }),
				"the file passes with each of these changes; if that is correct, add one that fails it to breakingChanges: %v", tried)
		})
	}
}
