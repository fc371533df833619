package imports_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Importing testenv makes -short the default. A test that reads that flag needs the import, or plain go test
// would be slow again. Any other code must not have it, or it would change the default in users' modules.
func TestOnlyTestsLinkTestenv(t *testing.T) {
	const testenv = module + "internal/testenv"
	list := exec.Command("go", "list", "-test", "-f", `{{if not .ForTest}}{{.ImportPath}} {{join .Deps " "}}{{end}}`, "./...")
	list.Dir = root
	out, err := list.Output()
	require.NoError(t, err)

	for line := range strings.Lines(string(out)) {
		words := strings.Fields(line)
		dir, isTest := strings.CutSuffix(strings.TrimPrefix(words[0], module), ".test")
		linksTestenv := slices.Contains(words[1:], testenv)
		switch {
		case isTest && (readsShort(t, dir) || slices.Contains(words[1:], "pgregory.net/rapid")): // rapid reads -short too
			assert.True(t, linksTestenv, "the tests of %s read -short, so they must import testenv", dir)
		case !isTest && dir != "internal/goruntime/synctest":
			assert.False(t, linksTestenv, "%s is no test, so it must not depend on testenv", dir)
		}
	}
}

// readsShort reports whether a test file in a directory of the module asks for -short.
func readsShort(t *testing.T, dir string) bool {
	paths, err := filepath.Glob(filepath.Join(root, dir, "*_test.go"))
	require.NoError(t, err)
	return slices.ContainsFunc(paths, func(path string) bool {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return strings.Contains(string(text), "testing."+"Short()") // This file must not match.
	})
}
