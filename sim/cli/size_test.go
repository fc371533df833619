package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSizeWritesItsPageIfStandardOutputFails(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a.yaml")
	require.NoError(t, os.WriteFile(path, []byte("groups: {g: {node_limit: 1}}\nload: {web: {group: g, burst: 2}}"), 0o600))
	reader, stdout := io.Pipe()
	require.NoError(t, reader.Close())

	var stderr strings.Builder
	code := execute(streams{out: stdout, err: &stderr}, "",
		[]string{"size", path, "--seeds=1..1", "--out", filepath.Join(dir, "out")})

	require.Equal(t, exitInconclusive, code, &stderr)
	require.Contains(t, stderr.String(), io.ErrClosedPipe.Error())
	require.FileExists(t, filepath.Join(dir, "out", "index.html"))
}
