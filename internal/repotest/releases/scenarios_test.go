package releases

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// filesIn returns the text of each file below dir, by its slash-separated path from there.
func filesIn(t *testing.T, dir string) map[string]string {
	files, tree := map[string]string{}, os.DirFS(dir)
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name() == ".DS_Store" || entry.Name() == "Thumbs.db" {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		files[name] = string(text)
		return err
	}))
	return files
}

// storedScenarios returns the scenario files in a release's own directory. A release that changed none has none.
func storedScenarios(t *testing.T, dir string) map[string]string {
	dir = filepath.Join(dir, "scenarios")
	if _, err := os.Stat(dir); os.IsNotExist(err) {
		return nil
	}
	return filesIn(t, dir)
}

// restoreScenarios returns a temporary directory with scenarios/ as the release in dir shipped it.
func restoreScenarios(t *testing.T, dir string) string {
	checkout := t.TempDir()
	for name, text := range storedScenarios(t, dir) {
		require.NoError(t, writeFile(filepath.Join(checkout, "scenarios", name), []byte(text)))
	}
	if _, err := os.Stat(filepath.Join(dir, unchangedList)); os.IsNotExist(err) {
		return checkout
	}
	for _, stored := range readLines(t, dir, unchangedList) {
		text, err := os.ReadFile(filepath.Join(filepath.Dir(dir), stored))
		require.NoError(t, err)
		_, name, _ := strings.Cut(stored, "/")
		require.NoError(t, writeFile(filepath.Join(checkout, name), text))
	}
	return checkout
}

func TestScenariosAreStoredOnce(t *testing.T) {
	type file struct{ name, text string }
	storedIn := map[file]string{}
	forEachRelease(t, func(t *testing.T, dir string) {
		for name, text := range storedScenarios(t, dir) {
			assert.Empty(t, storedIn[file{name, text}], "another release has stored %s", name)
			storedIn[file{name, text}] = filepath.Base(dir)
		}
	})
}

func TestRecordedScenariosAreRestoredAsShipped(t *testing.T) {
	const a, b, log = "scenarios/lag/a.yaml", "scenarios/lag/b.yaml", "scenarios/load/log.csv"
	testdata := t.TempDir()
	require.NoError(t, writeFile(filepath.Join(testdata, ".DS_Store"), nil))
	// Each release builds on the rows before it.
	for _, release := range []struct {
		name       string
		shipped    map[string]string
		wantStored int
	}{
		{"first", map[string]string{a: "a1", b: "b1"}, 2},
		{"changed-and-added", map[string]string{a: "a2", b: "b1", log: ""}, 2},
		{"same", map[string]string{a: "a2", b: "b1", log: ""}, 0},
		{"reverted-and-removed", map[string]string{a: "a1", log: ""}, 0},
	} {
		checkout := fstest.MapFS{"scenarios/README.md": {}, "scenarios/embed.go": {}, "scenarios/schema.json": {}}
		for name, text := range release.shipped {
			checkout[name] = &fstest.MapFile{Data: []byte(text)}
		}
		dir := filepath.Join(testdata, release.name)
		require.NoError(t, recordScenarios(checkout, os.DirFS(testdata), dir), release.name)
		require.Len(t, storedScenarios(t, dir), release.wantStored, release.name)
		require.Equal(t, release.shipped, filesIn(t, restoreScenarios(t, dir)), release.name)
	}
}
