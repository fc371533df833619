package gotest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestProgressIsDueOncePerIntervalAndDoesNotCatchUp(t *testing.T) {
	p := Progress{next: time.Unix(15, 0)}
	var due []int64
	for _, second := range []int64{1, 14, 15, 16, 29, 30, 100, 101, 115} {
		if p.Due(time.Unix(second, 0)) {
			due = append(due, second)
		}
	}
	require.Equal(t, []int64{15, 30, 100, 115}, due)
}

func TestProgressLineHasOnlyABudgetThatHolds(t *testing.T) {
	require.Equal(t, "still exploring, after 12 of up to 1,000 schedules", ProgressLine(12, 1000))
	require.Equal(t, "still exploring, after 12 schedules", ProgressLine(12, 0))
	require.Equal(t, "still exploring, after 12 schedules", ProgressLine(12, 10))
}
