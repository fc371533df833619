//go:build unix

package outfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
)

// Shards share one --out. If one of them took another's copy for the user's file, their inputs would differ.
func TestCopyStaysUntouchedWhileOthersReplaceIt(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a.3.10.0")
	require.NoError(t, os.Mkdir(dir, 0o777))
	path := filepath.Join(dir, "scenario.yaml")
	file := outfile.Copy(path)
	require.NoError(t, file.Write([]byte("seed: 0\n")))

	var writer sync.WaitGroup
	writer.Go(func() {
		for i := range 100 {
			assert.NoError(t, file.Write(fmt.Appendf(nil, "seed: %d\n", i)))
		}
	})
	for range 300 {
		untouched, wasListed := file.Untouched()
		assert.True(t, untouched && wasListed)
	}
	writer.Wait()

	require.NoError(t, os.WriteFile(path, []byte("about: edited\n"), 0o666))
	untouched, wasListed := file.Untouched()
	require.False(t, untouched)
	require.True(t, wasListed)
}

func TestCopyIsVerifiableWithEitherList(t *testing.T) {
	for _, lists := range [][]string{{"wlmsim-written.txt", ".wlmsim-written"}, {".wlmsim-written", "wlmsim-written.txt"}} {
		out := t.TempDir()
		require.NoError(t, os.Mkdir(filepath.Join(out, "a.3.10.0"), 0o777))
		file := outfile.Copy(filepath.Join(out, "a.3.10.0", "scenario.yaml"))
		require.NoError(t, file.Write([]byte("seed: 0\n")))
		for i, list := range lists {
			require.NoError(t, os.Remove(filepath.Join(out, list)))
			untouched, _ := file.Untouched()
			require.Equal(t, i == 0, untouched)
			require.Equal(t, i == 1, file.IsUnverifiable())
		}
	}
}
