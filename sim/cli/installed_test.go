package cli

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var installedGOPATH = flag.String("installed", "", "GOPATH that has bin/wlmsim, for TestInstalledBinary")

// After the README's PATH line, its wlmsim commands work, in their order, in an empty directory.
func TestInstalledBinary(t *testing.T) {
	if *installedGOPATH == "" {
		t.Skip("make test-install runs this")
	}
	readme, err := os.ReadFile("../../README.md")
	require.NoError(t, err)
	dir := t.TempDir()

	line := regexp.MustCompile(`(?m)^export PATH=.*$`).FindString(string(readme))
	require.NotEmpty(t, line, "the README has no PATH line")
	t.Setenv("GOPATH", *installedGOPATH)
	t.Setenv("PATH", runManualCommand(t, dir, line+"\nprintf %s \"$PATH\""))
	found, err := exec.LookPath("wlmsim")
	require.NoError(t, err)
	require.Equal(t, filepath.Join(*installedGOPATH, "bin", "wlmsim"), found)

	writeFilesOf(t, dir, string(readme))
	commands, _ := testedPartsOf(t, string(readme))
	require.Contains(t, commands, "wlmsim examples scenarios")
	commands = append(commands, "wlmsim demo") // which make demo runs
	// The README mentions the HTML report, whose files must be in the binary.
	commands = append(commands, "wlmsim run scenarios/load/a-noisy-neighbour-stays-outside.yaml --out results")
	commands = append(commands, "wlmsim run scenarios/3.11/searches-wait-in-a-queue.yaml")
	tried := &commandLog{seen: map[string]bool{}}
	for _, line := range commands {
		if strings.HasPrefix(line, "wlmsim ") && !strings.Contains(line, "FILE") && tried.markSeen(line) {
			t.Run(line, func(t *testing.T) { runManualCommand(t, dir, line) })
		}
	}
	require.FileExists(t, filepath.Join(dir, "results", "index.html"))
}
