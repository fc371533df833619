package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVerbTestGetsTheHooksAndOnlyTheGivenFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	c, err := exactCommand(t.Context(), "go", []string{"test", "-short", "./x"})
	require.NoError(t, err)
	path := c.Args[3]
	require.Equal(t, []string{"test", "-overlay", path, "-short", "./x"}, c.Args[1:])
	overlay, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(overlay), "wlmsim_hooks.go")
}
