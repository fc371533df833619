package combinations

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/scenarios"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// variant is a profile with a failure detection.
type variant struct{ profile, detection string }

func (v variant) String() string { return v.profile + "," + v.detection }

func allVariants() (all []variant) {
	for _, profile := range wlm.ProfileNames() {
		for _, detection := range []string{"fast", "opensearch"} {
			all = append(all, variant{profile, detection})
		}
	}
	return all
}

// liveVariants returns the variants for a test with live nodes. The sample has every profile and both
// failure detections. Samples 0 and 1 have no variant in common, and together have all.
func liveVariants(sample int) (some []variant) {
	for i, v := range allVariants() {
		profile, detection := i/2, i%2
		if testenv.Soak() || (profile+detection)%2 == sample {
			some = append(some, v)
		}
	}
	return some
}

// writeScenario writes a scenario for a variant into a new directory, as file.yaml. It has a
// manager, a data node d1 and an index of one shard.
func (v variant) writeScenario(t *testing.T, body string) (dir string) {
	const head = "profile: %q\ncluster: {managers: 1, data: 1, failure_detection: %s, indices: {logs: {shards: 1}}}\n"
	dir = t.TempDir()
	text := fmt.Sprintf(head, v.profile, v.detection) + body
	require.NoError(t, os.WriteFile(filepath.Join(dir, "file.yaml"), []byte(text), 0o666))
	return dir
}

// threeWays has a limit of 2 per user, and sends searches in each way that has a client of its own: by
// a load, as items of a multi-search, and by steps. Each way has its own user, so that their order does
// not matter, and the searches take long enough to overlap on a busy machine.
const threeWays = `
groups: {g: {node_limit: 2, attribute: username}}
load:
  plain: {user: ann, group: g, via: d1, burst: 5, takes: 6s}
  multi: {user: bo, group: g, via: d1, burst: 4, searches: 1, takes: 6s}
steps:
  - {at: 0s, search: a, user: cy, group: g, via: d1, takes: 6s}
  - {at: 0s, search: b, user: cy, group: g, via: d1, takes: 6s}
  - {at: 0s, search: c, user: cy, group: g, via: d1, takes: 6s}
`

func TestViewsOfARunAgree(t *testing.T) {
	for _, v := range allVariants() {
		t.Run(v.String()+",simulated", func(t *testing.T) { checkViewsOfRun(t, v, "node limit") })
	}
	for _, v := range liveVariants(0) {
		t.Run(v.String()+",live", func(t *testing.T) { checkViewsOfRun(t, v, "node limit", "--live") })
	}
}

// Only switches can combine the pull request's message with a shared limit.
func TestViewsOfARunKnowASharedLimitUnderEitherText(t *testing.T) {
	for _, text := range (wlm.Switches{}).Values("rejection_text") {
		args := []string{"--set", "groups.g={shared_limit: 2, by: username}", "--set", "switches.rejection_text=" + text}
		t.Run(text, func(t *testing.T) { checkViewsOfRun(t, variant{wlm.Profile310, "fast"}, "shared limit", args...) })
	}
}

// checkViewsOfRun runs threeWays once. Its text, its JSON and the nodes' own counters must all have the
// counts that follow from the limit, and one cause for every 429.
func checkViewsOfRun(t *testing.T, v variant, cause string, args ...string) {
	t.Parallel()
	dir := v.writeScenario(t, threeWays)
	text := string(output(t, wlmsim(t, dir, slices.Concat([]string{"run", "file.yaml", "--verbose", "--out", "out"}, args)...)))
	r := onlyResult(t, filepath.Join(dir, "out"))
	causes := func(n int) result.Causes {
		return map[string]result.Causes{"node limit": {NodeLimit: n}, "shared limit": {SharedLimit: n}}[cause]
	}

	require.Regexp(t, `^passed .* `+v.profile+` .* 12 searches, 6 throttled\n`, text)
	require.Equal(t, []int{12, 6, 6}, []int{r.Searches.Sent, r.Searches.Served, r.Searches.Throttled()})
	require.Equal(t, causes(6), r.Searches.Causes)
	require.EqualValues(t, 6, r.Groups["g"].Throttled)
	for name, throttled := range map[string]int{"plain": 3, "multi": 2} {
		require.Regexp(t, fmt.Sprintf(`\n  %s +%d +2 +%d `, name, 2+throttled, throttled), text)
		require.Contains(t, text, fmt.Sprintf("429s of load %q, by cause: %d %s\n", name, throttled, cause))
		load := r.Loads[name]
		require.Equal(t, []int{2 + throttled, 2, throttled}, []int{load.Sent, load.Served, load.Throttled()}, name)
		require.Equal(t, causes(throttled), load.Causes, name)
	}
}

