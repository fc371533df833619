package size

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// laterItem is a group or rule that size lacks, because only a step creates it. A recording has such steps if one
// search preceded the group.
type laterItem struct {
	section string // "groups" or "rules"
	name    string
	advice  string
}

// laterItems returns the groups and rules that only steps create, in the order of the steps.
func laterItems(f *scenario.File) (all []laterItem) {
	const prefix = "wlmsim size ignores steps, so "
	for i := range f.Steps {
		group, rule := f.Steps[i].PutGroup, f.Steps[i].PutRule
		isGroup := func(g scenario.Group) bool { return g.Name == group.Name }
		isRule := func(r scenario.Rule) bool { return r.Name == rule.Name }
		switch {
		case group != nil && !slices.ContainsFunc(f.Groups, isGroup):
			const format = prefix + "group %q of step %d does not exist: move it to groups, and its rules to rules"
			all = append(all, laterItem{"groups", group.Name, fmt.Sprintf(format, group.Name, i+1)})
		case rule != nil && !slices.ContainsFunc(f.Rules, isRule):
			const format = prefix + "rule %q of step %d does not exist: move it to rules"
			all = append(all, laterItem{"rules", rule.Name, fmt.Sprintf(format, rule.Name, i+1)})
		}
	}
	return all
}

// missingWithoutSteps returns the advice for the first of [laterItems], or "" if there is none.
func missingWithoutSteps(f *scenario.File) string {
	if items := laterItems(f); len(items) > 0 {
		return items[0].advice
	}
	return ""
}

// withMissingSteps adds [missingWithoutSteps] to an error about a group that searches do not reach.
func withMissingSteps(err error, f *scenario.File) error {
	missing := missingWithoutSteps(f)
	if missing == "" {
		return err
	}
	return fmt.Errorf("%w\n%s", err, missing)
}

// explainUnknownGroup adds advice to the error of a goal that would be valid if a step's group existed.
func explainUnknownGroup(err error, goalText string, names knownNames, f *scenario.File) error {
	for _, item := range laterItems(f) {
		if item.section != "groups" {
			continue
		}
		names.groups = []string{item.name}
		if _, otherErr := parseGoal(goalText, &names); otherErr == nil {
			return fmt.Errorf("%w\n%s", err, item.advice)
		}
	}
	return err
}

// replaceAdviceOnSteps rewrites the errors of assignments to a step's group or rule. Package scenario advises to
// set the step instead, which has no effect on size.
func replaceAdviceOnSteps(faults scenario.Faults, f *scenario.File) {
	items := laterItems(f)
	for i := range faults {
		path, _, _ := strings.Cut(faults[i].Text, "=")
		assignsTo := func(section, name string) bool { return strings.HasPrefix(path+".", section+"."+name+".") }

		// Names can have dots, so groups.a.b.by may be meant for a declared group "a.b" and not a step's "a".
		isDeclared := slices.ContainsFunc(f.Groups, func(g scenario.Group) bool { return assignsTo("groups", g.Name) }) ||
			slices.ContainsFunc(f.Rules, func(r scenario.Rule) bool { return assignsTo("rules", r.Name) })
		later := slices.IndexFunc(items, func(item laterItem) bool { return assignsTo(item.section, item.name) })
		if later >= 0 && !isDeclared {
			faults[i].Message = items[later].advice
		}
	}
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
		return []string{`In the table, the row "as in the file" is for the limits that the file starts with. ` +
			"The file's steps were not simulated, so wlmsim run may throttle more or fewer searches."}
	}
	return nil
}
