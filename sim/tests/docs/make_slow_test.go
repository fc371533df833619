package docs

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// Only -short=false runs the slow tests. Without it, or with a later -short, make test-full would still pass.
func TestMakeTestFullRunsTheSlowTests(t *testing.T) {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not installed")
	}
	out, err := exec.Command("make", "--no-print-directory", "-C", "../../..", "-n", "test-full").Output()
	require.NoError(t, err)
	require.Equal(t, []string{" -short=false"}, regexp.MustCompile(` -(short|run|skip)\S*`).FindAllString(string(out), -1))
	require.Contains(t, string(out), " ./...")
}
