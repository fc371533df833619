package shrink_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A plantedCause has steps that hurt the searches between 2s and 4s. Its step with the ID cause is needed for that.
type plantedCause struct {
	name  string
	steps []string
}

var plantedCauses = []plantedCause{
	{"crash", []string{"at: 2s..5s, crash: d1, for: 1s, id: cause"}},
	{"hog", []string{"at: 2s..5s, search: cause, searches: 5, group: g, takes: 1s"}},
	{"lowered limit", []string{
		"at: 2s..5s, put_group: g, node_limit: 1, id: cause",
		"at: 1900ms..3500ms, search: long, group: g, takes: 2s",
	}},
	{"lag", []string{
		"at: 1s, put_group: g, node_limit: 1, id: dip",
		"at: 1100ms..1500ms, delay: applier.apply, node: c1, for: 2500ms, id: cause",
		"at: 1300ms, put_group: g, node_limit: 5, via: m1, id: back",
		"at: 1900ms..4500ms, search: busy, group: g, takes: 2s",
	}},
}

// plantedTrap makes the limit of 1 harmless. Without its first step, the victim gets a 429 whatever the cause does.
var plantedTrap = []string{
	"at: 0s, put_group: g, node_limit: 5, id: raise",
	"at: 1500ms..5s, search: rival, group: g, takes: 1500ms",
}

var plantedVictims = []string{
	"  - {at: 3s, search: probe, group: g, takes: 100ms, expect: 200}\n",
	"  - {at: 3s, search: probe, group: g, takes: 100ms}\nexpect: [probe == 200 and probe.took < 400ms]\n",
	"load: {web: {group: g, every: 250ms, takes: 100ms, from: 2s, for: 2s}}\nexpect: [load.web.served == load.web.sent]\n",
}

var plantedNoise = []string{
	"at: 0s..4s, pause: m1, for: 50ms",
	"at: 0s..4s, link: [c1, d1], latency: 3ms, for: 1s",
	"at: 0s..4s, delay: disk, node: m1, by: 5ms, for: 1s",
	"at: 0s..900ms, put_group: other, node_limit: 2",
}

// plant generates a file with a cause, the trap, and two steps whose IDs begin with noise.
func plant(t *testing.T, cause plantedCause, random *rand.Rand) *scenario.File {
	steps := slices.Concat(cause.steps, plantedTrap)
	for _, i := range random.Perm(len(plantedNoise))[:2] {
		steps = append(steps, fmt.Sprintf("%s, id: noise%d", plantedNoise[i], i))
	}
	random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	text := "cluster: {managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: 1, replicas: 0}}}\n" +
		"groups: {g: {node_limit: 1}}\nsteps:\n  - {" + strings.Join(steps, "}\n  - {") + "}\n" +
		plantedVictims[random.IntN(len(plantedVictims))]
	f, err := scenario.Parse("planted.yaml", []byte(text))
	require.NoError(t, err, text)
	return f
}

// passesWithoutCause runs a file with the draws of a seed, and without the step cause.
func passesWithoutCause(t *testing.T, f *scenario.File, seed uint64) bool {
	played, _ := f.ForSeed(seed)
	g, err := played.Changed(func(g *scenario.File) {
		g.Steps = slices.DeleteFunc(g.Steps, func(s scenario.Step) bool { return s.ID() == "cause" })
	})
	require.NoError(t, err)
	return runSeed(t, g, seed).Verdict == check.Passed
}

func symptomOf(r *result.Result) string {
	i := slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Verdict == check.Failed })
	if i < 0 {
		return "no failure"
	}
	return r.Checks[i].Symptom
}

// Plain runs judge each small file, and the shrinker's own counts play no part.
func TestSmallFileKeepsAPlantedCause(t *testing.T) {
	testenv.Slow(t)
	if !exact.Enabled {
		t.Skip("the runs that judge a file need the deterministic build")
	}
	for number := range uint64(8) {
		cause := plantedCauses[number%uint64(len(plantedCauses))]
		t.Run(fmt.Sprint(number, " ", cause.name), func(t *testing.T) {
			f := plant(t, cause, rand.New(rand.NewPCG(number, 0)))
			var failed *result.Result
			for seed := 100 * number; failed == nil; seed++ {
				require.Less(t, seed, 100*(number+1), "no seed fails because of the cause")
				if r := runSeed(t, f, seed); r.Verdict == check.Failed && passesWithoutCause(t, f, seed) {
					failed = r
				}
			}
			small, err := shrink.Run(t.Context(), f, failed, nil, inProcess)
			require.NoError(t, err)
			text := string(small.Text("small.yaml"))
			require.Contains(t, partNames(small.File), "cause", text)
			require.NotContains(t, strings.Join(partNames(small.File), " "), "noise", text)
			require.Equal(t, symptomOf(failed), symptomOf(runSeed(t, small.File, small.File.Seed)), text)
			require.True(t, passesWithoutCause(t, small.File, small.File.Seed), text)
		})
	}
}
