package world_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The versions are those of wlmsim 0.1.0, which added the nodes one by one.
func TestNewClusterIsCompleteAtTheFirstStep(t *testing.T) {
	testenv.Slow(t)
	for _, test := range []struct {
		cluster          string
		members, version int
	}{
		{"managers: 1, data: 1", 2, 5},
		{"managers: 3, data: 3", 6, 9},
		{"managers: 5, data: 4, coordinators: 2", 11, 14},
		{"managers: 3, data: 12, indices: {a: {shards: 30}, b: {shards: 2}}", 15, 19},
		{"managers: 3, data: 3, latency: 150ms", 6, 9},
		{"managers: 1, data: 1, latency: 400ms", 2, 5},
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

// A round trip takes longer than gossip waits for a probe, so a member may be missing at any time.
func TestClusterFormsAtTheHighestRecommendedLatency(t *testing.T) {
	holds(t, run(t, `
cluster: {managers: 1, data: 1, latency: 1s}
groups: {g: {shared_limit: 2}}
steps: [{at: 0s, expect: state.d1.leader == "m1"}]`))
}

// The tests above show that the latencies which these errors recommend work.
func TestClusterThatIsTooSlowToFormSaysWhy(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for cluster, want := range map[string]string{
		"managers: 3, data: 1, latency: 600ms": `likely cause: with a latency of up to 600ms, no leader lasts.*\n.*\nlower the cluster's latency to 150ms, set failure_detection: opensearch, or set managers: 1`,
		"managers: 3, data: 1, loss: 0.9":      `likely cause: with a loss of 0.9, no leader lasts.*\n.*\nlower the cluster's loss to 0.1, or set managers: 1`,
		"nodes: 3, loss: 0.9":                  `lower the cluster's loss to 0.1, or set nodes: 1`,
		"managers: 1, data: 1, latency: 2s":    `the cluster did not start; likely cause: with a latency of up to 2s, nodes cannot join\nnode d1 was not ready.*\nlower the cluster's latency to 1s`,
	} {
		f, err := scenario.Parse("test.yaml", []byte("cluster: {failure_detection: fast, "+cluster+"}\nsteps: [{at: 1s, search: a}]"))
		require.NoError(t, err)
		_, err = world.Run(f, world.Options{})
		require.Error(t, err, cluster)
		require.Regexp(t, want, err.Error())
	}

	f, err := scenario.Parse("test.yaml", []byte("cluster: {failure_detection: fast, latency: 1ms..160ms}\ngroups: {g: {shared_limit: 1}}\nsteps: [{at: 1s, search: a}]"))
	require.NoError(t, err)
	_, err = world.Run(f, world.Options{Profile: "reviewed"})
	require.ErrorContains(t, err, "shared_limit")
	require.NotContains(t, err.Error(), "likely cause", "the cluster has formed")
}

// "50m" is a slip for 50ms. The wait must not grow with such a latency, or days would be simulated before the error.
func TestClusterThatCannotFormSoonNamesTheKey(t *testing.T) {
	testenv.Slow(t)
	const soon = `.*not ready within 2m[\d.]+s of starting.*\n`
	for _, c := range []struct{ cluster, key, bad, want, advised string }{
		{"failure_detection: fast", "latency", "50m", `up to 50m0s, nodes cannot join\n` + soon + `lower the cluster's latency to 150ms$`, "150ms"},
		{"failure_detection: fast, managers: 1", "latency", "50m", soon + `lower the cluster's latency to 1s$`, "1s"},
		{"managers: 3", "latency", "50m", soon + `lower the cluster's latency to 2s$`, "2s"},
		{"failure_detection: fast", "latency", "50s", `lower the cluster's latency to 150ms$`, "150ms"},
		{"managers: 1", "loss", "0.99", `with a loss of 0.99, nodes cannot join\n.*\nlower the cluster's loss to 0.1$`, "0.1"},
		{"managers: 1", "delays", "{applier.notify: 5m}", `the cluster's delays .*\n.*\nlower it to less than 2m1\ds`, "{applier.notify: 2m}"},
	} {
		t.Run(c.cluster+", "+c.key+": "+c.bad, func(t *testing.T) {
			start := func(value string) error {
				text := fmt.Sprintf("cluster: {data: 1, %s, %s: %s}\nsteps: [{at: 1s, search: a}]", c.cluster, c.key, value)
				f, err := scenario.Parse("test.yaml", []byte(text))
				require.NoError(t, err)
				_, err = world.Run(f, world.Options{})
				return err
			}
			err := start(c.bad)
			require.Error(t, err)
			require.Regexp(t, c.want, err.Error())
			require.NoError(t, start(c.advised))
		})
	}
}

func TestClusterThatCanFormGetsTheTimeThatItNeeds(t *testing.T) {
	testenv.Slow(t)
	for _, text := range []string{
		"cluster: {failure_detection: opensearch, latency: 3s}",
		"cluster: {nodes: 1, latency: 5m}",
		"cluster: {nodes: 1}\nremotes: {far: {latency: 2h, cluster: {nodes: 1}}}",
	} {
		t.Run(text, func(t *testing.T) {
			holds(t, run(t, text+"\nsteps: [{at: 1s, search: a}]"))
		})
	}
}

// Such a cluster forms by luck, which can take twenty minutes.
func TestWaitForAClusterGrowsWithALatencyOfSeconds(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("test.yaml", []byte("cluster: {managers: 1, data: 1, latency: 0s..15s}\nsteps: [{at: 1s, search: a}]"))
	require.NoError(t, err)
	for seed := range uint64(20) {
		if _, err = world.Run(f, world.Options{Seed: &seed}); err == nil {
			return
		}
		require.NotContains(t, err.Error(), "within 2m")
	}
	require.Fail(t, "the cluster formed with no seed", err)
}

// At this latency every leader loses its lease sooner or later, but only about one in a hundred
// before the first step. If all nodes are declared together, half do.
func TestSlowClusterUsuallyForms(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f, err := scenario.Parse("test.yaml", []byte("cluster: {failure_detection: fast, managers: 3, data: 3, latency: 220ms}\ngroups: {g: {}}\nsteps: [{at: 0s, search: a}]"))
	require.NoError(t, err)
	var errs []error
	for seed := range uint64(20) {
		if _, err := world.Run(f, world.Options{Seed: &seed}); err != nil {
			errs = append(errs, err)
		}
	}
	require.LessOrEqual(t, len(errs), 5, errs)
}

// In about one run of three, a leader is lost while it creates an index, a group or a rule. Some of those
// writes are committed anyway, and others must be sent again.
func TestSetupOutlastsItsLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var indices, groups, rules, steps string
	for i := range 20 {
		indices += fmt.Sprintf("i%d: {shards: 1}, ", i)
		groups += fmt.Sprintf("g%d: {node_limit: 1}, ", i)
		rules += fmt.Sprintf("r%d: {group: g%[1]d, indices: [i%[1]d]}, ", i)
		steps += fmt.Sprintf("{at: 0s, search: s%d, index: i%[1]d, via: d1, expect: permit}, ", i)
	}
	text := fmt.Sprintf(`
cluster: {failure_detection: fast, managers: 3, data: 1, latency: 1ms..20ms, loss: 0.2, indices: {%s}}
groups: {%s}
rules: {%s}
steps: [%s]`, indices, groups, rules, steps)
	for seed := range uint64(15) {
		r := run(t, text, func(o *world.Options) { o.Seed = &seed })
		holds(t, r)
		requireEachGroupOnce(t, r, 20)
	}
}

// At this loss, a delayed request sometimes commits a creation just before its retry. The setup may give up,
// but it must then blame the network.
func TestSetupDoesNotCollideWithItsOwnRetry(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var groups string
	for i := range 40 {
		groups += fmt.Sprintf("g%d: {}, ", i)
	}
	text := "cluster: {failure_detection: fast, managers: 3, data: 1, loss: 0.4}\nsteps: [{at: 0s, search: s}]\ngroups: {" + groups + "}"
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	for seed := range uint64(10) {
		r, err := world.Run(f, world.Options{Seed: &seed})
		if err != nil {
			require.ErrorContains(t, err, "likely cause: with a loss of 0.4")
			continue
		}
		requireEachGroupOnce(t, r, 40)
	}
}

func requireEachGroupOnce(t *testing.T, r *result.Result, groups int) {
	t.Helper()
	names := slices.Collect(maps.Values(r.Names))
	for i := range groups {
		require.Contains(t, names, fmt.Sprint("g", i))
		require.NotContains(t, names, fmt.Sprint("g", i, "#2"), "a group was created twice")
	}
}
