package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestFailureShowsDrawnValues(t *testing.T) {
	const file = `cluster: {managers: 1, data: 2}
steps:
  - {at: 1s..2s, crash: d2, for: 3s, id: boom}
  - {at: 3s, pause: d2, for: 1s}
expect: [1 == 2]
`
	test, r := recorded(simtest.Options{Scenario: file}, func(*simtest.Cluster) {})
	require.Len(t, r.Drawn, 1)
	require.Contains(t, test.text.String(), "this seed chose: "+r.Drawn[0])
	require.Contains(t, test.log.String(), "note: pause d2 had no effect")
}
