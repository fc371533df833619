package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

// swallowingNode keeps d1 from counting its 429s, so that it admits their searches.
const swallowingNode = `
profile: submitted
groups: {g: {node_limit: 1}}
steps:
  - {at: 0s, delay: wlm.map_write_begin, node: d1, for: 3s}
  - {at: 0s, put_group: other, node_limit: 1}
load:
  web: {group: g, via: d1, burst: 6, takes: 1s, from: 1s}
`

const swallowedNote = `5 searches ran over the limit of group "g", instead of getting 429`

func TestSwallowedRejectionIsNo429(t *testing.T) {
	r := run(t, swallowingNode)
	require.Equal(t, 6, r.Loads["web"].Served)
	require.Empty(t, r.Timeline.Explanations)
	require.Contains(t, r.Notes, result.Warning{Message: swallowedNote})
}

func TestSwallowedSearchWithoutShardsIsNo429(t *testing.T) {
	r := run(t, swallowingNode+"  empty: {group: g, via: d1, burst: 2, index: none*, from: 1500ms}")
	require.Equal(t, 2, r.Loads["empty"].Served)
	require.Empty(t, r.Timeline.Explanations)
}

func TestReal429sStayBesideSwallowedOnes(t *testing.T) {
	r := run(t, swallowingNode+"  api: {group: g, via: d2, every: 200ms, takes: 1s, from: 1s, for: 500ms}")
	require.Len(t, r.Timeline.Explanations, 1)
	cause := r.Timeline.Explanations[0]
	require.Equal(t, 2, cause.Throttled)
	require.InDelta(t, 1.2, *cause.First, 0.01)
	require.Contains(t, cause.Description, `Group "g" reached its limit on d2. Load "api" held the only permit`)
	require.Contains(t, r.Notes, result.Warning{Message: swallowedNote})
}
