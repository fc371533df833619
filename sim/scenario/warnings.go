package scenario

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/urlsecret"
)

// Warning is a place in a valid file that may not do what its author meant.
type Warning ValidationError

func (f *File) warning(path, format string, args ...any) Warning {
	w := Warning(f.ErrorAt(path, format, args...))
	w.Message = urlsecret.Mask(w.Message) // It may quote a line of a log, and results store it.
	return w
}

// Warnings returns the [File.StaticWarnings] in the form of errors, for printing: each message
// begins with "warning: ".
func (f *File) Warnings() (all ValidationErrors) {
	for _, w := range f.StaticWarnings() {
		w.Message = "warning: " + w.Message
		all = append(all, ValidationError(w))
	}
	return all
}

// StaticWarnings returns the warnings that can be found without running a valid file, sorted by
// position. They cover rules, index patterns and limits that match nothing, keys that another key
// overrides, skipped trace records, and likely mistakes in expressions.
//
// They also cover rules and settings that OpenSearch would reject. These still take effect if they
// are part of the initial state, but a step that sends one gets a 400.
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
			warnings = append(warnings, f.warning("load."+l.Name+".every",
				"load.%s.every is ignored, because rate sets the time between bursts: remove one", l.Name))
		}
	}
	warnings = slices.Concat(warnings, f.ruleWarnings(state), f.remoteWarnings(), f.stepWarnings(), f.traceWarnings(),
		f.unmatchedRules(), f.unmatchedPatterns(), f.missingPrincipals(), f.unchargedOwners(), f.idleQueues())
	slices.SortStableFunc(warnings, func(a, b Warning) int { return comparePlaces(ValidationError(a), ValidationError(b)) })
	return warnings
}

func (f *File) ruleWarnings(state *cluster.State) (warnings []Warning) {
	// A rule's validity does not depend on its group, so one placeholder group serves all rules.
	const group = "any"
	state = applyIfValid(state, &cluster.CreateGroup{Group: cluster.Group{ID: group}})
	full := false
	for _, r := range f.Rules {
		rule := r.Cluster(group)
		rule.ID = r.Name
		strict := &cluster.CreateRule{Rule: rule, Strict: true}
		err := strict.Validate()
		// Once the maximum number of rules is exceeded, skip this check, so that the warning is not
		// repeated for every further rule.
		if err == nil && !full {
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
		// A step with expect or allow_no_effect may provoke the 400 on purpose, so it gets no
		// warning.
		if err != nil && !step.AllowNoEffect && len(step.Expect) == 0 {
			warnings = append(warnings, f.warning(fmt.Sprintf("steps[%d]", i),
				"this request gets a 400, as it would from OpenSearch: %v", err))
		}
	}
	return warnings
}

func (f *File) rejectedUpstream(path, what string, err error) Warning {
	return f.warning(path, "wlmsim accepts this %s, but OpenSearch would reject it: %v", what, err)
}

// applyIfValid returns the state after command c, or s unchanged if c fails. The error is dropped
// because [Parse] reports it.
func applyIfValid(s *cluster.State, c cluster.Command) *cluster.State {
	if next, err := cluster.Apply(s, c); err == nil {
		return next
	}
	return s
}
