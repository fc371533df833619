package observer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestBusiestSecondCountsOnlyRowsWithinThePeriod(t *testing.T) {
	var rows []scenario.Traced
	for _, ms := range []time.Duration{0, 100, 200, 300, 1900, 2000, 2100, 2900, 5000} {
		rows = append(rows, scenario.Traced{At: ms * time.Millisecond})
	}
	require.Equal(t, 4, busiestSecond(rows, 0, forever))
	require.Equal(t, 3, busiestSecond(rows, 200*time.Millisecond, forever))
	require.Equal(t, 2, busiestSecond(rows, time.Second, 2100*time.Millisecond))
}
