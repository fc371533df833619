package releases

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// lastWithFastDefault is release 0.19.0, the last one whose default failure detection was fast.
const lastWithFastDefault = "5ebf52ac"

// lastWithMarkingComments is release 0.20.0, the last one whose saved files were marked by their header comments.
const lastWithMarkingComments = "cc045de5"

// restoreSaved returns a copy of the files that a release has saved, each in its own way.
func restoreSaved(t *testing.T, release string) string {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(storedData(t, release), "saved"))))
	return dir
}

// runIn runs wlmsim in a directory, and returns its exit code and all its output.
func runIn(t *testing.T, dir string, args ...string) (int, string) {
	cmd := exec.Command(current.Binary, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "WLMSIM_PREEMPTIONS_ANYWHERE=") // TestMain has set it, but it excludes --schedule.
	out, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, err)
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestSavedFilesKeepTheirVerdicts(t *testing.T) {
	testenv.Slow(t)
	dir := restoreSaved(t, lastWithFastDefault)
	schedule := readLines(t, dir, "schedule.txt")[0]
	migrated := wlmsim(t, "migrate", filepath.Join(dir, "shrunk.yaml"))
	require.NoError(t, writeFile(filepath.Join(dir, "migrated.yaml"), migrated))

	// The shrunk file fails with most seeds. A single seed would depend on the build.
	const seeds, openSearch = "--seeds=1..10", "--set=cluster.failure_detection=opensearch"
	const lostResponse, wrongGroup = "put == 200 is false", "--set=switches.missing_counters=default_group"
	for _, row := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"a shrunk file", []string{"run", "shrunk.yaml", seeds}, 1, lostResponse},
		{"a shrunk file after migrate", []string{"run", "migrated.yaml", seeds}, 1, lostResponse},
		{"a shrunk file that is shrunk again", []string{"run", "shrunk.yaml", seeds, "--shrink", "--out=out"}, 1, `[1-9]0? of 10 seeds fail`},
		{"a shrunk file under another detection", []string{"run", "shrunk.yaml", seeds, openSearch}, 0, "10 runs"},
		{"a generated test", []string{"run", "generated.yaml"}, 0, "passed"},
		{"a recording", []string{"run", "recording.yaml"}, 0, "20 searches, 16 throttled"},
		{"a schedule", []string{"explore", "explored.yaml", wrongGroup, "--schedule", schedule}, 1, "default = 1"},
		{"an import", []string{"run", "imported.yaml"}, 0, "60 searches"},
		{"an import's limit", []string{"size", "imported.yaml", "--goal", "logs.throttled < 2%"}, 0, "node_limit 4 for each user"},
	} {
		t.Run(row.name, func(t *testing.T) {
			code, out := runIn(t, dir, row.args...)
			require.Equal(t, row.code, code, out)
			require.Regexp(t, row.want, out)
		})
	}
}

func TestSavedFilesWithAnIdleStepKeepTheirVerdicts(t *testing.T) {
	testenv.Slow(t)
	dir := restoreSaved(t, lastWithMarkingComments)
	for _, row := range []struct {
		name string
		args []string
		code int
	}{
		{"a recording", []string{"run", "recording.yaml"}, 0},
		{"a recording with a user's empty check", []string{"run", "recording.yaml", "--set=expect=[s1 != 4290]"}, 3},
		{"a shrunk file", []string{"run", "shrunk.yaml"}, 1},
		{"a shrunk file whose failure is fixed", []string{"run", "shrunk.yaml", "--set=groups.g.node_limit=1"}, 0},
		{"one shard", []string{"merge", "--partial", "shard-0.json"}, 0},
		{"all shards", []string{"merge", "shard-0.json", "shard-1.json"}, 3},
		{"their merge beside a shard", []string{"merge", "shard-0.json", "merged.json"}, 3},
		{"their merge beside a run that tries the step", []string{"merge", "merged.json", "acts.json"}, 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			code, out := runIn(t, dir, row.args...)
			require.Equal(t, row.code, code, out)
		})
	}
}

// The nodes first run with the failure detection of 0.19.0, and then get the default in a rolling restart.
func TestDataDirectoryGetsTheDefaultDetectionOneNodeAtATime(t *testing.T) {
	testenv.Slow(t)
	release := storedData(t, lastWithFastDefault)
	dir := unpackData(t, release)
	nodes := map[string]*live.Process{}
	for _, name := range storedNodes {
		nodes[name] = startNode(t, dir, name, "--failure-detection", "fast")
	}
	for _, name := range storedNodes {
		readyClusterID(t, nodes[name])
	}

	for _, name := range storedNodes {
		nodes[name].Kill()
		nodes[name] = startNode(t, dir, name)
		readyClusterID(t, nodes[name])
		state, err := describeState(urlOf(nodes[name]))
		require.NoError(t, err, name)
		require.Contains(t, state, `settings persistent.search.max_open_scroll_context = 80`, name)
	}

	for _, p := range nodes {
		p.Kill()
	}
	requireWhole(t, release, dir)
}

// failureLog is a test that collects its failures. Its name is that of the stored fail file.
type failureLog struct {
	simtest.TB
	text strings.Builder
}

func (*failureLog) Name() string                        { return "TestLastPermit" }
func (l *failureLog) Errorf(format string, args ...any) { fmt.Fprintf(&l.text, format, args...) }

func TestSavedFailFileIsExploredFirst(t *testing.T) {
	test := &failureLog{TB: t}
	simtest.Explore(test, simtest.Exploration{Failures: restoreSaved(t, lastWithFastDefault), Scenario: `
switches: {acquire: rollback}
groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g, hold: true}]
expect:
  - never: first == 429 and second == 429
`})
	require.Contains(t, test.text.String(), "An earlier run of the test saved this failure")
}
