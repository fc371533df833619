package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// make test-exact runs sim/exact and sim/interleave whole. Any other test that skips in make test
// needs a name that a target selects, in a package that the target lists, or nothing would run it.
func TestEveryTestThatMakeTestSkipsHasATarget(t *testing.T) {
	tree := os.DirFS("../../..")
	makefile, err := fs.ReadFile(tree, "Makefile")
	require.NoError(t, err)
	exact := regexp.MustCompile(`^sim/(exact/[^/]+$|interleave/)`)
	selected := regexp.MustCompile(`^Test(Manual|Released)`)
	const readsQuick = `Getenv("WLMSIM_` + `QUICK")` // It is split so that this file does not match.
	found := 0
	require.NoError(t, fs.WalkDir(tree, ".", func(file string, _ fs.DirEntry, err error) error {
		if file == "bin" { // Other targets may be writing there.
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(file, "_test.go") || exact.MatchString(file) {
			return err
		}
		text, err := fs.ReadFile(tree, file)
		if err != nil {
			return err
		}
		for function := range strings.SplitSeq(string(text), "\nfunc ") {
			if !strings.Contains(function, readsQuick) {
				continue
			}
			found++
			name, _, _ := strings.Cut(function, "(")
			prefix := selected.FindStringSubmatch(name)
			require.NotNil(t, prefix, "%s: no target runs %s: its name must match %s", file, name, selected)
			variable := strings.ToUpper(prefix[1]) + "_PACKAGES"
			packages := regexp.MustCompile(`(?m)^` + variable + ` =.*`).Find(makefile)
			require.Contains(t, strings.Fields(string(packages)), "./"+path.Dir(file), "no target runs %s: add its package to %s in the Makefile", name, variable)
		}
		return nil
	}))
	require.Positive(t, found)
}
