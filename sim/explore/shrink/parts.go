package shrink

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/groupkey"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A part is a step or a load. Parts are numbered from 0: first the steps of the whole file, and then its loads.
type part = int

// partsOf returns the parts that can be removed. A step that ends a fault is not among them, since the fault would
// last longer without it. Such a step is removed together with its fault (see [withEnds]).
func partsOf(f *scenario.File) (faults, others []part) {
	for i := range f.Steps {
		if s := &f.Steps[i]; s.Lasting() != nil || s.Lead != nil || s.Clock != nil {
			faults = append(faults, i)
		} else if !endsAFault(f, s) {
			others = append(others, i)
		}
	}
	for i := range f.Load {
		others = append(others, len(f.Steps)+i)
	}
	return faults, others
}

// endsAFault reports whether s is an end step that can end a lasting fault.
func endsAFault(f *scenario.File, s *scenario.Step) bool {
	return slices.ContainsFunc(endedBy(f, s), func(i part) bool { return f.Steps[i].Lasting() != nil })
}

// endedBy returns the steps that an end step can end, or nil for any other step.
func endedBy(f *scenario.File, end *scenario.Step) (ended []part) {
	if end.End == nil {
		return nil
	}
	of := end.End.Of
	for i := range f.Steps {
		s := &f.Steps[i]
		if of == s.ID() || (of == scenario.AllLinks && s.Link != nil) || (of == scenario.AllCrashes && s.Crash != nil) {
			ended = append(ended, i)
		}
	}
	return ended
}

// withEnds returns the removed parts as a set. It adds every end step for which all the steps that it could end
// have been removed.
func withEnds(f *scenario.File, removed []part) map[part]bool {
	gone := map[part]bool{}
	for _, i := range removed {
		gone[i] = true
	}
	for i := range f.Steps {
		ended := endedBy(f, &f.Steps[i])
		if ended != nil && !slices.ContainsFunc(ended, func(j part) bool { return !gone[j] }) {
			gone[i] = true
		}
	}
	return gone
}

// without returns a copy of f from which the given steps and loads are removed. The steps that waited for a removed
// fault keep their times. It returns an error if the copy is invalid, for example because the expectation names a
// removed step.
func without(f *scenario.File, removed []part) (*scenario.File, error) {
	gone := withEnds(f, removed)
	return f.Changed(func(g *scenario.File) {
		for _, i := range f.Order() {
			if gone[i] {
				bypass(g, &g.Steps[i])
			}
		}
		for i := range slices.Backward(f.Steps) {
			if gone[i] {
				g.Steps = slices.Delete(g.Steps, i, i+1)
			}
		}
		for i := range slices.Backward(f.Load) {
			if gone[len(f.Steps)+i] {
				g.Load = slices.Delete(g.Load, i, i+1)
			}
		}
		// A file is invalid if it has the ID of a group that only a removed step created.
		maps.DeleteFunc(g.GroupIDs, func(key, _ string) bool {
			name, _ := groupkey.Parse(key)
			return createsGroup(f, name) && !createsGroup(g, name)
		})
	})
}

// createsGroup reports whether f declares a group in its local cluster, or has a step that can create it.
func createsGroup(f *scenario.File, name string) bool {
	return slices.ContainsFunc(f.Groups, func(g scenario.Group) bool { return g.Name == name }) ||
		slices.ContainsFunc(f.Steps, func(s scenario.Step) bool { return s.PutGroup != nil && s.PutGroup.Name == name })
}

// keepOnly removes all expectations from f except the one that c has checked. The other expectations would prevent
// the removal of the steps that they name. If a step consisted only of expectations, it stays and expects "true".
// Removing the step here would renumber the later steps, which changes the random values that they draw, and could
// also end the run earlier.
func keepOnly(f *scenario.File, c *result.Check) {
	isKept := func(path string, e scenario.Expression) bool {
		return f.Line(path) == c.Line && strings.HasSuffix(oneLine(c.Name), " "+oneLine(string(e)))
	}
	var final []scenario.Expectation
	for i, e := range f.Expect {
		if _, text := e.Word(); isKept(fmt.Sprintf("expect[%d]", i), text) {
			final = append(final, e)
		}
	}
	f.Expect, f.Under = final, nil
	for i := range f.Steps {
		s := &f.Steps[i]
		var kept []scenario.Expression
		for j, e := range s.Expect {
			if isKept(fmt.Sprintf("steps[%d].expect[%d]", i, j), e) {
				kept = append(kept, e)
			}
		}
		if kept == nil && s.Name() == "expect" {
			kept = []scenario.Expression{"true"}
		}
		s.Expect = kept
	}
}
