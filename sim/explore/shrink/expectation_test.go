package shrink_test

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// inProcess is a [shrink.Runner] that runs a file in this process.
func inProcess(_ context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
	return world.Run(f, world.Options{Seed: &seed})
}

func runSeed(t *testing.T, f *scenario.File, seed uint64) *result.Result {
	t.Helper()
	r, err := inProcess(t.Context(), f, seed)
	require.NoError(t, err)
	return r
}

// firstFailedRun returns a file of testdata, and the run of the first seed that fails it.
func firstFailedRun(t *testing.T, name string) (*scenario.File, *result.Result) {
	t.Helper()
	testenv.Slow(t)
	if !exact.Enabled {
		t.Skip("the counts of seeds need the deterministic build")
	}
	f, err := scenario.Read("testdata/" + name + ".yaml")
	require.NoError(t, err)
	for seed := uint64(1); ; seed++ {
		require.Less(t, seed, uint64(50), "no seed fails")
		if r := runSeed(t, f, seed); r.Verdict == check.Failed {
			return f, r
		}
	}
}

// partNames returns the names of a file's loads, and then the IDs of its steps, or else their actions.
func partNames(f *scenario.File) (names []string) {
	for _, load := range f.Load {
		names = append(names, load.Name)
	}
	for _, step := range f.Steps {
		names = append(names, cmp.Or(step.ID(), step.Name()))
	}
	return names
}

// requireControlPasses follows the flags in a file's about, if it has any.
func requireControlPasses(t *testing.T, f *scenario.File) {
	t.Helper()
	_, flags, hasFlags := strings.Cut(f.About, "holds with --seed ")
	if !hasFlags {
		return
	}
	values := strings.Split(strings.ReplaceAll(flags, "'", ""), " --set ")
	seed, err := strconv.ParseUint(values[0], 10, 64)
	require.NoError(t, err)
	control, err := f.Set(values[1:]...)
	require.NoError(t, err)
	require.Equal(t, check.Passed, runSeed(t, control, seed).Verdict, f.About)
}

// How many seeds fail a file depends on make's SEED, which changes the latencies of every run. If fewer than half of
// them fail, the file's about must add that even a fault without which none fails may be irrelevant.
var (
	failsFewSeeds      = regexp.MustCompile(`^[1-4] of 10 seeds fail`)
	noSeedFailsWithout = regexp.MustCompile(`; 0 of 10 without steps\.\w+ \(\w+\)`)
)

// withoutLuckyParts returns the names of a shrunk file's parts, and its about, but leaves out the lucky parts. A part
// is lucky if it is none of the causes, and yet none of the shrinker's ten seeds fails without it. That happens if a
// run was drawn at the edge of a race, where few seeds fail and any removal moves the latencies. The shrinker must
// then keep the part, or the file would not fail. Any other part that is no cause fails the test.
func withoutLuckyParts(t *testing.T, f *scenario.File, causes []string, firstSeed uint64) (names []string, about string) {
	t.Helper()
	about = f.About
	for _, name := range partNames(f) {
		if slices.Contains(causes, name) {
			names = append(names, name)
			continue
		}
		require.Regexp(t, failsFewSeeds, f.About, "the file has kept %s", name)
		smaller, err := f.Changed(func(g *scenario.File) {
			g.Load = slices.DeleteFunc(g.Load, func(l scenario.Load) bool { return l.Name == name })
			g.Steps = slices.DeleteFunc(g.Steps, func(s scenario.Step) bool { return s.ID() == name })
		})
		require.NoError(t, err)
		for n := range uint64(10) {
			require.Equal(t, check.Passed, runSeed(t, smaller, firstSeed+n).Verdict, "the file has kept %s: %s", name, f.About)
		}
		about = regexp.MustCompile(`; 0 of 10 without steps\.`+name+` \(\w+\), which can be chance`).ReplaceAllString(about, "")
	}
	return names, about
}

