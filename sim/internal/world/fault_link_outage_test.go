package world_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// lateRequest is a file in which c1 crashes while its request for a shared permit is on the way to d1. The owner
// grants the permit, and learns of the crash only when its response is refused.
const lateRequest = `
cluster: {managers: 1, data: 1, coordinators: 2}
groups: {g: {shared_limit: 1}}
load: {web: {group: g, via: c2, every: 5s, from: 170s, for: 30s}}
steps:
  - {at: 1s, search: warm, group: g, via: c1}
  - {at: 1900ms, link: [c1, d1], latency: 3s, one_way: true, for: 1s}
  - {at: 2s, search: last, group: g, via: c1}
  - {at: 2050ms, crash: c1}
`

// runWithStep runs a file with one more step, and reports whether the run says that this step had no effect.
func runWithStep(t require.TestingT, text, step string) (r *result.Result, isUntried bool) {
	if step != "" {
		text += "  - {" + step + ", id: extra}\n"
	}
	f, err := scenario.Parse("f.yaml", []byte(text))
	require.NoError(t, err)
	r, err = world.Run(f, world.Options{})
	require.NoError(t, err)
	return r, slices.ContainsFunc(r.Untried, func(u result.Untried) bool { return u.Name == "steps.extra" })
}

func TestPartitionOfACrashedNodeActsUntilTheCrashIsKnown(t *testing.T) {
	r, isUntried := runWithStep(t, lateRequest, "at: 3s, link: [d1, c1], loss: 1, one_way: true, for: 100s")
	require.Equal(t, 6, r.Searches.Refused, "the owner has kept the permit")
	require.False(t, isUntried)

	r, isUntried = runWithStep(t, lateRequest, "at: 120s, link: [c1, rest], loss: 1, for: 10s")
	require.Zero(t, r.Searches.Refused)
	require.True(t, isUntried)
}

func TestPartitionOfACrashedRemoteNodeActs(t *testing.T) {
	const text = `
remotes: {east: {}}
load: {web: {index: "east:logs", via: m1, every: 1s, for: 6s}}
steps:
  - {at: 1s, crash: east}
`
	_, isUntried := runWithStep(t, text, "at: 3500ms, link: [m1, east], loss: 1, for: 2s")
	require.False(t, isUntried, "the searches wait, instead of failing at once")
}

func TestLinkStepWithoutEffectCanBeDeleted(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	without, _ := runWithStep(t, lateRequest, "")
	rapid.Check(t, func(t *rapid.T) {
		peer := rapid.SampledFrom([]string{"m1", "d1", "c2", "rest"}).Draw(t, "peer")
		sides := rapid.Permutation([]string{"c1", peer}).Draw(t, "sides")
		step := fmt.Sprintf("at: %s, link: [%s, %s], %s, one_way: %t, for: %s",
			rapid.SampledFrom([]string{"2051ms", "2100ms", "3s", "6s", "40s"}).Draw(t, "at"), sides[0], sides[1],
			rapid.SampledFrom([]string{"loss: 1", "latency: 200s"}).Draw(t, "fault"), rapid.Bool().Draw(t, "one way"),
			rapid.SampledFrom([]string{"1s", "150s"}).Draw(t, "for"))

		if with, isUntried := runWithStep(t, lateRequest, step); isUntried {
			require.Equal(t, without.Groups, with.Groups, step)
			require.Equal(t, without.Searches.Served, with.Searches.Served, step)
		}
	})
}
