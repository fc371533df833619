package outfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
)

func TestDestinationFollowsLinksOnlyToRegularFiles(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	require.NoError(t, os.MkdirAll(at("real/out"), 0o777))
	for link, target := range map[string]string{
		"out": "real/out", "real/out/page": "../second", "real/second": "new", "cycle": "cycle", "to-dir": "real",
	} {
		if err := os.Symlink(target, at(link)); err != nil {
			t.Skip(err)
		}
	}

	require.NoError(t, outfile.At(at("out/page")).Write([]byte("text")))
	text, err := os.ReadFile(at("real/new"))
	require.NoError(t, err)
	require.Equal(t, "text", string(text))

	for _, name := range []string{"cycle", "to-dir"} {
		require.ErrorContains(t, outfile.ReplaceOrRemove(at(name), nil), "not a regular file")
		_, err := os.Readlink(at(name))
		require.NoError(t, err)
	}
}

func TestDestinationLeavesAHardLinkedSnapshot(t *testing.T) {
	path, snapshot := filepath.Join(t.TempDir(), "result"), filepath.Join(t.TempDir(), "result")
	require.NoError(t, outfile.At(path).Write([]byte("old")))
	require.NoError(t, os.Link(path, snapshot))
	require.NoError(t, outfile.At(path).Write([]byte("new")))
	text, err := os.ReadFile(snapshot)
	require.NoError(t, err)
	require.Equal(t, "old", string(text))
}
