package golden

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite the golden files instead of comparing with them")

// Updating reports whether the tests run with -update.
func Updating() bool { return *update }

// Check fails the test unless the file has exactly the text got. With -update, it writes the file instead.
func Check(t testing.TB, path, got string) {
	t.Helper()
	if Updating() {
		require.NoError(t, os.WriteFile(path, []byte(got), 0o666))
		return
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err, "make golden creates the file")
	require.Equal(t, string(want), got, "%s differs; if that is intended, run make golden", path)
}
