package shrink_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// shrinkSettles shrinks a file that fails "settles" when run runs it.
func shrinkSettles(t *testing.T, text string, run shrink.Runner) *scenario.File {
	t.Helper()
	f, err := scenario.Parse("f", []byte(text))
	require.NoError(t, err)
	failed, err := run(t.Context(), f, testenv.Seed(t))
	require.NoError(t, err)
	small, err := shrink.Run(t.Context(), f, failed, nil, run)
	require.NoError(t, err)
	require.Equal(t, "settles", small.Failure.Check)
	t.Logf("%s", scenario.Print(small.File))
	return small.File
}

func requireVerdict(t *testing.T, want check.Verdict, f *scenario.File) {
	t.Helper()
	r, err := inProcess(t.Context(), f, f.Seed)
	require.NoError(t, err)
	require.Equal(t, want, r.Verdict)
}

// The planted bug fails "settles" if a file keeps its leaves, crashes and lost disks.
// Correct nodes pass each of these files.
func TestShrunkFilePassesOnceTheBugIsFixed(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct{ name, text string }{
		{"fewer managers", "steps: [{at: 5s, leave: m3}]"},
		{"fewer nodes", "cluster: {nodes: 3}\nsteps: [{at: 5s, crash: leader, disk: lost, for: 1s}]"},
		{"without the join", "cluster: {nodes: 1}\nsteps: [{at: 0s, join: m2}, {at: 20s, leave: m1}]"},
		{"without the rejoin", "cluster: {nodes: 2}\nsteps: [{at: 1s, leave: m1}, {at: 20s, join: m1}, {at: 50s, leave: m2}]"},
		{"without the return", "cluster: {nodes: 1}\nsteps: [{at: 1s, leave: m1, for: 2s}]"},
		{"closer together", `cluster: {nodes: 3}
steps: [{at: 1s, crash: m2, disk: lost, for: 1s}, {at: 50s, crash: m3, disk: lost, for: 1s}]`},
		{"a remote cluster", `cluster: {nodes: 3}
remotes: {far: {cluster: {managers: 3, data: 1}}}
steps: [{at: 1s, crash: far-m1, disk: lost, for: 1s}]`},
	} {
		t.Run(row.name, func(t *testing.T) {
			buggy := func(_ context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
				r := &result.Result{Profile: "3.10", Seed: seed}
				isCut := func(text string) bool {
					return strings.Count(string(scenario.Print(f)), text) < strings.Count(row.text, text)
				}
				if !isCut("leave:") && !isCut("crash:") && !isCut("disk: lost") {
					r.Add(result.Check{Name: "settles", Verdict: check.Failed})
				}
				return r, nil
			}
			requireVerdict(t, check.Passed, shrinkSettles(t, row.text, buggy))
		})
	}
}

// The planted bug makes every search hang, and the lost disk has nothing to do with that. The bug is a delay that the
// runner adds. If the delay were in the file, the shrinker would lower it until only some seeds fail, and the removal
// of the crash would then depend on the seed.
func TestHangBesideALostDiskShrinksToTheHang(t *testing.T) {
	testenv.Slow(t)
	hang, err := scenario.Parse("hang", []byte("cluster: {delays: {coordinator.merge: 9m..10m}}"))
	require.NoError(t, err)
	buggy := func(ctx context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
		hanging, err := f.Changed(func(f *scenario.File) { f.Cluster.Delays = hang.Cluster.Delays })
		if err != nil {
			return nil, err
		}
		return inProcess(ctx, hanging, seed)
	}

	small := shrinkSettles(t, `cluster: {nodes: 3}
steps: [{at: 1s, crash: m2, disk: lost, for: 2s}, {at: 20s, search: s}]`, buggy)
	require.Len(t, small.Steps, 1)
	require.Equal(t, "search", small.Steps[0].Name())
	requireVerdict(t, check.Passed, small)
}

func TestFileShrinksToOneManagerOnceNoStepTakesAVote(t *testing.T) {
	alwaysFails := func(_ context.Context, _ *scenario.File, seed uint64) (*result.Result, error) {
		r := &result.Result{Profile: "3.10", Seed: seed}
		r.Add(result.Check{Name: "settles", Verdict: check.Failed})
		return r, nil
	}
	small := shrinkSettles(t, `steps:
  - {at: 1s, join: m4}
  - {at: 10s, leave: m3}
  - {at: 20s, crash: m2, disk: lost, for: 1s}`, alwaysFails)
	require.Equal(t, 1, small.Cluster.Managers)
	require.Empty(t, small.Steps)
}

func TestLeaveOfADataNodeKeepsNoManager(t *testing.T) {
	needsLeave := func(_ context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
		r := &result.Result{Profile: "3.10", Seed: seed}
		if len(f.Steps) > 0 {
			r.Add(result.Check{Name: "settles", Verdict: check.Failed})
		}
		return r, nil
	}
	small := shrinkSettles(t, "cluster: {managers: 5, data: 4}\nsteps: [{at: 37s, leave: d4, for: 9s}]", needsLeave)
	require.Equal(t, 1, small.Cluster.Managers)
	require.Equal(t, 1, small.Cluster.Data)
}

func TestFileThatDestroysItsQuorumShrinksToThatStep(t *testing.T) {
	testenv.Slow(t)
	const others = "load: {web: {rate: 5/s, for: 1s}}\nsteps:\n  - {at: 0s, search: s}\n  - {at: 1s, pause: m1, for: 1s}\n"
	for _, row := range []struct{ name, cluster, step string }{
		{"leave", "{managers: 1, data: 2}", "leave: m1"},
		{"crash", "{nodes: 2}", "crash: m2, disk: lost, for: 1s"},
	} {
		t.Run(row.name, func(t *testing.T) {
			small := shrinkSettles(t, "cluster: "+row.cluster+"\n"+others+"  - {at: 5s, "+row.step+"}", inProcess)
			require.Empty(t, small.Load)
			require.Len(t, small.Steps, 1)
			require.Equal(t, row.name, small.Steps[0].Name())
			requireVerdict(t, check.Failed, small)
		})
	}
}

// The planted failure of another invariant needs a leave, which must not become that of the last manager.
func TestShrinkingAddsNoFailureOfSettles(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("f", []byte("cluster: {nodes: 3}\nsteps: [{at: 1s, leave: m3}]"))
	require.NoError(t, err)
	buggy := func(ctx context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
		r, err := inProcess(ctx, f, seed)
		if err == nil && len(f.Steps) > 0 {
			r.Add(result.Check{Name: "no_panic", Verdict: check.Failed})
		}
		return r, err
	}
	failed, err := buggy(t.Context(), f, testenv.Seed(t))
	require.NoError(t, err)
	small, err := shrink.Run(t.Context(), f, failed, nil, buggy)
	require.NoError(t, err)
	requireVerdict(t, check.Passed, small.File)
}
