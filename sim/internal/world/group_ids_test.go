package world_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
)

// The limits add up to exactly 1, so only some orders of the IDs let the cluster create the groups.
func TestGivenIDSurvivesTheChoiceOfAnOrderOfIDs(t *testing.T) {
	testenv.Slow(t)
	for seed := range 12 {
		r := run(t, fmt.Sprintf(`seed: %d
cluster: {nodes: 1}
groups:
  a: {shared_limit: 2, resource_limits: {cpu: 0.1}}
  b: {resource_limits: {cpu: 0.2}}
  c: {resource_limits: {cpu: 0.3}}
  d: {resource_limits: {cpu: 0.4}}
group_ids: {a: zzzzzzzzzzzzzzzzzzzzzz}
steps: [{at: 0s, search: s, group: a, expect: 200}]`, seed), func(o *world.Options) { o.Keep = 1 })
		require.Equal(t, check.Passed, r.Verdict, seed)
		require.Equal(t, "a", r.Names["zzzzzzzzzzzzzzzzzzzzzz"], seed)
	}
}

func TestPrincipalStaysSaysWhatItHasInspected(t *testing.T) {
	const file = `profile: submitted
cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 1, by: username}}
steps: [{at: 0s, search: s, group: g, user: ann}]
`
	require.Contains(t, found(t, run(t, file), "principal_stays").Message, "found in all messages between nodes")
	withID := found(t, run(t, file+"group_ids: {g: zzzzzzzzzzzzzzzzzzzzzz}"), "principal_stays")
	require.Equal(t, check.ExpectedFailure, withID.Verdict)
	require.Contains(t, withID.Message, "found in the requests of searches")
}
