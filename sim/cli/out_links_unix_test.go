//go:build unix

package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestOutKeepsLinksAndModes(t *testing.T) {
	testenv.Slow(t)
	for _, linked := range []bool{false, true} {
		dir := t.TempDir()
		run := func(scenario, duration string) int {
			writeFiles(t, dir, map[string]string{
				"a.yaml": scenario + "\nload: {web: {trace: t.csv}}\n", "t.csv": "time,duration\n2026-01-05T09:00:00Z," + duration + "\n",
			})
			for _, source := range []string{"a.yaml", "t.csv"} {
				require.NoError(t, os.Chmod(filepath.Join(dir, source), 0o666))
			}
			return runIn(t, dir, nil, "run", "a.yaml", "--twice", "--out", "out").code
		}
		require.Zero(t, run("expect: [load.web.served == 1]", "10ms"))

		modes := map[string]fs.FileMode{
			"index.html": 0o666, "a.3.10.0/result.json": 0o600, "a.3.10.0/scenario.yaml": 0o440,
			"a.3.10.0/t.csv": 0o660, "a.3.10.0/history.jsonl": 0o600, "a.3.10.0/history-2.jsonl": 0o640,
		}
		old, site := map[string][]byte{}, t.TempDir()
		for name, mode := range modes {
			path := filepath.Join(dir, "out", name)
			require.NoError(t, os.Chmod(path, mode))
			old[name], _ = os.ReadFile(path)
			if linked {
				target := filepath.Join(site, filepath.Base(name))
				relative, err := filepath.Rel(filepath.Dir(path), target)
				require.NoError(t, err)
				require.NoError(t, os.Rename(path, target))
				require.NoError(t, os.Symlink(relative, path))
			}
		}

		require.Equal(t, exitFailed, run("expect: [load.web.served == 2]", "20ms"))
		for name, mode := range modes {
			path := filepath.Join(dir, "out", name)
			info, err := os.Stat(path)
			require.NoError(t, err)
			require.Equal(t, mode, info.Mode(), name)
			require.Equal(t, linked, !isRegular(path), name)
			text, _ := os.ReadFile(path)
			require.NotEqual(t, old[name], text, name)
		}
	}
}

func TestOutIsAsPrivateAsItsSources(t *testing.T) {
	testenv.Slow(t)
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"a.yaml": "expect: [load.web.served == 1]\nload: {web: {trace: t.csv}}\n", "t.csv": "time,duration\n2026-01-05T09:00:00Z,10ms\n",
	})
	derived := []string{"index.html", "a.3.10.0/result.json", "a.3.10.0/history.jsonl", "a.3.10.0/history-2.jsonl"}

	// The second run replaces a copy of the scenario that was readable.
	for _, row := range []struct{ source, copied string }{{"t.csv", "a.3.10.0/t.csv"}, {"a.yaml", "a.3.10.0/scenario.yaml"}} {
		require.NoError(t, os.Chmod(filepath.Join(dir, row.source), 0o600))
		require.Zero(t, runIn(t, dir, nil, "run", "a.yaml", "--twice", "--out", "out").code)
		for _, name := range append(derived, row.copied) {
			info, err := os.Stat(filepath.Join(dir, "out", name))
			require.NoError(t, err)
			require.Equal(t, fs.FileMode(0o600), info.Mode(), name)
		}
	}
}

func TestPageIsAsPrivateAsTheTracesThatItShows(t *testing.T) {
	testenv.Slow(t)
	t.Chdir(t.TempDir())
	const scenario = "cluster: {nodes: 1}\ngroups: {g: {}}\n"
	writeFiles(t, ".", map[string]string{
		"fails.yaml":  scenario + "load: {web: {trace: t.csv, group: g}}\nexpect: [load.web.served == 2]\n",
		"passes.yaml": scenario + "load: {web: {burst: 1}}\nexpect: [load.web.served == 1]\n",
		"t.csv":       "time,duration\n2026-01-05T09:00:00Z,10ms\n",
	})
	require.NoError(t, os.Chmod("t.csv", 0o600))

	// The page of the passing shard shows the run of the failing one.
	for _, row := range []struct {
		line string
		code int
	}{
		{"size fails.yaml --goal web.throttled<1%", exitPassed},
		{"run fails.yaml --jobs 0 --seeds 1..2 --shard 0/2", exitFailed},
		{"run passes.yaml --jobs 0 --seeds 1..2 --shard 1/2", exitPassed},
	} {
		code, _, log := command(strings.Fields(row.line + " --out out")...)
		require.Equal(t, row.code, code, log)
		info, err := os.Stat("out/index.html")
		require.NoError(t, err)
		require.Equal(t, fs.FileMode(0o600), info.Mode(), row.line)
		require.NoError(t, os.Remove("out/index.html"))
	}
}

func TestOutWritesThroughNoLinkToAUsersScenario(t *testing.T) {
	dir := t.TempDir()
	folder := filepath.Join(dir, "out", "a.3.10.0")
	require.NoError(t, os.MkdirAll(folder, 0o777))
	writeFiles(t, dir, map[string]string{"a.yaml": passingScenario, "mine.yaml": failingScenario})
	require.NoError(t, os.Chtimes(filepath.Join(dir, "mine.yaml"), time.Time{}, time.Now().Add(-time.Hour)))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "result.json"), nil, 0o666))
	require.NoError(t, os.Symlink("../../mine.yaml", filepath.Join(folder, "scenario.yaml")))

	require.Equal(t, exitUsage, runIn(t, dir, nil, "run", "a.yaml", "--out", "out", "--jobs", "0").code)
	text, err := os.ReadFile(filepath.Join(dir, "mine.yaml"))
	require.NoError(t, err)
	require.Equal(t, failingScenario, string(text))
}