// throttlingExamples are the examples that CI runs under other variants than their own. They have 429s
// of a remote cluster, of multi-searches, of resource limits, of full pools and of a silent owner.
// That one comes first, because only the first profile has shared limits.
func throttlingExamples() []string {
	return []string{
		"3.10/a-paused-owner-throttles-until-it-is-removed.yaml",
		"load/a-full-coordinator-refuses-whole-searches.yaml",
		"remote/a-tagged-search-escapes-remote-limits.yaml",
		"resources/a-heavy-group-is-refused-before-the-throttle.yaml",
		"throttle/a-multi-search-is-throttled-search-by-search.yaml",
		"throttle/mixed-attributes-at-once.yaml",
	}
}

// An example's expectations may fail under another variant, but its views must still agree. In the
// sample, each example has the next variant.
func TestViewsOfAnExampleAgree(t *testing.T) {
	examples := throttlingExamples()
	if testenv.Soak() {
		var err error
		examples, err = fs.Glob(scenarios.FS(), "*/*.yaml")
		require.NoError(t, err)
	}
	variants := allVariants()
	for i, name := range examples {
		for j, v := range variants {
			if testenv.Soak() || j == i%len(variants) {
				t.Run(name+","+v.String(), func(t *testing.T) { checkViewsOfExample(t, v, name) })
			}
		}
	}
}

func checkViewsOfExample(t *testing.T, v variant, name string) {
	t.Parallel()
	file, err := fs.ReadFile(scenarios.FS(), name)
	require.NoError(t, err)
	if bytes.Contains(file, []byte("\nexplore:")) {
		t.Skip("an exploration has no single run")
	}
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "file.yaml"), file, 0o666))
	run := wlmsim(t, dir, "run", "file.yaml", "--verbose", "--out", "out",
		"--profile", v.profile, "--set", "cluster.failure_detection="+v.detection)
	printed, _ := run.CombinedOutput() // Any verdict will do, and onlyResult fails if there is none.
	text := string(printed)
	const invalid = 2
	if run.ProcessState.ExitCode() == invalid {
		require.True(t, testenv.Soak(), "the sample must be valid: %s", text)
		t.Skip(text)
	}
	r := onlyResult(t, filepath.Join(dir, "out"))
	if !testenv.Soak() {
		require.NotZero(t, r.Searches.Causes, "the example no longer has a 429")
	}

	requireThrottledHaveCauses(t, "all searches", r.Searches)
	if throttled := r.Searches.Throttled(); throttled > 0 {
		require.Contains(t, text, fmt.Sprintf(", %d throttled", throttled))
	}
	for load, searches := range r.Loads {
		requireThrottledHaveCauses(t, load, searches)
		require.Equal(t, searches.Causes, printedCauses(t, text, load), text)
	}
}

func requireThrottledHaveCauses(t *testing.T, whose string, s result.Searches) {
	t.Helper()
	require.Equal(t, s.Throttled(), s.Causes.NodeLimit+s.Causes.SharedLimit+s.Causes.OwnerUnavailable, whose)
}

// printedCauses reads the known causes from a line such as `429s of load "web", by cause: 3 node limit, 1 full pool`.
func printedCauses(t *testing.T, text, load string) (c result.Causes) {
	_, line, _ := strings.Cut(text, fmt.Sprintf("429s of load %q, by cause: ", load))
	line, _, _ = strings.Cut(line, "\n")
	for label, count := range map[string]*int{
		"node limit": &c.NodeLimit, "shared limit": &c.SharedLimit, "owner unavailable": &c.OwnerUnavailable,
		"resource limit": &c.ResourceLimit, "full pool": &c.FullPool,
	} {
		if match := regexp.MustCompile(`(\d+) ` + label).FindStringSubmatch(line); match != nil {
			var err error
			*count, err = strconv.Atoi(match[1])
			require.NoError(t, err)
		}
	}
	return c
}

// onlyResult reads the result of the one run that --out has written to a directory.
func onlyResult(t *testing.T, dir string) *result.Result {
	paths, err := filepath.Glob(filepath.Join(dir, "*", "result.json"))
	require.NoError(t, err)
	require.Len(t, paths, 1)
	data, err := os.ReadFile(paths[0])
	require.NoError(t, err)
	var file struct{ Results []*result.Result }
	require.NoError(t, json.Unmarshal(data, &file))
	require.Len(t, file.Results, 1)
	return file.Results[0]
}
