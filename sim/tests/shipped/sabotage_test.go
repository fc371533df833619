package shipped_test

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A sabotage makes a passing file check less than it says.
type sabotage struct {
	name string
	// edits returns the places where it applies: each function changes the file in one.
	edits func(*scenario.File) []func()
	// flag matches the warning or the inconclusive check that it must cause. An expectation that
	// happens to fail is not enough.
	flag string
}

var sabotages = []sabotage{
	{"fault", misdirectFault, "warning: (delay|link) .* had no effect"},
	{"write", failWrite, "warning: (put_group|create_index) .* failed, and no expectation checks"},
	{"read", readEarly, "inconclusive: .*(has no response|has sent no searches)"},
	{"load", emptyLoad, "warning: load .* sent no search"},
	{"key", addIgnoredKey, "warning: .* is ignored"},
}

// misdirectFault points a fault at something that is never reached, or adds such a fault.
func misdirectFault(f *scenario.File) (edits []func()) {
	grows := len(f.Remotes) > 0 || slices.ContainsFunc(f.Steps, func(s scenario.Step) bool { return s.Join != nil })
	for _, s := range f.Steps {
		switch {
		case s.AllowNoEffect:
		case s.Delay != nil && s.Delay.Step.About() != "":
			edits = append(edits, func() { s.Delay.Listener = "wml" })
		case s.Link != nil && !grows:
			edits = append(edits, func() { s.Link.Sides = []scenario.Side{{Nodes: f.Filled().NodeNames()}, {Word: scenario.Rest}} })
		}
	}
	if edits == nil && f.Explore == nil { // a manager has no shards
		edits = append(edits, func() { prepend(f, 0, scenario.Action{Delay: &scenario.Delay{Step: probe.DataNodeAnswer, Node: "m1"}}) })
	}
	return edits
}

// failWrite makes an unread write exceed the CPU that another group leaves, or creates an index again.
func failWrite(f *scenario.File) (edits []func()) {
	deletes := slices.ContainsFunc(f.Steps, func(s scenario.Step) bool { return s.DeleteGroup != nil })
	for _, s := range f.Steps {
		takesCPU := func(g scenario.Group) bool { return g.Name != s.PutGroup.Name && g.ResourceLimits == nil }
		if s.PutGroup != nil && s.Expect == nil && s.ID() == "" && !s.AllowNoEffect && !deletes && slices.ContainsFunc(f.Groups, takesCPU) {
			edits = append(edits, func() { s.PutGroup.ResourceLimits = map[string]float64{"cpu": 1} })
		}
	}
	if edits != nil {
		return edits
	}
	for _, name := range slices.Sorted(maps.Keys(f.Filled().Cluster.Indices)) {
		edits = append(edits, func() { prepend(f, 0, scenario.Action{CreateIndex: &scenario.CreateIndex{Name: name}}) })
	}
	return edits
}

// readEarly reads a response, or a load's latency, just before the request is sent.
func readEarly(f *scenario.File) (edits []func()) {
	read := func(at scenario.Duration, what string) {
		edits = append(edits, func() {
			prepend(f, at, scenario.Action{Expect: []scenario.Expression{scenario.Expression(what + " < 1h")}})
		})
	}
	for _, s := range f.Steps {
		if s.Request() != nil && s.ID() != "" && s.After == "" {
			read(s.At, s.ID()+".took")
		}
	}
	for _, l := range f.Load {
		if l.From > 0 {
			read(l.From-1, "load."+l.Name+".latency_all.p99")
		}
	}
	return edits
}

func emptyLoad(f *scenario.File) (edits []func()) {
	for i, l := range f.Load {
		if !l.AllowNoEffect {
			rare := scenario.Rate{Count: 1, Per: time.Hour}
			edits = append(edits, func() { f.Load[i] = scenario.Load{Name: l.Name, Rate: rare, For: scenario.Duration(time.Millisecond)} })
		}
	}
	return edits
}

// addIgnoredKey gives an exploration a key that only runs honor, or a load two ways to arrive.
func addIgnoredKey(f *scenario.File) (edits []func()) {
	if f.Explore != nil {
		return []func(){
			func() { f.Cluster.Loss = 0.5 },
			func() { f.Cluster.Latency = &scenario.Range{Min: 1e9, Max: 1e9} },
			func() { f.Cluster.Storage = "bolt" },
		}
	}
	for i, l := range f.Load {
		if l.Rate.Count > 0 {
			edits = append(edits, func() { f.Load[i].Burst, f.Load[i].Every = max(l.Burst, 1), scenario.Duration(time.Second) })
		}
	}
	return edits
}

// prepend adds a step that comes before the others at its time, or a first action to an exploration.
func prepend(f *scenario.File, at scenario.Duration, a scenario.Action) {
	if f.Explore != nil {
		f.Explore.Before = slices.Insert(f.Explore.Before, 0, a)
	} else {
		f.Steps = slices.Insert(f.Steps, 0, scenario.Step{At: at, Action: a})
	}
}

// flagsOf runs or explores a file, and lists its warnings and inconclusive checks. Failures are
// left to make run, whose seeds are exact.
func flagsOf(t *testing.T, f *scenario.File, schedules int) string {
	t.Helper()
	var r *result.Result
	var err error
	if f.Explore != nil {
		r, err = explore.Run(f, explore.Options{Schedules: schedules, Anywhere: new(0)})
	} else {
		r, err = world.Run(f, world.Options{Bare: len(f.Breaks) == 0})
	}
	require.NoError(t, err)
	var flags strings.Builder
	for _, w := range r.Warnings {
		fmt.Fprintln(&flags, w.In(""))
	}
	for _, note := range r.Notes {
		if strings.HasPrefix(note.Subject, "no effect: ") { // In a file that draws, this note replaces the warning.
			fmt.Fprintln(&flags, note.In(""))
		}
	}
	for _, c := range r.Checks {
		if c.Verdict == check.Inconclusive {
			fmt.Fprintf(&flags, "%s: %s: %s\n", c.Verdict, c.Name, c.Message)
		}
	}
	return flags.String()
}

// sabotageSample has quick files to which, between them, every sabotage applies.
var sabotageSample = []string{
	"throttle/each-user-has-a-bucket.yaml",
	"lag/the-first-completions-are-counted-elsewhere.yaml",
	"regression/a-comma-makes-two-users-one.yaml",
}

// WLMSIM_SEED chooses other places in the files.
func TestSabotageIsFlagged(t *testing.T) {
	testenv.Slow(t)
	paths, seed := sabotageSample, cmp.Or(os.Getenv("WLMSIM_SEED"), "1")
	if testenv.Soak() {
		paths = scenarioPaths(t)
	}
	for _, s := range sabotages {
		require.True(t, slices.ContainsFunc(paths, func(path string) bool { return len(s.edits(cachedScenario(t, path))) > 0 }), "no file has a place for %s", s.name)
	}
	for _, path := range paths {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			require.Empty(t, flagsOf(t, readScenario(t, path), 0), "the original is flagged")
			h := fnv.New64a()
			fmt.Fprint(h, seed, path)
			random := rand.New(rand.NewPCG(h.Sum64(), 0))
			for _, s := range sabotages {
				f := readScenario(t, path)
				edits := s.edits(f)
				if len(edits) == 0 {
					continue
				}
				edits[random.IntN(len(edits))]()
				text := scenario.Print(f)
				_, err := scenario.Parse(path, text)
				require.NoError(t, err, "%s", text)
				assert.Regexp(t, s.flag, flagsOf(t, f, 2), "sabotage %s with WLMSIM_SEED=%s:\n%s", s.name, seed, text)
			}
		})
	}
}
