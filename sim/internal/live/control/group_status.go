package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
)

// GroupStatus says what is in force for a workload group on all nodes together. The terminal, the live page
// and the log display its texts.
type GroupStatus struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// Setting is the group's limit in the newest state, such as "2 per node, by username", or "deleted".
	Setting string `json:"setting"`
	// Deleted means that only nodes with an outdated state still have the group.
	Deleted bool `json:"deleted,omitzero"`
	// NotEnforced is a phrase that begins with "not enforced", or "" if the limit is enforced or there is none.
	NotEnforced string `json:"not_enforced,omitzero"`
	// Outdated describes the nodes that still have an older setting for the group. It has one clause for each such
	// setting, as in "m2 still has 2 per node".
	Outdated []string `json:"outdated,omitempty"`
	// Unpublished has the nodes whose cluster state does not have the group yet.
	Unpublished []string `json:"unpublished,omitempty"`
}

// String returns the status in one line, such as:
//
//	concurrency limit of group "g": 5 per node; m2 still has 2 per node
func (g GroupStatus) String() string {
	clauses := []string{fmt.Sprintf("concurrency limit of group %q: %s", g.Name, g.Setting)}
	if g.Deleted {
		clauses[0] = fmt.Sprintf("group %q was deleted", g.Name)
	}
	if g.NotEnforced != "" {
		clauses = append(clauses, g.NotEnforced)
	}
	clauses = append(clauses, g.Outdated...)
	if g.Unpublished != nil {
		clauses = append(clauses, "the group is not yet in the cluster state of "+english.Enumerate(g.Unpublished))
	}
	return strings.Join(clauses, "; ")
}

// groupView is what one node has in force for a group. Nodes with equal views have the same concurrency limit for
// the group.
type groupView struct {
	setting     string
	notEnforced string
	isEnforced  bool // true if the group has a limit, and the node enforces it
}

func viewOf(r *Report, g Group) groupView {
	v := groupView{setting: g.Limit().LimitText()}
	if g.Monitor {
		v.setting += ", resiliency_mode monitor"
	}
	switch {
	case g.NodeLimit+g.SharedLimit == 0:
	case r.enforcesNothing():
		v.notEnforced = fmt.Sprintf("not enforced, since %s is %s", cluster.SettingMode, r.Mode)
	case g.NotEnforced != "":
		v.notEnforced = "not enforced"
	default:
		v.isEnforced = true
	}
	return v
}

// groupViews has the views of one group, by the node's name. Nodes that lack the group are not in it.
type groupViews map[string]groupView

// groupStatuses returns the groups that any node has published, sorted by name. If a deleted group and a new group
// have the same name, the new group comes first.
func (s *Status) groupStatuses() (statuses []GroupStatus) {
	views, names := map[string]groupViews{}, map[string]string{} // by group ID
	for _, n := range s.Nodes {
		for _, g := range cmp.Or(n.Report, &Report{}).Groups {
			if views[g.ID] == nil {
				views[g.ID], names[g.ID] = groupViews{}, g.Name
			}
			views[g.ID][n.Name] = viewOf(n.Report, g)
		}
	}

	newest := s.Newest()
	for _, g := range newest.Groups {
		current := viewOf(newest, g)
		status := GroupStatus{ID: g.ID, Name: g.Name, Setting: current.setting, NotEnforced: current.notEnforced}
		status.Outdated = s.describeOutdated(views[g.ID], &current)
		for _, n := range s.Nodes {
			if _, hasGroup := views[g.ID][n.Name]; n.Report != nil && !hasGroup {
				status.Unpublished = append(status.Unpublished, n.Name)
			}
		}
		statuses = append(statuses, status)
		delete(views, g.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(views)) {
		outdated := s.describeOutdated(views[id], nil)
		statuses = append(statuses, GroupStatus{ID: id, Name: names[id], Setting: "deleted", Deleted: true, Outdated: outdated})
	}
	slices.SortStableFunc(statuses, func(a, b GroupStatus) int { return cmp.Compare(a.Name, b.Name) })
	return statuses
}

// describeOutdated returns [GroupStatus.Outdated]. current is nil for a deleted group.
func (s *Status) describeOutdated(views groupViews, current *groupView) (clauses []string) {
	var outdated []groupView // in the order of the nodes
	holders := map[groupView][]string{}
	for _, n := range s.Nodes {
		v, hasGroup := views[n.Name]
		isCurrent := current != nil && v == *current
		if !hasGroup || isCurrent {
			continue
		}
		if holders[v] == nil {
			outdated = append(outdated, v)
		}
		holders[v] = append(holders[v], n.Name)
	}

	for _, v := range outdated {
		has, enforces := "has", "enforces"
		if len(holders[v]) > 1 {
			has, enforces = "have", "enforce"
		}
		predicate := has + " " + v.setting
		if current == nil {
			predicate = has + " it, with " + v.setting
		} else if v.isEnforced && current.notEnforced != "" {
			predicate = enforces + " " + v.setting
		}
		if v.notEnforced != "" {
			predicate += " (" + v.notEnforced + ")"
		}
		clauses = append(clauses, english.Enumerate(holders[v])+" still "+predicate)
	}
	return clauses
}
