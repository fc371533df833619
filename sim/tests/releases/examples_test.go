package releases

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// partitionUpgrades has the changelog's upgrade steps for the examples of 0.21.0 that expect a partition to have
// other effects than on real nodes.
var partitionUpgrades = map[string]*strings.Replacer{
	// A partition of 40 s loses no release. The two searches that follow it must wait for the longer one.
	"a-lost-release-refuses-until-the-owner-asks.yaml": strings.NewReplacer(
		"for: 40s", "for: 65s", "at: 1m,", "at: 90s,", "at: 55s,", "at: 85s,"),
	// A one-way partition does not block the opposite direction.
	"an-answer-behind-a-one-way-cut-is-dropped.yaml": strings.NewReplacer("one_way: true, ", ""),
	// A leader that is cut off applies its pending state only after the partition.
	"a-manager-that-is-cut-off-stops-waiting.yaml": strings.NewReplacer("at: 45s,", "at: 75s,"),
}

// Users keep copies of the examples, so editing an example must not hide that its released form now fails.
// make run covers those that are unchanged.
func TestLatestExamplesStillPass(t *testing.T) {
	testenv.Slow(t)
	latest := storedData(t, latestRelease(t))
	released := filepath.Join(restoreScenarios(t, latest), "scenarios")
	lostSearches := map[string]string{"failure-returns-the-permit.yaml": "failed", "a-request-is-lost-with-its-stream.yaml": "cut"}

	for _, name := range changedExamples(t, released, filepath.Join(current.Checkout, "scenarios")) {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(released, name)
			args := []string{"run", "--fail-on-warning", path}
			f, err := scenario.Read(path)
			require.NoError(t, err)
			if latestRelease(t) == lastWithFastDefault && f.Cluster.FailureDetection == "" {
				args = append(args, "--set", "cluster.failure_detection=fast") // This is the changelog's upgrade step.
			}
			// This example of 0.21.0 expects " bob" and "bob" to be two users. OpenSearch 3.10 trims the name.
			if latestRelease(t) == "fce835a1" && filepath.Base(name) == "lookalike-names-are-different-users.yaml" {
				args = append(args, "--set", "switches.principal_join=escaped")
			}
			if edit, needed := partitionUpgrades[filepath.Base(name)]; needed && latestRelease(t) == "fce835a1" {
				text, err := os.ReadFile(path)
				require.NoError(t, err)
				require.NoError(t, os.WriteFile(path, []byte(edit.Replace(string(text))), 0o600))
			}
			// These examples of 0.21.0 expect 503 for a search whose shard requests are lost. OpenSearch gives 500.
			if step, found := lostSearches[filepath.Base(name)]; found && latestRelease(t) == "fce835a1" {
				args = append(args, "--set", "steps."+step+".expect=500")
			}
			out, err := exec.Command(current.Binary, args...).CombinedOutput()
			require.NoError(t, err, "%s", out)
		})
	}
}

func TestChangedExamplesAreThoseWithoutAnIdenticalCopy(t *testing.T) {
	const run, exploration = "steps: [{at: 1s, search: a}]", "explore: {node: m1, actors: {one: [{search: a}]}}"
	rows := []struct{ name, released, today string }{
		{"same.yaml", run, run},
		{"edited.yaml", run, "steps: [{at: 1s, search: b}]"},
		{"removed.yaml", run, ""},
		{"explored.yaml", exploration, ""},
	}
	released, today := t.TempDir(), t.TempDir()
	for _, row := range rows {
		require.NoError(t, writeFile(filepath.Join(released, row.name), []byte(row.released)))
		if row.today != "" {
			require.NoError(t, writeFile(filepath.Join(today, row.name), []byte(row.today)))
		}
	}

	require.Equal(t, []string{"edited.yaml", "removed.yaml"}, changedExamples(t, released, today))
}

// changedExamples returns the relative paths of the released examples, without explorations, that have no identical
// copy today.
func changedExamples(t *testing.T, released, today string) (names []string) {
	differs := func(name string) bool {
		before, err := os.ReadFile(filepath.Join(released, name))
		require.NoError(t, err)
		now, err := os.ReadFile(filepath.Join(today, name))
		return err != nil || !bytes.Equal(before, now)
	}

	require.NoError(t, fs.WalkDir(os.DirFS(released), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(name) != ".yaml" || !differs(name) {
			return err
		}
		f, err := scenario.Read(filepath.Join(released, name))
		require.NoError(t, err)
		if f.Explore == nil {
			names = append(names, name)
		}
		return nil
	}))
	return names
}
