package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/opensearch"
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

// The jars are empty and the JDK's tools are no programs, so OpenSearch cannot start.
func TestOpenSearchThatCannotStartIsAnErrorInReportsForCI(t *testing.T) {
	dir := t.TempDir()
	emptyZip := "PK\x05\x06" + strings.Repeat("\x00", 18)
	require.NoError(t, os.Mkdir(filepath.Join(dir, "bin"), 0o777))
	writeFiles(t, dir, map[string]string{
		"opensearch-3.9.0.jar": emptyZip, "lucene-core-1.jar": "", "log4j-core-1.jar": "", "transport-netty4-1.jar": "",
		"release": `JAVA_VERSION="25"`, "bin/javac": "", "bin/java": "",
		"a.yaml": "steps: [{at: 1s, search: s}]",
	})
	t.Setenv("JAVA_HOME", dir)

	for format, want := range map[string]string{"junit": "<error ", "github": "::error "} {
		code, out, errs := command("run", filepath.Join(dir, "a.yaml"), "--opensearch", dir, "--format", format)
		require.Equal(t, exitInconclusive, code, errs)
		require.Equal(t, 1, strings.Count(out, want), out)
		require.Contains(t, out, "a.yaml on OpenSearch")
	}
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
		return selectPlayable(s, files, &opensearch.Build{Version: "3.9.0"}, nil, strict)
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
