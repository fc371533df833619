package progresstext_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestExplorationSaysWhatIsLeft(t *testing.T) {
	rows := []struct {
		progress progresstext.Exploration
		want     string
	}{
		{progresstext.Exploration{}, "at 0 schedules"},
		{progresstext.Exploration{Done: 20, Left: 80}, "at 20 of 100 schedules, about 40s left"},
		{progresstext.Exploration{Done: 99, Left: 1}, "at 99 of 100 schedules"},
		{progresstext.Exploration{Done: 1, Left: 1e12 - 1}, "at 1 of 1,000,000,000,000 schedules"},
		{progresstext.Exploration{Done: 1000, Left: 9000, Growing: true, Failure: &result.Result{}},
			"failing, at 1,000 of at least 10,000 schedules; Ctrl-C shows why"},
	}
	for _, row := range rows {
		require.Equal(t, row.want, row.progress.Text(10*time.Second))
	}
}
