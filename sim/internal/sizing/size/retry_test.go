package size_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// Behind a real nginx, a limit of 15 throttled a sixth of these searches, and 23 about one in a hundred; see
// sim/internal/sizing/fastmodel/testdata/senders/README.md. 15 is enough only if every retry goes to the idle node.
func TestLimitAllowsForRetriesThatReturnToTheBusyNode(t *testing.T) {
	testenv.Slow(t)
	path := writeFile(t, `
cluster: {managers: 1, data: 1, coordinators: 2}
groups: {shop: {node_limit: 3}}
load:
  web: {group: shop, rate: 20/s, takes: 1s, for: 5m, via: {c1: 9, c2: 1}, retry: {attempts: 2, wait: 1s}}`)

	s := answer(t, path, goal("shop.throttled < 1%")).Sizing
	require.InDelta(t, 23, number(t, s.Recommended[0]), 1)
}

// Threads retry on the other node. Behind a proxy, these searches would need more than the export's 6 permits.
func TestIndependentSendersOfAListRetryOnAnotherNode(t *testing.T) {
	testenv.Slow(t)
	path := writeFile(t, `
cluster: {managers: 1, data: 1, coordinators: 2}
groups: {shop: {node_limit: 6}}
load:
  export: {group: shop, burst: 6, takes: 15s, via: c1}
  web: {group: shop, rate: 10/s, takes: 50ms, from: 1s, for: 10s, via: [c1, d1], retry: {attempts: 2, wait: 1s}}`)
	options := goal("web.throttled < 1%")
	options.Seed, options.Runs = 1, 4

	s := answer(t, path, options).Sizing
	require.Contains(t, onSenders(s), "use 4"+simulatedWith(`"via: {c1: 1, d1: 1}" (but with retries on another node) for load "web"`))
	require.Equal(t, []string{"8"}, withVias(t, path, options, s.IndependentSenders.Via).Recommended)
}
