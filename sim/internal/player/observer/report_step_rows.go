package observer

import (
	"encoding"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/steplog"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// StepRows returns what each step has done so far. r is the run's result with all its checks, or nil if
// the run was aborted. There are no rows if the observer has no StepLog.
func (rep *Reporter) StepRows(r *result.Result) []result.StepRow {
	if rep.StepLog == nil {
		return nil
	}

	finished := r != nil && !r.Incomplete
	ending := steplog.Ending{
		Steps:      map[*scenario.Action]steplog.Summary{},
		Names:      rep.NameReplacer(),
		Unfinished: !finished,
	}
	for _, a := range rep.StepLog.Actions() {
		// Only a finished run can say that a step had no effect. Some faults record their effect only when they
		// end, and in an unfinished run they may still be active.
		summary := steplog.Summary{Text: rep.rowText(a), NoEffect: finished && !rep.ledger.EffectOf(a).WasHit()}
		summary.Unconfirmed = rep.ledger.EffectOf(a).reasonsSoFar().unconfirmed != ""
		summary.MayNotStart = rep.script.MayCollide[a]
		if rep.repeated[a] != nil {
			summary.Subject = failedRepetitionsOf(a)
		}
		rep.verdicts.mu.Lock()
		for _, one := range rep.verdicts.of[rep.script.ByAction[a]] {
			summary.Expectations = append(summary.Expectations, one.result())
		}
		rep.verdicts.mu.Unlock()
		ending.Steps[a] = summary
	}

	if r != nil {
		ending.Checks, ending.Notes = r.Checks, r.Notes
	}
	if !finished {
		return rep.StepLog.Rows(ending)
	}

	for i := range rep.script.File.Steps {
		a := &rep.script.File.Steps[i].Action
		if _, started := ending.Steps[a]; !started {
			ending.Unstarted = append(ending.Unstarted, a)
			ending.Steps[a] = steplog.Summary{Text: rep.rowText(a)}
		}
	}
	return rep.StepLog.Rows(ending)
}

// rowText describes a step for its row in the table of steps, such as `search "a" as alice via c1`. It includes
// the keys that distinguish the step from similar ones.
func (rep *Reporter) rowText(a *scenario.Action) string {
	words := []string{changeText(a)}
	addIf := func(set bool, format string, args ...any) {
		if set {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}

	switch {
	case a.Search != nil:
		addIf(a.Search.User != "", "as %s", safetext.Name(a.Search.User))
		addIf(a.Search.Searches > 0, "(multi-search of %d)", a.Search.Searches)
	case a.PutSettings != nil:
		words = slices.Concat([]string{a.Name()}, assignments(a.PutSettings.Settings))
	case a.Delay != nil:
		words = append(words, "on "+a.Delay.Node)
		addIf(a.Delay.By != nil, "by %v", asInFile{a.Delay.By})
		addIf(a.Delay.Only != "", "only %s", safetext.Name(a.Delay.Only))
	case a.Fail != nil:
		words = append(words, "on "+a.Fail.Node)
	case a.Link != nil:
		addIf(a.Link.Loss > 0, "loss=%.10g%%", 100*a.Link.Loss)
		addIf(a.Link.Latency != nil, "latency=%v", asInFile{a.Link.Latency})
		addIf(a.Link.OneWay, "one_way")
	case a.Crash != nil:
		addIf(a.Crash.Disk == "lost", "disk=lost")
	case a.Clock != nil:
		words = append(words, fmt.Sprintf("by %v", asInFile{a.Clock.By}))
	case a.Name() == "expect" && len(a.Expect) > 0:
		words = append(words, strings.Fields(string(a.Expect[0]))...)
		addIf(len(a.Expect) > 1, "(and %s)", english.Count(len(a.Expect)-1, "more check"))
	}

	// Always name the node of a search or of get_stats, because limits and counters are per node. For other
	// requests, name the node only if it is not the default.
	if r := a.Request(); r != nil {
		addIf(a.Search != nil || a.GetStats != nil || r.Via != rep.defaultVia(), "via %s", r.Via)
	}
	return strings.Join(words, " ")
}

// actionText is like [scenario.Action.String], but decides differently which names to quote. String quotes a name
// if YAML requires that, and actionText if the reader needs it.
func actionText(a *scenario.Action) string {
	name := subjectOf(a)
	if name == "" {
		return a.String()
	}
	// For these actions, the name is a step's id. Without quotes, a name such as "first" or "rejected" would read
	// as part of the sentence.
	if a.Search != nil || a.OpenPit != nil || a.GetGroups != nil || a.End != nil {
		return fmt.Sprintf("%s %q", a.Name(), name)
	}
	return a.Name() + " " + safetext.Name(name)
}

// subjectOf returns the name that a step is about, such as "web" for "put_group: web". It returns "" unless that
// is a name which the user has chosen.
func subjectOf(a *scenario.Action) string {
	switch {
	case a.Search != nil, a.OpenPit != nil, a.GetGroups != nil:
		return a.ID()
	case a.PutGroup != nil:
		return a.PutGroup.Name
	case a.DeleteGroup != nil:
		return a.DeleteGroup.Name
	case a.GetStats != nil:
		return a.GetStats.Group
	case a.PutRule != nil:
		return a.PutRule.Name
	case a.DeleteRule != nil:
		return a.DeleteRule.Name
	case a.CreateIndex != nil:
		return a.CreateIndex.Name
	case a.DeleteIndex != nil:
		return a.DeleteIndex.Name
	case a.End != nil:
		return a.End.Of
	}
	return ""
}

// assignments returns settings as KEY=VALUE, sorted by key.
func assignments(settings map[string]scenario.Setting) (all []string) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		all = append(all, key+"="+safetext.Name(string(settings[key])))
	}
	return all
}

// asInFile prints a value as a scenario writes it.
type asInFile struct{ encoding.TextMarshaler }

func (a asInFile) String() string {
	text, _ := a.MarshalText() // Times and their ranges always encode.
	return string(text)
}

// defaultVia returns the node that receives a step's request if the step has no "via".
func (rep *Reporter) defaultVia() string {
	if rep.script.File.Cluster.Coordinators > 0 {
		return "c1"
	}
	return "m1"
}
