package size_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Every client that gets a 429 gives up before its retry. No search ends as throttled, so only the count of backoffs
// shows that a limit has throttled anything.
func TestLimitIsFoundIfClientsGiveUpDuringTheirBackoff(t *testing.T) {
	path := writeFile(t, `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 2}}
load:
  app: {group: g, rate: 30/s, for: 10s, via: m1, takes: 150ms, cancel_after: 500ms, retry: {attempts: 3, wait: 1s}}`)

	s := answer(t, path, goal("g.gave_up < 2%")).Sizing
	require.Len(t, s.Recommended, 1)
	require.InDelta(t, 10, number(t, s.Recommended[0]), 1)
}
