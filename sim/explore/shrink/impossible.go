package shrink

import (
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// impossibleSteps returns the action of each step that could not be carried out, such as "delay".
func impossibleSteps(r *result.Result) (actions []string) {
	for _, c := range r.Checks {
		if c.Verdict == check.Inconclusive && c.Line > 0 && c.Kind == "" {
			// Keep only the first word. In an exploration, the check's name also has the action's target, which
			// shrinking can change.
			action, _, _ := strings.Cut(c.Name, " ")
			actions = append(actions, action)
		}
	}
	return actions
}

// addsImpossibleStep reports whether a smaller file has an impossible step that the larger one lacks. For example,
// a cut may move three steps that each block a different node to the same node, which makes two of them impossible.
// A replay would then report those steps instead of the failure.
func addsImpossibleStep(larger, smaller Failure) bool {
	known := slices.Clone(larger.impossibleSteps)
	for _, action := range smaller.impossibleSteps {
		i := slices.Index(known, action)
		if i < 0 {
			return true
		}
		known = slices.Delete(known, i, i+1)
	}
	return false
}

// risksQuorum reports whether a cut may have destroyed a quorum, so that even correct nodes would fail "settles". If a
// step can take a manager's vote, the quorum depends on details such as the time between two lost disks, or whether a
// node comes back. So a cut may then remove a fault, but may neither change one nor remove a manager.
func risksQuorum(larger, smaller *scenario.File) bool {
	isChanged := func(s scenario.Step) bool {
		isSame := func(old scenario.Step) bool { return reflect.DeepEqual(old, s) }
		return s.Request() == nil && !slices.ContainsFunc(larger.Steps, isSame)
	}
	return slices.ContainsFunc(smaller.Steps, mayTakeVote) &&
		(countManagers(smaller) < countManagers(larger) || slices.ContainsFunc(smaller.Steps, isChanged))
}

// nonManager matches the name of a data or coordinating node, such as d1 or far-c2, but no choice such as "any".
var nonManager = regexp.MustCompile(`^(\S+-)?[cd]\d+$`)

// mayTakeVote reports whether a step can remove or replace a manager, or lose its disk.
func mayTakeVote(s scenario.Step) bool {
	switch {
	case s.Leave != nil:
		return !nonManager.MatchString(s.Leave.Node)
	case s.Join != nil:
		return !nonManager.MatchString(s.Join.Node)
	case s.Crash != nil && s.Crash.Disk == "lost":
		return !nonManager.MatchString(s.Crash.Node)
	}
	return false
}

// countManagers returns the number of a file's managers, including those of remote clusters. Each join of a manager
// counts as one more, even under an earlier name, since it may bring back a manager that has left.
func countManagers(f *scenario.File) (managers int) {
	f = f.Filled()
	for _, r := range f.Remotes {
		managers += r.Cluster.Nodes + r.Cluster.Managers
	}
	for _, s := range f.Steps {
		if s.Join != nil && scenario.RoleOf(s.Join.Node) == cluster.Manager {
			managers++
		}
	}
	return managers + f.Cluster.Nodes + f.Cluster.Managers
}
