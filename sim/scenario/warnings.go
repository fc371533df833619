package scenario

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// Warning is a place in a valid file that may not do what its author meant.
type Warning Fault

func (f *File) warning(path, format string, args ...any) Warning {
	return Warning(f.Fault(path, format, args...))
}

// Warnings returns the [File.StaticWarnings] in the form of errors, for printing: each message
// begins with "warning: ".
func (f *File) Warnings() (all Faults) {
	for _, w := range f.StaticWarnings() {
		w.Message = "warning: " + w.Message
		all = append(all, Fault(w))
	}
	return all
}

// StaticWarnings returns the warnings that a valid file gets without being run, sorted by place.
//
// It returns the rules and settings that OpenSearch would reject. Those that the file declares
// are in force nevertheless; a step that sends one gets OpenSearch's 400.
// It also returns the rules, index patterns and limits that match nothing, a key that another
// overrides, the skipped records of traces, and the [Program.Warnings] of its expressions.
func (f *File) StaticWarnings() []Warning {
	warnings := slices.Clone(f.parsedFrom().warnings)
	state := cluster.Empty()
	if value, set := f.Cluster.Settings[cluster.SettingMaxRules]; set {
		change := cluster.SettingsChange{Persistent: map[string]*string{cluster.SettingMaxRules: new(string(value))}}
		if err := change.CheckMaxRules(); err != nil {
			warnings = append(warnings, f.rejectedUpstream("cluster.settings."+cluster.SettingMaxRules, "setting", err))
		}
		state = applyIfValid(state, &cluster.PutSettings{SettingsChange: change})
	}
	for _, l := range f.Load {
		if l.Every > 0 && l.Rate.Count > 0 {
			warnings = append(warnings, f.warning("load."+l.Name+".every", "load.%s.every is ignored, because rate sets the time between bursts: remove one", l.Name))
		}
	}
	warnings = slices.Concat(warnings, f.ruleWarnings(state), f.remoteWarnings(), f.stepWarnings(), f.traceWarnings(),
		f.unmatchedRules(), f.unmatchedPatterns(), f.missingPrincipals())
	slices.SortStableFunc(warnings, func(a, b Warning) int { return comparePlaces(Fault(a), Fault(b)) })
	return warnings
}

func (f *File) ruleWarnings(state *cluster.State) (warnings []Warning) {
	const group = "any" // no check of a rule depends on its group
	state = applyIfValid(state, &cluster.CreateGroup{Group: cluster.Group{ID: group}})
	full := false
	for _, r := range f.Rules {
		rule := r.Cluster(group)
		rule.ID = r.Name
		strict := &cluster.CreateRule{Rule: rule, Strict: true}
		err := strict.Validate()
		if err == nil && !full { // one warning covers all rules beyond the limit
			_, err = cluster.Apply(state, strict)
			full = cluster.KindOf(err) == cluster.TooMany
		}
		if err != nil {
			warnings = append(warnings, f.rejectedUpstream("rules."+r.Name, "rule", err))
		}
		state = applyIfValid(state, &cluster.CreateRule{Rule: rule})
	}
	return warnings
}

func (f *File) stepWarnings() (warnings []Warning) {
	for i, step := range f.Steps {
		var err error
		switch {
		case step.PutRule != nil:
			err = (&cluster.CreateRule{Rule: step.PutRule.Cluster("any"), Strict: true}).Validate()
		case step.PutSettings != nil:
			err = step.PutSettings.Change().CheckMaxRules()
		}
		if err != nil && !step.AllowNoEffect && len(step.Expect) == 0 { // otherwise the run judges the response
			warnings = append(warnings, f.warning(fmt.Sprintf("steps[%d]", i), "this request gets a 400, as it would from OpenSearch: %v", err))
		}
	}
	return warnings
}

func (f *File) rejectedUpstream(path, what string, err error) Warning {
	return f.warning(path, "wlmsim accepts this %s, but OpenSearch would reject it: %v", what, err)
}

// applyIfValid ignores errors, which [Parse] reports.
func applyIfValid(s *cluster.State, c cluster.Command) *cluster.State {
	if next, err := cluster.Apply(s, c); err == nil {
		return next
	}
	return s
}
