package controlapi

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// conclude says what a stored limit has achieved. It has failed unless every running node has applied it. before is
// the cluster's status from just before the limit was sent, and after that from after the response.
func (l Limit) conclude(before, after *control.Status, target control.Target) *Conclusion {
	old, errBefore := before.Group(l.Group)
	g, errAfter := after.Group(l.Group)
	otherNodeLimit := g.NodeLimit != old.NodeLimit && int64(g.NodeLimit) != *l.NodeLimit
	otherSharedLimit := l.SharedLimit > 0 && g.SharedLimit != old.SharedLimit && int64(g.SharedLimit) != l.SharedLimit
	switch behind := nodesBehind(after.Nodes, l.isAppliedTo); {
	case errAfter == nil && (otherNodeLimit || otherSharedLimit):
		return &Conclusion{Failure: fmt.Sprintf("the limit was stored, but other updates overlapped it: group %q now has %s",
			l.Group, changedLimitsText(old, g))}
	case behind != "":
		return &Conclusion{Failure: fmt.Sprintf("the limit is stored, but %s: see %s", behind, target.Command("status"))}
	case errAfter != nil:
		return &Conclusion{Failure: errAfter.Error()}
	}

	format := "group %q has %s"
	if errBefore != nil && !l.MustExist { // Say that the group was created, in case its name is a typo.
		format = "created group %q with %s"
	}
	c := &Conclusion{Lines: []string{fmt.Sprintf(format, l.Group, changedLimitsText(old, g))}}
	c.Warnings = control.NotEnforced(after.Newest(), g)
	if l.Queue != nil || *l.NodeLimit+l.SharedLimit > 0 {
		c.Warnings = nonEmpty(append(c.Warnings, g.IdleQueue())...)
	}
	return c
}

// isAppliedTo reports whether a node's group has all that l sets.
func (l Limit) isAppliedTo(g control.Group) bool {
	keepsShared := l.SharedLimit == 0 && *l.NodeLimit > 0
	hasShared := keepsShared || int64(g.SharedLimit) == l.SharedLimit
	hasQueue := l.Queue == nil || g.Queue == *l.Queue
	hasBy := l.By == "" || g.By == l.By || *l.NodeLimit+l.SharedLimit == 0
	return g.Name == l.Group && int64(g.NodeLimit) == *l.NodeLimit && hasShared && hasQueue && hasBy
}

// nodesBehind names the running nodes that have not finished applying a limit, and what they lack. It
// returns "" if there are none. A node that lacks only the counters may already enforce the limit.
func nodesBehind(nodes []control.NodeStatus, hasLimit func(control.Group) bool) string {
	var withoutLimit, withoutCounters, clauses []string
	for _, n := range nodes {
		if n.State != control.Running {
			continue
		}
		if i := slices.IndexFunc(n.Groups, hasLimit); i < 0 {
			withoutLimit = append(withoutLimit, n.Name)
		} else if n.Groups[i].Throttled == nil {
			withoutCounters = append(withoutCounters, n.Name)
		}
	}
	if withoutLimit != nil {
		clauses = append(clauses, "it is not in force on "+strings.Join(withoutLimit, ", "))
	}
	if withoutCounters != nil {
		clauses = append(clauses, "the group has no stats counters yet on "+strings.Join(withoutCounters, ", "))
	}
	return strings.Join(clauses, ", and ")
}

// changedLimitsText describes the limits of a group after the command "limit".
func changedLimitsText(old, g control.Group) string {
	var keys []string
	for _, f := range throttlekey.Fields(g.NodeLimit, g.SharedLimit) {
		if f.Value > 0 {
			keys = append(keys, fmt.Sprintf("%s %d", f.Name, f.Value))
		}
	}
	switch {
	case g.NodeLimit+g.SharedLimit > 0:
		scope := "the whole group"
		if by, ok := throttleby.Lookup(g.By); ok {
			scope = "each " + by.Noun
		}
		if queue := g.Limit().Queue; queue > 0 {
			scope += fmt.Sprint(", with a queue of ", queue)
		}
		return strings.Join(keys, " and ") + " for " + scope
	case old.SharedLimit > 0:
		return fmt.Sprintf("no limit: its shared_limit of %d was removed too", old.SharedLimit)
	}
	return "no limit"
}
