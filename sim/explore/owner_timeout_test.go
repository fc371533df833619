package explore_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Time can pass while a request to the bucket's owner is held, before any fault has begun, and a
// search on a crashing node finds its owner unreachable.
func TestOwnerTimeoutInAScheduleIsNotAFailure(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f, err := scenario.Parse("timeout.yaml", []byte(`
cluster: {managers: 3, data: 1}
groups: {g: {shared_limit: 1}}
explore:
  stall: 1ms # This is too short for a timeout, but lets an election delay the request.
  actors:
    a: [{search: a, group: g, via: m2}]
    c: [{crash: m2}]
`))
	require.NoError(t, err)
	r := run(t, f, explore.Options{Schedules: 60})
	require.Equal(t, check.Passed, r.Verdict, "%+v", r.Checks)
	require.True(t, slices.ContainsFunc(r.Checks, func(c result.Check) bool { return c.Verdict == check.ExpectedFailure }))
}
