package explore_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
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

func TestQueueIsCheckedIfTheSetupUpdatesTheStateAfterASearch(t *testing.T) {
	r := run(t, parse(t, `
profile: "3.11"
groups: {g: {node_limit: 1, queue: 1}}
explore:
  node: m1
  before: [{search: early, group: g}, {put_group: g, queue: 2}]
  actors: {a: [{search: a, group: g}], b: [{search: b, group: g}]}
  preemptions: 1`), explore.Options{})
	i := slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Name == "queue_moves" })
	require.Equal(t, check.Passed, r.Checks[i].Verdict, r.Checks[i].Message)
}
