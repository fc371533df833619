//go:build unix

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// A limit on the size of files stands for the full disk. Shells count it in blocks of 512 or of 1,024 bytes. The
// history needs about 2 MB, and the page 240 KB. Each command finds the output of an earlier one that had room.
func TestFullDiskLeavesNoHalfWrittenFileUnderOut(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	const run, size = "wlmsim run a.yaml --out out", "wlmsim size a.yaml --goal 'web.throttled < 1%' --out out"
	for _, row := range []struct {
		name, command, blocks string
		keepsPage             bool
	}{
		{"no room for the history", run, "900", true},
		{"no room for the page", run, "90", false},
		{"no room for the result", run, "1", false},
		{"no room for the page of size", size, "60", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{"a.yaml": `cluster: {nodes: 1}
groups: {g: {node_limit: 100}}
load: {web: {group: g, every: 20ms, for: 24s, takes: 100ms}}`})
			inShell := func(script string) (int, string) {
				shell := exec.Command("sh", "-c", script)
				shell.Dir = dir
				output, _ := shell.CombinedOutput() // The exit code is checked instead.
				return shell.ProcessState.ExitCode(), string(output)
			}
			code, output := inShell(row.command)
			require.Zero(t, code, output)

			code, output = inShell("ulimit -f " + row.blocks + "; " + row.command)
			require.Equal(t, 3, code, output)
			require.Contains(t, output, "file too large")
			for path, content := range treeOf(t, dir) {
				require.NotRegexp(t, `\.part|history`, path)
				if filepath.Base(path) == "result.json" {
					require.Regexp(t, `\n}\n$`, content)
				}
			}
			page, err := os.ReadFile(filepath.Join(dir, "out", "index.html"))
			if row.keepsPage {
				require.Regexp(t, `</script>\s*$`, string(page))
			} else {
				require.ErrorIs(t, err, os.ErrNotExist)
			}

			code, output = inShell(row.command)
			require.Zero(t, code, output)
		})
	}
}
