package shrink

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A control is a variant of the failing file that meets the expectation. It has the same steps and loads, but
// another profile, another seed or no faults. Each removal is applied to the control too. If the control then stops
// passing, the removal has broken the expectation by itself, and is rejected.
type control struct {
	file  *scenario.File
	seed  uint64   // the seed with which the control has last passed
	drawn []string // the values that its seed drew for ranges and choices, as --set assignments, or nil
	lacks []part   // the faults that the control leaves out: all of them if no seed passes with them, else nil
}

// controlSeeds returns the seeds to try for a [control]. They are the seeds just after the failing seed, and then
// the seed of the first result in campaign that has passed the failed check, if there is one.
func controlSeeds(t *trials, failed *result.Check, campaign []*result.Result) []uint64 {
	passes := func(c result.Check) bool {
		return c.Verdict == check.Passed && c.Line == failed.Line && c.Name == failed.Name
	}
	for _, r := range campaign {
		if slices.ContainsFunc(r.Checks, passes) {
			return append(t.seeds()[1:], r.Seed)
		}
	}
	return t.seeds()[1:]
}

// findControl returns a [control] that passes, or nil if there is none. It prefers the control that differs least
// from the failing file, and so tries these in order. The first is the profile that fixes the bugs of the
// file's profile, such as "reviewed" in place of "submitted". The second is another seed of the
// original file, which may draw other values for its ranges. The third is the failing file without any fault.
func findControl(t *trials, original, failing *scenario.File, otherSeeds []uint64) *control {
	first := t.seeds()[:1]
	if profile, err := failing.NodeProfile(); err == nil && profile.FixedIn != "" {
		if c := (&control{file: failing.For(profile.FixedIn)}); c.passes(t, nil, first) {
			return c
		}
	}
	for _, seed := range otherSeeds {
		o := t.outcome(original, seed)
		if !o.passed {
			continue
		}
		_, drawn := original.ForSeed(seed)
		if c := (&control{file: withDrawnValues(original, seed, o.notes), drawn: drawn}); c.passes(t, nil, []uint64{seed}) {
			return c
		}
	}
	faults, _ := partsOf(failing)
	if c := (&control{file: failing, lacks: faults}); c.passes(t, nil, first) {
		return c
	}
	return nil
}

// passes reports whether the control still meets the expectation after the given parts are removed, with at least
// one of the seeds. It stores that seed in c.seed.
func (c *control) passes(t *trials, removed []part, seeds []uint64) bool {
	f, err := without(c.file, slices.Concat(removed, c.lacks))
	if err != nil {
		return false
	}
	for _, seed := range seeds {
		if t.outcome(f, seed).passed {
			c.seed = seed
			return true
		}
	}
	return false
}

// describe returns a sentence that tells the user how to make the shrunk file meet the expectation, such as "The
// expectation holds with --seed 7". small is that file, and removed lists the parts that it has lost.
func (c *control) describe(t *trials, small *scenario.File, removed []part) string {
	passing, err := without(c.file, removed)
	if c.lacks != nil || err != nil {
		return holdsWithoutFaults
	}
	if passing.Profile != small.Profile {
		rate := t.rate(passing)
		return fmt.Sprintf("Under %s, %v fail%s.", passing.Profile, rate, rate.describeOthers())
	}
	flags := []string{"--seed", strconv.FormatUint(c.seed, 10)}
	for _, assignment := range c.assignments(small, passing, removed) {
		flags = append(flags, "--set", assignment)
	}
	return "The expectation holds with" + strings.TrimPrefix(result.Command(flags...), result.Command())
}

// assignments returns the --set assignments that turn small, the shrunk file, into passing, which is the [control]
// without the removed parts.
func (c *control) assignments(small, passing *scenario.File, removed []part) (all []string) {
	gone := withEnds(c.file, removed)
	position := 0
	for i := range c.file.Steps {
		if gone[i] {
			continue
		}
		from, to := &small.Steps[position], &passing.Steps[position]
		oldPath, newPath := scenario.StepPath(to.ID(), i)+".", scenario.StepPath(to.ID(), position)+"."
		position++
		// Take the step's start from the files, and not from c.drawn. If the step waited for a fault, [bypass] may
		// have changed its start after it was drawn.
		if to.After != from.After {
			all = append(all, fmt.Sprintf("%safter=%q", newPath, to.After))
		}
		if to.At != from.At {
			all = append(all, fmt.Sprintf("%sat=%v", newPath, to.At))
		}
		for _, assignment := range c.drawn {
			if rest, ok := strings.CutPrefix(assignment, oldPath); ok && !strings.HasPrefix(rest, "at=") {
				all = append(all, newPath+rest)
			}
		}
	}
	return all
}
