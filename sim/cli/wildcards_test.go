package cli

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommandsThatReadFilesExpandWildcardsOnWindows(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("a1", nil, 0o666))
	require.NoError(t, os.WriteFile("a2", nil, 0o666))
	root := newRoot(streams{out: io.Discard, err: io.Discard}, "")
	expand := func(line string) ([]string, error) {
		c, args, err := root.Find(strings.Fields(line))
		require.NoError(t, err)
		return expandPaths("windows", c, args)
	}
	for _, command := range []string{"diff", "explore", "import", "merge", "migrate", "run", "validate"} {
		paths, err := expand(command + " a*")
		require.NoError(t, err, command)
		require.Equal(t, []string{"a1", "a2"}, paths, command)
	}
	_, err := expand("size a*")
	require.ErrorContains(t, err, "want one scenario file")
	_, err = expand("merge a* b*")
	require.EqualError(t, err, "no file matches b*")

	args, err := expand("ctl burst a*")
	require.NoError(t, err)
	require.Equal(t, []string{"a*"}, args)
}
