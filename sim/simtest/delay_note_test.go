package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestExploreSaysThatItsFailureHasADelay(t *testing.T) {
	if testing.Short() || !exact.Enabled {
		t.Skip("slow, and repeatable only in the deterministic build")
	}
	t.Setenv(simtest.ScheduleVariable, "chaos client×3 cluster.time")
	r, _ := exploredBy(simtest.Exploration{Failures: t.TempDir(), Scenario: `
cluster: {managers: 3, data: 1, coordinators: 1}
explore: {actors: {chaos: [{crash: m3}], client: [{search: s, via: c1}]}}
expect: [s == 200]`})
	require.Contains(t, r.text.String(), `note: "expect s == 200" failed in a schedule in which a request between running nodes was delayed`)
}
