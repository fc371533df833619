package steplog_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/steplog"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestFailedInvariantMarksTheLastRowBeforeIt(t *testing.T) {
	log := steplog.New()
	for i := range 100 {
		log.Started(&scenario.Action{Search: &scenario.Search{}}, time.Duration(i)*time.Second)
	}
	for _, c := range []struct {
		at  time.Duration
		row int
	}{
		{5 * time.Millisecond, 0},
		{30 * time.Second, 30},
		{70500 * time.Millisecond, 70},
		{time.Hour, 99},
	} {
		t.Run(c.at.String(), func(t *testing.T) {
			var failed result.Check
			failed.Name, failed.Verdict = "rejection_justified", check.Failed
			failed.At = check.Time{Elapsed: c.at, Valid: true}
			rows := log.Rows(steplog.Ending{Checks: []result.Check{failed}, Names: strings.NewReplacer()})
			require.Equal(t, c.row, slices.IndexFunc(rows, func(r result.StepRow) bool { return r.FirstFailure }))
		})
	}
}

func TestFaultOfAnUnfinishedRunIsActiveUntilItIsHealed(t *testing.T) {
	log := steplog.New()
	step := &scenario.Action{Crash: &scenario.Crash{Node: "d1"}}
	log.Started(step, 0)
	crash := log.FaultBegan(&step.Crash.Lasting, history.Fault{Nodes: "d1"}, false)
	stopped := steplog.Ending{Unfinished: true, Names: strings.NewReplacer()}
	require.Equal(t, []string{"still active"}, log.Rows(stopped)[0].Results)
	log.Healing()
	log.Lifted(crash)
	log.FaultEnded(crash)
	require.Equal(t, []string{"until the end"}, log.Rows(stopped)[0].Results)
}
