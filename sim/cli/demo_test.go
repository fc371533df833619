package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

const plainDemo = "wlmsim demo"

// runPlainDemo runs the demo for [TestManualCommands], and returns its output. It requires that the demo
// leaves no file, not even a temporary one, and that it ends by suggesting --out first.
func runPlainDemo(t *testing.T) string {
	dir := t.TempDir()
	output := runManualCommand(t, dir, `TMPDIR="$PWD" `+plainDemo)
	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, files)

	lastParagraph := output[strings.LastIndex(output, "\n\n")+1:]
	require.Equal(t, "wlmsim demo --out review", regexp.MustCompile(`wlmsim .*`).FindString(lastParagraph), output)
	return output
}

func TestDemoPageCanBeReplayedWithoutAClone(t *testing.T) {
	testenv.Slow(t)
	dir := t.TempDir()
	require.Contains(t, runManualCommand(t, dir, "wlmsim demo --out review"),
		"\n\nTo see each bug beside its fix, open "+filepath.Join("review", "index.html"))
	require.FileExists(t, filepath.Join(dir, "review", "index.html"))

	var replays []string
	replay := regexp.MustCompile(`"repeat": ?"(wlmsim run [^"]*)"`)
	require.NoError(t, filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		if err != nil || filepath.Base(path) != "result.json" {
			return err
		}
		text, err := os.ReadFile(path)
		if m := replay.FindSubmatch(text); m != nil {
			replays = append(replays, string(m[1]))
		}
		return err
	}))
	require.Len(t, replays, 8)
	for _, command := range replays {
		require.FileExists(t, filepath.Join(dir, strings.Fields(command)[2]))
	}
	require.Contains(t, runManualCommand(t, dir, replays[0]), "passed")
}

func TestDemoChecksItsOutputDirectoryFirst(t *testing.T) {
	code, stdout, stderr := command("demo", "--out", filepath.Join("demo.go", "review"))
	require.Equal(t, 2, code)
	require.Empty(t, stdout)
	require.Contains(t, stderr, "want a writable directory")
}
