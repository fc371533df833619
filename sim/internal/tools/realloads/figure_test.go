package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

func TestAFigureThatMissesTheGoalIsBoldAndCounted(t *testing.T) {
	failed := func(shares ...int) (runs []result.Searches) {
		for _, n := range shares {
			runs = append(runs, result.Searches{Sent: 100, Failed: n})
		}
		return runs
	}
	total := &score{}
	for name, c := range map[string]struct {
		real []result.Searches
		want string
	}{
		"in the range":    {failed(10, 11, 21), "20 (10–21)"},
		"near the middle": {failed(19, 19, 19), "20 (19)"},
		"neither":         {failed(21, 23, 30), "**20** (21–30)"},
	} {
		_, got := total.compare(&figures[2], c.real, failed(10, 11, 12, 20, 21, 22))
		require.Equal(t, c.want, got, name)
	}
	require.Equal(t, &score{figures: 3, missed: 1}, total)
}
