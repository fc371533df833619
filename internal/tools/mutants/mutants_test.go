package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Every patch applies to the code as it is now and compiles, and names a check that is
// there. Whether the check notices the mutant is tested by .ci/run.
func TestMutantsApplyAndCompile(t *testing.T) {
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	mutants, err := readMutants(root, nil)
	require.NoError(t, err)
	page, err := os.ReadFile(filepath.Join(root, "docs", "mutants.md"))
	require.NoError(t, err)
	require.Contains(t, string(page), tableHead+rows(mutants), "go run ./internal/tools/mutants -quick writes the table")
	places := make(chan struct{}, runtime.GOMAXPROCS(0))
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			places <- struct{}{} // builds at a time
			defer func() { <-places }()
			for _, word := range strings.Fields(m.noticedBy) {
				if strings.Contains(word, "/") {
					_, err := os.Stat(filepath.Join(root, word)) // a file or a package
					require.NoError(t, err)
				}
			}
			list, err := m.overlay(root, t.TempDir(), nil)
			require.NoError(t, err)
			build := exec.CommandContext(t.Context(), "go", append([]string{"build", "-overlay", list}, m.packages()...)...)
			build.Dir = root
			out, err := build.CombinedOutput()
			require.NoError(t, err, "%s", out)
		})
	}
}
