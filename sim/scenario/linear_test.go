package scenario

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseAllocatesLinearlyInUsers(t *testing.T) {
	bytesPerUser := func(users int) float64 {
		text := []byte("steps: [{at: 1s, search: a}]\nusers:\n")
		for i := range users {
			text = fmt.Appendf(text, "  u%d: [r]\n", i)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f, err := Parse("users.yaml", text)
		runtime.ReadMemStats(&after)
		require.NoError(t, err)
		require.Len(t, f.Users, users)
		return float64(after.TotalAlloc-before.TotalAlloc) / float64(users)
	}
	require.Less(t, bytesPerUser(5000), 1.5*bytesPerUser(500))
}
