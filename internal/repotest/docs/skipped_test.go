package docs

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// make test-exact runs sim/exact and sim/interleave whole. Any other test that skips in make test
// must name the target test-docs in its own function, or nothing would run it.
func TestEveryTestThatMakeTestSkipsHasATarget(t *testing.T) {
	tree, found := os.DirFS("../../.."), 0
	exact := regexp.MustCompile(`^sim/(exact/[^/]+$|interleave/)`)
	reads, names := `Getenv("WLMSIM_`+`QUICK")`, "make test-"+"docs" // split, so that this file does neither
	require.NoError(t, fs.WalkDir(tree, ".", func(path string, _ fs.DirEntry, err error) error {
		if path == "bin" { // Other targets may be writing there.
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, "_test.go") || exact.MatchString(path) {
			return err
		}
		text, err := fs.ReadFile(tree, path)
		for function := range strings.SplitSeq(string(text), "\nfunc ") {
			if strings.Contains(function, reads) {
				found++
				require.True(t, strings.HasPrefix(function, "Test") && strings.Contains(function, names), "%s: func %.40s", path, function)
			}
		}
		return err
	}))
	require.Positive(t, found)
}
