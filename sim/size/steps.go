package size

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// missingWithoutSteps says which group or rule size lacks, because only a step creates it. It returns "" if there
// is none. A recording has such steps if one search preceded the group.
func missingWithoutSteps(f *scenario.File) string {
	const prefix = "wlmsim size ignores steps, so "
	for i := range f.Steps {
		group, rule := f.Steps[i].PutGroup, f.Steps[i].PutRule
		isGroup := func(g scenario.Group) bool { return g.Name == group.Name }
		isRule := func(r scenario.Rule) bool { return r.Name == rule.Name }
		switch {
		case group != nil && !slices.ContainsFunc(f.Groups, isGroup):
			return fmt.Sprintf(prefix+"group %q of step %d does not exist: move it to groups, and its rules to rules",
				group.Name, i+1)
		case rule != nil && !slices.ContainsFunc(f.Rules, isRule):
			return fmt.Sprintf(prefix+"rule %q of step %d does not exist: move it to rules", rule.Name, i+1)
		}
	}
	return ""
}

// withMissingSteps adds [missingWithoutSteps] to an error, which is often about the missing group, or about one
// that no search reaches without the missing rule.
func withMissingSteps(err error, f *scenario.File) error {
	missing := missingWithoutSteps(f)
	if missing == "" {
		return err
	}
	return fmt.Errorf("%w\n%s", err, missing)
}

// describeIgnoredSteps says why the results can differ from a run of the file. Without that, the row "as in the
// file" could show no 429 for a file that throttles half of its searches.
func (e *explanation) describeIgnoredSteps() []string {
	f := e.q.file
	if missing := missingWithoutSteps(f); missing != "" {
		return []string{missing + "."}
	}
	acts := func(s scenario.Step) bool { return len(s.Names()) > 0 }
	if len(e.q.axes) == 0 && slices.ContainsFunc(f.Steps, acts) {
		return []string{`The row "as in the file" is without the file's steps, which can change what is throttled.`}
	}
	return nil
}
