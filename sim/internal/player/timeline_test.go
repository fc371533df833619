package player_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/result"
)

// periodsOf plays a scenario, and returns the time and description of each period.
func periodsOf(t *testing.T, text string) (periods []string) {
	synctest.Test(t, func(t *testing.T) {
		p, reporter, _ := start(t.Context(), t, text)
		defer p.Close()
		require.NoError(t, p.Play(player.Body{}))
		require.True(t, p.Drain(time.Second, nil))
		var r result.Result
		reporter.Report(&r)
		for _, period := range r.Timeline.Periods {
			periods = append(periods, fmt.Sprintf("%v..%v %s", period.From, period.To, period.Description))
		}
	})
	return periods
}

func TestEndOfTheLastLoadStartsAPeriodIfTheRunGoesOn(t *testing.T) {
	const (
		steady = "load: {web: {every: 1s, for: 4s}}\n"
		ramp   = "load: {web: {rate: 2/s, ramp: [{to: 2/s, for: 4s}]}}\n"
	)
	for _, row := range []struct {
		name, text string
		want       []string
	}{
		{
			"a fault outlasts the load", steady + "steps: [{at: 1s, delay: applier.notify, node: m1, for: 10s}]",
			[]string{"0..1 start", "1..4 delay at applier.notify on m1", `4..11 load "web" ends; ongoing: delay at applier.notify on m1`},
		},
		{
			"a fault ends with the run", steady + "steps: [{at: 1s, delay: applier.notify, node: m1}]",
			[]string{"0..1 start", "1..4 delay at applier.notify on m1"},
		},
		{"a step follows a ramp", ramp + "steps: [{at: 9s, search: s}]", []string{`0..4 load "web": 2/s`, "4..9 load \"web\" ends"}},
		{"nothing follows a ramp", ramp, []string{`0..4 load "web": 2/s`}},
	} {
		require.Equal(t, row.want, periodsOf(t, row.text), row.name)
	}
}

func TestRampOfBurstsShowsSearchesPerSecond(t *testing.T) {
	periods := periodsOf(t, "load: {web: {rate: 1/s, burst: 5, ramp: [{to: 4/s, for: 3s}], for: 5s}}")
	require.Equal(t, []string{`0..1 load "web": 5/s to 10/s`, `1..2 load "web": 10/s to 15/s`, `2..3 load "web": 15/s to 20/s`, `3..5 load "web": 20/s`}, periods)
}
