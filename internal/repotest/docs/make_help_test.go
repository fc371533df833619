package docs

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A target with a misspelled group would be missing from the help without any error.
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
	makefile, err := os.ReadFile("../../../Makefile")
	require.NoError(t, err)
	for _, target := range regexp.MustCompile(`(?m)^(\S+):.* ## `).FindAllStringSubmatch(string(makefile), -1) {
		described = append(described, target[1])
	}
	require.Contains(t, listed, "build")
	require.ElementsMatch(t, described, listed)
}
