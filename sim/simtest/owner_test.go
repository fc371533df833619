package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

// The file has no search of bob, but the test sends one.
func TestOwnerOfTheTestsOwnUserGetsNoWarning(t *testing.T) {
	const scenario = `cluster: {managers: 1, data: 2}
groups: {g: {shared_limit: 5, by: username}}
load: {a: {burst: 1, group: g, user: ann}}
steps: [{at: 1s, pause: owner of g for bob, for: 100ms}]`
	simtest.Run(t, simtest.Options{Scenario: scenario, FailOnWarning: true}, func(c *simtest.Cluster) {
		require.Equal(t, 200, c.Search(simtest.Search{Group: "g", User: "bob"}).Wait().Status)
	})
}