// The first line of each file states its cause, and what would mislead a simpler rule.
func TestFailedExpectationShrinksToItsCause(t *testing.T) {
	for _, row := range []struct{ file, parts, about string }{
		{"two-checks", "gc short", "10 of 10 seeds fail; 0 of 10 without steps.gc (pause). The expectation holds with --seed"},
		{"both-copies", "web one two", "; 0 of 10 without steps.one (crash); 0 of 10 without steps.two (crash)."},
		{"served", "web boom", "; 0 of 10 without steps.boom (crash)."},
		{"wants-its-fault", "gc first second", "10 of 10 seeds fail; 10 of 10 without steps.gc (pause)."},
		{"no-fault-matters", "raise first second", "10 of 10 seeds fail, without any fault."},
		{"narrow-race", "put boom first second", "; 0 of 10 without steps.boom (crash)."},
		{"chained", "early late boom", "; 0 of 10 without steps.boom (crash)."},
		{"chance", "web", "seeds fail, without any fault."},
		{"during", "web one two", "; the file is invalid without steps.one (crash); 0 of 10 without steps.two (crash)."},
		{"outlasts-retries", "web boom", "; 0 of 10 without steps.boom (crash)."},
		{"jitter", "first second", "seeds fail, without any fault."},
		{"constant", "cut raise first second", "The expectation holds without the faults."},
		{"headroom", "web raise gc", "; 0 of 10 without steps.gc (pause)."},
		{"two-causes", "web early expect", "; 0 of 10 without steps.early (crash)."},
		{"late-raise", "dip lag back first second", "; 0 of 10 without steps.lag (delay)."},
		{"either-cause", "first one raise second", "10 of 10 seeds fail, without any fault."},
		{"chained-help", "first lower create raise second", "10 of 10 seeds fail, without any fault."},
		{"outside-the-period", "web hog", "10 of 10 seeds fail, without any fault."},
		{"either-fault", "cut read raise hog probe", "; 0 of 10 without steps.cut (link)."},
		{"masked", "boom second", "; 0 of 10 without steps.boom (crash)."},
		{"swallowed", "alice lag admin", "; 0 of 10 without steps.lag (delay). Under reviewed, 0 of 10 fail."},
	} {
		t.Run(row.file, func(t *testing.T) {
			f, failed := firstFailedRun(t, row.file)
			small, err := shrink.Run(t.Context(), f, failed, nil, inProcess)
			require.NoError(t, err)
			require.False(t, small.Whole)
			require.True(t, small.Least)

			saved, err := scenario.Parse("small.yaml", small.Text("small.yaml"))
			require.NoError(t, err)
			causes, about := withoutLuckyParts(t, saved, strings.Fields(row.parts), failed.Seed)
			require.Equal(t, strings.Fields(row.parts), causes)
			if failsFewSeeds.MatchString(about) {
				row.about = noSeedFailsWithout.ReplaceAllString(row.about, "$0, which can be chance")
			}
			require.Contains(t, about, row.about)
			require.Equal(t, check.Failed, runSeed(t, saved, saved.Seed).Verdict)
			requireControlPasses(t, saved)
		})
	}
}

// With the pause, every seed fails. Without it, most seeds still do, although not the one that failed first.
func TestFaultIsRemovedAlthoughTheFirstSeedPassesWithoutIt(t *testing.T) {
	f, err := scenario.Parse("f", []byte(`
steps:
  - {at: 1s, crash: d1, for: 1s, id: boom}
  - {at: 1s, pause: d2, for: 1s, id: idle}
  - {at: 5s, search: s}
expect: [s == 200]
`))
	require.NoError(t, err)
	const firstSeed = 1
	run := func(_ context.Context, g *scenario.File, seed uint64) (*result.Result, error) {
		names, verdict := partNames(g), check.Passed
		if slices.Contains(names, "boom") && (slices.Contains(names, "idle") || seed != firstSeed) {
			verdict = check.Failed
		}
		r := &result.Result{Profile: "3.10", Seed: seed}
		r.Add(result.Check{Name: "expect s == 200", Verdict: verdict, Kind: "expect", Line: f.Line("expect[0]")})
		return r, nil
	}
	failed, err := run(t.Context(), f, firstSeed)
	require.NoError(t, err)

	small, err := shrink.Run(t.Context(), f, failed, nil, run)

	require.NoError(t, err)
	require.Equal(t, []string{"boom", "s"}, partNames(small.File))
}

func TestFileWithoutControlStaysWhole(t *testing.T) {
	f, failed := firstFailedRun(t, "always-false")
	small, err := shrink.Run(t.Context(), f, failed, nil, inProcess)
	require.NoError(t, err)
	require.True(t, small.Whole)
	require.Equal(t, partNames(f), partNames(small.File))
	require.Equal(t, "Enough is served. 10 of 10 seeds fail; 10 of 10 without steps.x1 (pause). "+
		"No control met the expectation, so nothing was removed.", small.File.About)
}

func TestInterruptedShrinkKeepsItsRemovals(t *testing.T) {
	f, failed := firstFailedRun(t, "served")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	// Faults go first, so x1 has been removed when the search x2 has its turn.
	run := func(ctx context.Context, candidate *scenario.File, seed uint64) (*result.Result, error) {
		if !slices.Contains(partNames(candidate), "x2") {
			interrupt()
			return nil, ctx.Err()
		}
		return inProcess(ctx, candidate, seed)
	}
	small, err := shrink.Run(ctx, f, failed, nil, run)
	require.NoError(t, err)
	require.False(t, small.Least)
	require.Equal(t, []string{"web", "boom", "x2"}, partNames(small.File))
	require.Contains(t, small.File.About, "1 of 1 seeds fail; 0 of 1 without steps.boom (crash), which can be chance", "only the seeds that ran are counted")
	require.Contains(t, small.File.About, "The removals were not checked in time")
	require.Equal(t, check.Failed, runSeed(t, small.File, small.Failure.Seed).Verdict)
}

