package releases

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Users keep copies of the examples, so editing an example must not hide that its released form now fails.
// make run covers those that are unchanged.
func TestLatestExamplesStillPass(t *testing.T) {
	testenv.Slow(t)
	latest := storedData(t, latestRelease(t))
	released := filepath.Join(restoreScenarios(t, latest), "scenarios")

	for _, name := range changedExamples(t, released, filepath.Join(current.Checkout, "scenarios")) {
		t.Run(name, func(t *testing.T) {
			out, err := exec.Command(current.Binary, "run", "--fail-on-warning", filepath.Join(released, name)).CombinedOutput()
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
