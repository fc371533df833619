package cli

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWaitForACommandEndsWithItsOutputIfItExits(t *testing.T) {
	c := exec.Command("wlmsim", "up", "--control", "nowhere")
	c.Stderr = new(strings.Builder)
	require.NoError(t, c.Start())

	err := pollWhileRunning(c, func() bool { return false })

	require.ErrorContains(t, err, "exit status 2")
	require.ErrorContains(t, err, "want host:port")
}
