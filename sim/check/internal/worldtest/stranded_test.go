package worldtest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
)

// A message can be lost although no fault was injected between its two nodes.
func TestReleaseThatTheTransportLosesIsAnExpectedFailure(t *testing.T) {
	const load = `
groups: {g: {shared_limit: 3}}
load: {web: {every: 1s, group: g, takes: 1500ms, size: 0, for: 55s}}
`
	for _, row := range []struct{ name, text string }{
		{"only the leader loses the owner", `cluster: {managers: 1, data: 1, coordinators: 1, failure_detection: opensearch}
steps: [{at: 2s, link: [m1, d1], loss: 1, for: 45s}]`},
		{"the network is lossy", `cluster: {managers: 1, data: 1, coordinators: 1, loss: 0.4}`},
	} {
		t.Run(row.name, func(t *testing.T) {
			var seen []check.Verdict
			for seed := 1; seed <= 10; seed++ {
				r, byName := verdicts(t, fmt.Sprintf("seed: %d%s%s", seed, load, row.text))
				require.Equal(t, check.Passed, r.Verdict, "seed %d: %v", seed, r.Checks)
				seen = append(seen, byName["permits_return"])
			}
			require.Subset(t, []check.Verdict{check.Passed, check.ExpectedFailure}, seen)
			if row.name == "only the leader loses the owner" {
				require.NotContains(t, seen, check.Passed)
			}
		})
	}
}

// Mutants rely on these runs. Their faults lose no message, so they excuse no permit.
func TestPermitsReturnBesideAFaultThatLosesNothing(t *testing.T) {
	const text = `cluster: {managers: 1, data: 1, coordinators: 1, failure_detection: %s}
groups: {g: {shared_limit: 3}}
load: {web: {every: 500ms, group: g, via: c1, for: 20s}}
steps: [{at: 5s, %s, for: 3s}]`
	for _, row := range []struct{ name, fault string }{
		{"the owner pauses", "pause: d1"},
		{"the coordinator pauses", "pause: c1"},
		{"the leader is cut off", "link: [m1, rest], loss: 1"},
		{"a short partition", "link: [c1, d1], loss: 1"},
		{"a slow link", "link: [c1, d1], latency: 1s"},
	} {
		for _, detection := range []string{"fast", "opensearch"} {
			t.Run(row.name+"/"+detection, func(t *testing.T) {
				r, byName := verdicts(t, fmt.Sprintf(text, detection, row.fault))
				require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
				require.Equal(t, check.Passed, byName["permits_return"])
			})
		}
	}
}
