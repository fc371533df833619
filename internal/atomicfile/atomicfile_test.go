package atomicfile_test

import (
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/atomicfile"
)

func TestWriteJSONKeepsLastCompleteContent(t *testing.T) {
	path := filepath.Join(t.TempDir(), "node.json")
	require.NoError(t, os.WriteFile(path+".new", []byte("left by a crash"), 0o600))
	require.NoError(t, atomicfile.WriteJSON(path, 1))
	require.NoFileExists(t, path+".new")

	require.Error(t, atomicfile.WriteJSON(path, math.NaN()))
	require.NoError(t, os.Mkdir(path+".new", 0o700))
	require.Error(t, atomicfile.WriteJSON(path, 2))

	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "1\n", string(text))
}
