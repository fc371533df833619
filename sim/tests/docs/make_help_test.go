package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A target whose name or file the help does not expect would be missing without any error.
func TestMakeHelpListsEachDescribedTargetIn80Columns(t *testing.T) {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not installed")
	}
	help, err := exec.Command("make", "--no-print-directory", "-C", "../../..", "help").Output()
	require.NoError(t, err)
	var listed, described []string
	for line := range strings.SplitSeq(string(help), "\n") {
		assert.LessOrEqual(t, len(line), 80, line)
		if strings.HasPrefix(line, "  ") {
			listed = append(listed, strings.Fields(line)[0])
		}
	}
	included, err := filepath.Glob("../../../mk/*.mk")
	require.NoError(t, err)
	for _, path := range append(included, "../../../Makefile") {
		makefile, err := os.ReadFile(path)
		require.NoError(t, err)
		for _, target := range regexp.MustCompile(`(?m)^(\S+):.* ## `).FindAllStringSubmatch(string(makefile), -1) {
			described = append(described, target[1])
		}
	}
	require.Contains(t, listed, "build")
	require.ElementsMatch(t, described, listed)
}
