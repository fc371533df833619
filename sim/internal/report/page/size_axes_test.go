package page

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

func TestAxisOfThrottledSearchesEndsAtAllOfThem(t *testing.T) {
	f := sizeFigures{Names: []string{"etl"}}
	f.addAxes(&result.Sizing{Targets: []result.Target{{Name: "etl", Metric: "throttled", Bound: 0.8}}})
	require.Equal(t, "100%", f.ThrottledAxis.TopText)
}

func TestP95IsMarkedIfLostSearchesMissItsGoal(t *testing.T) {
	p95, throttled := result.Target{Name: "web", Metric: "p95", Bound: 400}, result.Target{Name: "web", Metric: "throttled", Bound: 0.01}
	rows := []struct {
		name    string
		targets []result.Target
		gaveUp  int // of 100 searches
		meets   bool
		want    bool
	}{
		{"many give up", []result.Target{p95, throttled}, 15, false, true},
		{"a few move the only goal's p95 up", []result.Target{p95}, 4, false, true},
		{"another goal may be the missed one", []result.Target{p95, throttled}, 4, false, false},
		{"the goal is met", []result.Target{p95}, 4, true, false},
		{"no goal on p95", []result.Target{throttled}, 15, false, false},
	}
	for _, row := range rows {
		l := result.Line{Meets: row.meets, Loads: map[string][]result.Searches{"web": {{Sent: 100, Served: 100 - row.gaveUp, GaveUp: row.gaveUp}}}}
		require.Equal(t, row.want, missesWithLostSearches(&result.Sizing{Targets: row.targets}, &l, "web"), row.name)
	}
}
