package imports_test

import (
	"go/build"
	"testing"

	"github.com/stretchr/testify/require"
)

// Windows has no database of time zones. A query cannot show that here, where Go finds the system's or its own.
func TestBinaryEmbedsTimeZones(t *testing.T) {
	windows := build.Default
	windows.GOOS = "windows"
	binary, err := windows.ImportDir(root+"/cmd/wlmsim", 0)
	require.NoError(t, err)
	require.Contains(t, binary.Imports, "time/tzdata")
}
