package world_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
)

// The node has counted one 429. Until 1.2s it is writing its map of counters, so a read fails with status 200.
func TestUnreadableCountersAreInconclusive(t *testing.T) {
	for _, test := range []struct {
		at, expect string
		want       check.Verdict
	}{
		{"500ms", "total_throttled == 0", check.Inconclusive},
		{"500ms", "total_throttled == 1", check.Inconclusive},
		{"500ms", "total_completions < 9", check.Inconclusive},
		{"500ms", `error.reason != ""`, check.Passed},
		{"2s", "total_throttled == 1", check.Passed},
		{"2s", "total_throttled == 0", check.Failed},
	} {
		r := run(t, fmt.Sprintf(`profile: submitted
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 0s, search: a, group: g, via: d1, takes: 100ms}
  - {at: 10ms, search: b, group: g, via: d1, expect: 429}
  - {at: 200ms, delay: wlm.map_write_begin, node: d1, for: 1s}
  - {at: 300ms, put_group: late, node_limit: 1}
  - {at: %s, get_stats: g, via: d1, expect: [200, '%s']}`, test.at, test.expect))
		require.Equal(t, test.want, r.Verdict, "%s at %s: %s", test.expect, test.at, r.Summary)
		require.Equal(t, test.at == "500ms", strings.Contains(fmt.Sprint(r.StepRows), "counters unreadable"), r.StepRows)
	}
}

// The response has a node failure here too, but the node has really counted nothing.
func TestCountersInTheRegistrationLagAreZero(t *testing.T) {
	r := run(t, `cluster: {managers: 1, data: 1}
steps:
  - {at: 0s, delay: applier.published, node: d1, for: 1s}
  - {at: 100ms, put_group: late, node_limit: 1}
  - {at: 500ms, get_stats: late, via: d1, expect: [error.type == "resource_not_found_exception", total_throttled == 0]}`)
	require.Equal(t, check.Passed, r.Verdict, r.Summary)
}
