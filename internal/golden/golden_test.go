package golden

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// failures collects the errors of a test, and lets it continue.
type failures struct {
	testing.TB
	text string
}

func (f *failures) Errorf(format string, args ...any) { f.text += fmt.Sprintf(format, args...) }
func (f *failures) FailNow()                          {}

func TestCheckFailsUntilTheFileIsUpdated(t *testing.T) {
	defer func(was bool) { *update = was }(*update)
	path := filepath.Join(t.TempDir(), "out.golden")
	check := func(updating bool, got string) string {
		*update = updating
		f := &failures{TB: t}
		Check(f, path, got)
		return f.text
	}
	require.Contains(t, check(false, ""), "make golden creates the file")
	require.Empty(t, check(true, "old\n"))
	require.Empty(t, check(false, "old\n"))
	require.Contains(t, check(false, "new\n"), "out.golden differs")
	require.Empty(t, check(true, "new\n"))
	require.Empty(t, check(false, "new\n"))
}
