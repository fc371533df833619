package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/real"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Everything that is wrong with --opensearch is said at once, and nothing starts.
func TestWhatARealOpenSearchNeedsIsNamed(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file.yaml")
	require.NoError(t, os.WriteFile(file, []byte(passingScenario), 0o666))
	t.Setenv("JAVA_HOME", dir)
	code, out, errs := command("run", file, "--opensearch", dir, "--seeds", "1..3", "--shrink")
	require.Equal(t, exitUsage, code)
	require.Empty(t, out)
	require.Contains(t, errs, "--opensearch cannot be combined with --seeds")
	require.Contains(t, errs, "--opensearch cannot be combined with --shrink")
	require.Contains(t, errs, "no jar for opensearch, lucene-core")
}

func TestUnplayableFilesOfADirectoryAreNamedAsNotRun(t *testing.T) {
	dir := t.TempDir()
	plain, limited := filepath.Join(dir, "plain.yaml"), filepath.Join(dir, "limited.yaml")
	const steps = "steps: [{at: 1s, search: s, group: g, expect: 200}]\n"
	require.NoError(t, os.WriteFile(plain, []byte(steps+"groups: {g: {}}"), 0o666))
	require.NoError(t, os.WriteFile(limited, []byte(steps+"groups: {g: {node_limit: 1}}"), 0o666))
	var notes strings.Builder
	strict := &failOnWarning{enabled: true}
	selected := func(paths ...string) ([]scenarioFile, error) {
		s := streams{err: &notes}
		files, err := readFilesWith(s, paths, &failOnWarning{}, scenario.Read)
		require.NoError(t, err)
		notes.Reset()
		return selectPlayable(s, files, &real.Build{Version: "3.9.0"}, strict)
	}

	files, err := selected(dir)
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.Equal(t, plain, files[0].path)
	require.Equal(t, "not run      "+limited+":2: OpenSearch 3.9.0 does not support search throttling\n", notes.String())
	require.ErrorContains(t, strict.verdictOf(nil, ""), "scenario files with warnings: 1")

	_, err = selected(plain, limited)
	require.ErrorContains(t, err, "cannot run on OpenSearch 3.9.0: 1 of 2")

	require.NoError(t, os.Remove(plain))
	_, err = selected(dir)
	require.ErrorContains(t, err, "cannot run on OpenSearch 3.9.0: 1 of 1")
}
