package control

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// outdatedAfter is how long a node must have been outdated before that is logged. Even a normal update can leave a
// node outdated for a moment.
const outdatedAfter = 2 * time.Second

// outdatedLog decides when to log that some nodes have missed a change, and when to log that they have caught up.
// Each key names a subject on which nodes can be outdated: a group, or the injected failure.
type outdatedLog map[string]*outdatedSubject

type outdatedSubject struct {
	since  time.Time
	logged outdatedLines // the lines as of the latest message; zero until one was logged
}

// outdatedLines has the two log lines about one group, or about the injected failure. during says which nodes are
// outdated, and after says that all nodes have caught up.
type outdatedLines struct{ during, after string }

// update returns the log lines that are due. outdated has an entry for each group or injected failure on which some
// nodes are outdated now. The entry's line "during" is due once that has lasted for outdatedAfter, and again
// whenever the entry's text changes. Its line "after" is due when the entry is gone, because the nodes have caught
// up or are down, but only if "during" was logged.
func (l outdatedLog) update(outdated map[string]outdatedLines, now time.Time) (due []string) {
	for key := range outdated {
		if l[key] == nil {
			l[key] = &outdatedSubject{since: now}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(l)) {
		subject := l[key]
		lines, lasts := outdated[key]
		switch {
		case !lasts:
			if subject.logged.after != "" {
				due = append(due, subject.logged.after)
			}
			delete(l, key)
		case now.Sub(subject.since) >= outdatedAfter && lines != subject.logged:
			subject.logged = lines
			due = append(due, lines.during)
		}
	}
	return due
}

// logOutdated logs the nodes that keep an outdated limit, a deleted group or an ended injected failure.
func (n *narrator) logOutdated(s *Status) {
	now, outdated := time.Now(), map[string]outdatedLines{}
	// If only starting nodes lack a group, that is no reason to log it. Such nodes have not caught up with the
	// cluster yet.
	hasStarted := func(name string) bool { return s.Node(name).State != Starting }
	for _, g := range s.Groups {
		if g.Outdated == nil && !slices.ContainsFunc(g.Unpublished, hasStarted) {
			continue
		}
		after := fmt.Sprintf("all running nodes now have the same settings for group %q", g.Name)
		if g.Deleted {
			after = fmt.Sprintf("no running node has the deleted group %q any more", g.Name)
		}
		outdated["group "+g.ID] = outdatedLines{g.String(), after}
	}
	if text := s.describeOutdatedInjection(now); text != "" {
		outdated["injected failure"] = outdatedLines{text + ".", "no node that is up still has the injected failure that has ended"}
	}
	for _, line := range n.outdated.update(outdated, now) {
		n.logf("%s", line)
	}
}