// The lag is removed before the cures are checked, and the file then fails because nothing raises the limit.
func TestUncheckedRemovalsAcquitNothing(t *testing.T) {
	f, failed := firstFailedRun(t, "late-raise")
	unchecked := 0
	for budget := 3; budget < 100; budget += 3 {
		ctx, interrupt := context.WithCancel(t.Context())
		runs := 0
		small, err := shrink.Run(ctx, f, failed, nil, func(ctx context.Context, g *scenario.File, seed uint64) (*result.Result, error) {
			runs++
			if runs > budget {
				interrupt()
				return nil, ctx.Err()
			}
			return inProcess(ctx, g, seed)
		})
		interrupt()
		require.NoError(t, err)
		if slices.Contains(partNames(small.File), "lag") {
			if unchecked > 0 { // Shrinking has started again.
				break
			}
			continue
		}
		unchecked++
		require.Contains(t, small.File.About, "The removals were not checked in time")
		require.NotContains(t, small.File.About, "without any fault")
		require.NotRegexp(t, `\d without steps`, small.File.About)
	}
	require.Positive(t, unchecked, "no budget ended between the removal and its check")
}

func TestWholeFileKeepsTheUsersAbout(t *testing.T) {
	f, _ := firstFailedRun(t, "always-false")
	const counts = "10 of 10 seeds fail; 10 of 10 without steps.x1 (pause). No control met the expectation, so nothing was removed."
	const unchecked = "The removals were not checked in time, so the original run can have another cause."
	for _, row := range []struct{ name, about, kept string }{
		{"own count", "On Monday, 3 of 40 seeds failed. See the ticket.", ""},
		{"own clause", "3 of 10 seeds fail; none does without steps.x1. See the ticket.", ""},
		{"own verdict", "The expectation holds without the faults. So says the ticket.", ""},
		{"earlier shrink", "Before. " + counts + " After.", "Before. After."},
		{"earlier warning", "2 of 10 seeds fail; 0 of 10 without steps.x1 (pause). " + unchecked + " The expectation holds without the faults.", unchecked},
		{"earlier control", "2 of 10 seeds fail, and 1 in another way, without any fault. " +
			"The expectation holds with --seed 3 --set 'steps.a.crash=owner of g' --set steps.a.at=1.5s After.", "After."},
	} {
		t.Run(row.name, func(t *testing.T) {
			g, err := f.Changed(func(g *scenario.File) { g.About = row.about })
			require.NoError(t, err)
			small, err := shrink.Run(t.Context(), g, runSeed(t, g, 1), nil, inProcess)
			require.NoError(t, err)
			require.Equal(t, cmp.Or(row.kept, row.about)+" "+counts, small.File.About)
		})
	}
}

// Of a result of 0.8.0, only the statuses that its message names are known.
func TestResultWithPartOfItsSymptomShrinks(t *testing.T) {
	for _, stored := range []string{"", "status 503"} {
		f, failed := firstFailedRun(t, "two-symptoms")
		i := slices.IndexFunc(failed.Checks, func(c result.Check) bool { return c.Verdict == check.Failed })
		require.Equal(t, "errors, status 503", failed.Checks[i].Symptom)
		failed.Checks[i].Symptom = stored
		small, err := shrink.Run(t.Context(), f, failed, nil, inProcess)
		require.NoError(t, err)
		require.Equal(t, []string{"web", "boom", "probe"}, partNames(small.File))
	}
}

// Every run that has the step back but not the lag times out. Only those could show that the lag matters.
func TestCureThatTimedOutAcquitsNothing(t *testing.T) {
	f, failed := firstFailedRun(t, "late-raise")
	run := func(ctx context.Context, g *scenario.File, seed uint64) (*result.Result, error) {
		if names := partNames(g); slices.Contains(names, "back") && !slices.Contains(names, "lag") {
			return &result.Result{Verdict: check.Inconclusive, Incomplete: true}, nil
		}
		return inProcess(ctx, g, seed)
	}
	small, err := shrink.Run(t.Context(), f, failed, nil, run)
	require.NoError(t, err)
	require.NotContains(t, partNames(small.File), "lag")
	require.Contains(t, small.File.About, "The removals were not checked in time")
	require.NotContains(t, small.File.About, "without any fault")
}
