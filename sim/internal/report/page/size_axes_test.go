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
