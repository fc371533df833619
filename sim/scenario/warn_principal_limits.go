package scenario

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/throttleby"
)

// principalLimit is a group's per-user or per-role limit, and what is known of the group's searches.
type principalLimit struct {
	name string
	path string // path is the place in the file that a warning points to, such as groups.web.by.
	by   throttleby.Attribute
	// setBy is the put_group step that makes the limit per user or per role. It is nil if no step does.
	setBy *Step
	// since is a phrase for the warning, such as " once put_group web takes effect". The warning needs it because
	// the group's former limit can still throttle until then, and the update can be pending for a long time. It is
	// "" for an initial group.
	since string
	// replaced is set if the group is deleted, and a later action creates another group of the same name. It is
	// that deletion, which ends this limit.
	replaced *deletion
	// reached is true if the group gets any search that is not marked allow_no_effect.
	reached bool
	// charged is true if any search of the group has the user or role that the limit needs.
	charged bool
	// mayBeCharged is true if a search with that user or role might join the group, but only a run can tell whether
	// it does.
	mayBeCharged bool
}

// deletion is a delete_group action that may succeed, because its group is not among the [File.undeletableGroups].
type deletion struct {
	action *Action
	step   *Step // nil for an action of an exploration
	// searches is the number of search actions that precede the deletion.
	searches int
}

// period returns the phrase that tells a warning's reader when the limit is in force, such as " until delete_group
// web". It is "" if the limit is in force for the whole run.
func (g *principalLimit) period() string {
	switch {
	case g.replaced == nil:
		return g.since
	case g.since == "":
		return " until delete_group " + g.name
	}
	return g.since + " and until delete_group " + g.name
}

// endsOnSchedule reports whether the group is deleted at a time that the file states, and is then created again.
// Searches after that time do not meet this limit. A deletion with "after" or allow_no_effect does not count,
// because its time or its success is uncertain.
func (g *principalLimit) endsOnSchedule() bool {
	return g.replaced != nil && g.replaced.step != nil && g.replaced.step.After == "" && !g.replaced.action.AllowNoEffect
}

// limitedGroups returns the names of the groups that have a limit, at first or after any of the actions.
func (f *File) limitedGroups(actions []*Action) map[string]bool {
	groups := slices.Clone(f.Groups)
	for _, a := range actions {
		if a.PutGroup != nil {
			groups = append(groups, a.PutGroup.Group)
		}
	}
	limited := map[string]bool{}
	for _, g := range groups {
		limited[g.Name] = limited[g.Name] || g.NodeLimit > 0 || g.SharedLimit > 0
	}
	return limited
}

// undeletableGroups returns the names of the groups that have an initial rule which none of the actions
// changes. A group with a rule cannot be deleted.
func (f *File) undeletableGroups(actions []*Action) map[string]bool {
	changed := map[string]bool{}
	for _, a := range actions {
		switch {
		case a.PutRule != nil:
			changed[a.PutRule.Name] = true
		case a.DeleteRule != nil:
			changed[a.DeleteRule.Name] = true
		}
	}
	undeletable := map[string]bool{}
	for _, r := range f.Rules {
		undeletable[r.Group] = undeletable[r.Group] || !changed[r.Name]
	}
	return undeletable
}

// inForceAt reports whether the limit has been made per user or per role by the given time. That is so if the
// group starts that way, or if the step that sets "by" is certain to have started.
func (g *principalLimit) inForceAt(at Duration) bool {
	return g.setBy == nil || (g.setBy.After == "" && g.setBy.latestAt() <= at)
}

// principalLimits is what a file's groups and actions say about its per-user and per-role limits.
type principalLimits struct {
	// groups maps a group's name to its per-user or per-role limit. A step can redefine a group, and only the last
	// definition that sets "by" is checked.
	groups      map[string]*principalLimit
	limited     map[string]bool      // the result of [File.limitedGroups]
	undeletable map[string]bool      // the result of [File.undeletableGroups]
	deleted     map[string]*deletion // deleted groups that have not been created again
	rules       []Rule               // the initial rules, and those of all actions
	rulesChange bool                 // whether an action can change which rule tags a search
	searches    []*Action            // the search actions, in order
}

// principalLimits collects the file's per-user and per-role limits. It starts with the initial groups, and then
// applies the steps and the actions of the exploration in order.
func (f *File) principalLimits() *principalLimits {
	var actions []*Action
	for i := range f.Steps {
		actions = append(actions, &f.Steps[i].Action)
	}
	actions = append(actions, f.actions(InExplore)...)

	p := &principalLimits{
		groups:      map[string]*principalLimit{},
		limited:     f.limitedGroups(actions),
		undeletable: f.undeletableGroups(actions),
		deleted:     map[string]*deletion{},
		rules:       slices.Clone(f.Rules),
	}

	for _, g := range f.Groups {
		if g.NodeLimit > 0 || g.SharedLimit > 0 {
			p.define("groups."+g.Name, &g, nil, "")
		}
	}
	for _, i := range f.Order() {
		p.apply(fmt.Sprintf("steps[%d]", i), &f.Steps[i].Action, &f.Steps[i])
	}
	for _, a := range f.actions(InExplore) {
		p.apply("explore", a, nil)
	}
	return p
}

// define records the limit of g in p.groups if g sets "by" to a user or a role. The other arguments become the
// fields of the [principalLimit].
func (p *principalLimits) define(path string, g *Group, setBy *Step, since string) {
	if by, ok := throttleby.Lookup(g.By); ok {
		p.groups[g.Name] = &principalLimit{name: g.Name, path: path + ".by", by: by, setBy: setBy, since: since}
	}
}

// apply updates p with the effect of one action. Call it for the actions in order. step is nil for an action of an
// exploration.
func (p *principalLimits) apply(path string, a *Action, step *Step) {
	if a.PutRule != nil || a.DeleteRule != nil || a.DeleteGroup != nil {
		p.rulesChange = true
	}

	switch {
	case a.DeleteGroup != nil && !p.undeletable[a.DeleteGroup.Name]:
		p.deleted[a.DeleteGroup.Name] = &deletion{action: a, step: step, searches: len(p.searches)}
	case a.PutGroup != nil:
		p.putGroup(path, a, step)
	case a.PutRule != nil:
		p.rules = append(p.rules, a.PutRule.Rule)
	case a.Search != nil:
		p.searches = append(p.searches, a)
	}
}

func (p *principalLimits) putGroup(path string, a *Action, step *Step) {
	g := &a.PutGroup.Group
	if g.By != "" { // The former "by" no longer applies.
		delete(p.groups, g.Name)
	} else if former := p.groups[g.Name]; former != nil && former.replaced == nil {
		former.replaced = p.deleted[g.Name]
	}
	delete(p.deleted, g.Name)

	if !a.AllowNoEffect {
		p.define(path, g, step, fmt.Sprintf(" once %s takes effect", a))
	}
}
