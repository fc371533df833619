package explore_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
)

const waiterBehindOneOfTwoHolds = `
profile: "3.11"
groups: {g: {node_limit: 1, queue: 2}, other: {node_limit: 1}}
explore:
  node: m1
  before:
    - {search: unrelated, group: other, hold: true}
    - {search: holder, group: g, hold: true}
  actors:
    client: [{search: waiter, group: g}, {search: later, group: other}]
  observe: {value: VALUE}
`

func TestOnlyTheHoldBeforeAWaiterEnds(t *testing.T) {
	text := strings.Replace(waiterBehindOneOfTwoHolds, "VALUE", "later.status", 1)
	require.Equal(t, check.Passed, run(t, parse(t, text+"expect: [value == 429]"), explore.Options{}).Verdict)
}

// No time passes during a wait there, so a value of 0 would pass "nobody waits".
func TestExplorationHasNoValueForWaited(t *testing.T) {
	text := strings.Replace(waiterBehindOneOfTwoHolds, "VALUE", "waiter.waited", 1)
	require.Equal(t, check.Inconclusive, run(t, parse(t, text+"expect: [value == 0s]"), explore.Options{}).Verdict)
}
