package world_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// The versions are those of release d47edae, which added the nodes one by one.
func TestNewClusterIsCompleteAtTheFirstStep(t *testing.T) {
	for _, test := range []struct {
		cluster          string
		members, version int
	}{
		{"managers: 1, data: 1", 2, 5},
		{"managers: 3, data: 3", 6, 9},
		{"managers: 5, data: 4, coordinators: 2", 11, 14},
		{"managers: 3, data: 12, indices: {a: {shards: 30}, b: {shards: 2}}", 15, 19},
		{"managers: 3, data: 3, latency: 200ms", 6, 9},
		{"managers: 1, data: 1, latency: 1s", 2, 5},
		{"managers: 3, data: 9, loss: 0.2", 12, 15},
	} {
		t.Run(test.cluster, func(t *testing.T) {
			holds(t, run(t, fmt.Sprintf(`
cluster: {%s}
groups: {g: {shared_limit: 2}}
steps:
  - {at: 0s, expect: state.m1.version == %[2]d && state.d1.version == %[2]d}
  - {at: 0s, expect: state.m1.members == %[3]d && state.d1.members == %[3]d}
`, test.cluster, test.version, test.members)))
		})
	}
}

// The test above shows that the latencies which these errors recommend work.
func TestClusterThatIsTooSlowToFormSaysWhy(t *testing.T) {
	for cluster, want := range map[string]string{
		"managers: 3, data: 1, latency: 300ms": `likely cause: with a latency of up to 300ms, no leader lasts.*\nlower the cluster's latency to 200ms, or set managers: 1`,
		"managers: 1, data: 1, latency: 2s":    `node d1 was not ready.*\nlikely cause: with a latency of up to 2s, nodes cannot join\nlower the cluster's latency to 1s`,
	} {
		f, err := scenario.Parse("test.yaml", []byte("cluster: {"+cluster+"}\nsteps: [{at: 1s, search: a}]"))
		require.NoError(t, err)
		_, err = world.Run(f, world.Options{})
		require.Error(t, err, cluster)
		require.Regexp(t, want, err.Error())
	}

	f, err := scenario.Parse("test.yaml", []byte("cluster: {latency: 220ms}\ngroups: {g: {shared_limit: 1}}\nsteps: [{at: 1s, search: a}]"))
	require.NoError(t, err)
	_, err = world.Run(f, world.Options{Profile: "reviewed"})
	require.ErrorContains(t, err, "shared_limit")
	require.NotContains(t, err.Error(), "likely cause", "the cluster has formed")
}
