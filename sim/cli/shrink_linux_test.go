package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
)

func TestShrinkAcceptsAnyFileName(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct{ name, stem string }{
		{"line break", "a\nprofile: submitted\n::error::b"},
		{"not UTF-8", "caf\xe9"},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{row.stem + ".yaml": failingScenario})
			got := runIn(t, dir, nil, "run", row.stem+".yaml", "--shrink", "--shrink-limit", "1h", "--out", "out")
			require.Equal(t, exitFailed, got.code, got.stderr)
			require.NotContains(t, got.stdout+got.stderr, "\n::error")

			saved, _, err := shrink.Read(filepath.Join(dir, "out", row.stem+".3.10.yaml"))
			require.NoError(t, err)
			require.NotEqual(t, "submitted", saved.Profile)
			page, err := os.ReadFile(filepath.Join(dir, "out", "index.html"))
			require.NoError(t, err)
			require.True(t, strings.Contains(string(page), `id="history-1"`), "the page has found the run's directory")
		})
	}
}
