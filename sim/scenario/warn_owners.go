package scenario

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttleby"
)

// unchargedOwners warns about faults on "owner of GROUP for NAME" if no search of the file is charged to NAME,
// that is, counted against the bucket of that user or role. Such a fault hits an arbitrary node. A file without
// any searches gets no warning, because it is meant for external clients.
func (f *File) unchargedOwners() (warnings []Warning) {
	if len(f.Load) == 0 && len(f.stepSenders()) == 0 {
		return nil
	}

	ofGroup := map[string]*chargedNames{}
	visit := func(path string, a *Action) {
		for _, target := range f.namedNodes(a) {
			b, namesOwner := ParseOwner(target)
			if !namesOwner || b.Principal == "" || a.AllowNoEffect {
				continue
			}
			if ofGroup[b.Group] == nil {
				ofGroup[b.Group] = f.chargesOf(b.Group)
			}

			// Consider every value of "by" that the group ever has. An update can be pending for a long time, so
			// any of them may be in force when the fault begins.
			var attributes []cluster.Attribute
			for _, g := range f.definitionsOf(b.Group) {
				attributes = append(attributes, g.By)
			}
			if text := ofGroup[b.Group].Warning(b, attributes...); text != "" {
				warnings = append(warnings, f.warning(path, "%s; if that is intended, set allow_no_effect: true", text))
			}
		}
	}

	for i := range f.Steps {
		visit(fmt.Sprintf("steps[%d]", i), &f.Steps[i].Action)
	}
	for _, a := range f.actions(InExplore) {
		visit("explore", a)
	}
	return warnings
}

// TargetsRole reports whether a fault names a node by its role, as the leader or as a bucket's owner.
func (a *Action) TargetsRole() bool {
	return slices.ContainsFunc(a.nodeSlots(), func(slot nodeSlot) bool {
		_, namesOwner := ParseOwner(*slot.word)
		return namesOwner || *slot.word == Leader
	})
}

// chargesOf returns the users and roles whose buckets the searches of a group may use. If a search's group is
// uncertain, the search is included.
func (f *File) chargesOf(group string) *chargedNames {
	// In three cases the file's rules do not show which searches join a group: a step changes a rule or deletes a
	// group; a search takes its indices from a point in time or a scroll; or there are remote clusters. Assume
	// then that any search may join the group.
	obscuresTagging := func(a *Action) bool {
		changesRules := a.PutRule != nil || a.DeleteRule != nil || a.DeleteGroup != nil
		return changesRules || a.Search != nil && (a.Search.Pit != "" || a.Search.PageOf != "")
	}
	anyMayJoin := len(f.Remotes) > 0 ||
		slices.ContainsFunc(slices.Concat(f.actions(InRun), f.actions(InExplore)), obscuresTagging)

	tagger := f.Tagger()
	charges := newChargedNames(tagger.switches)
	add := func(s Traced) {
		if anyMayJoin || s.Group == group || tagger.Group(s.User, s.Roles, s.Index) == group {
			charges.Add(throttleby.NewPrincipal(s.User, s.Roles))
		}
	}
	filled := f.Filled()
	for i := range filled.Load {
		for s := range f.Senders(&filled.Load[i]) {
			add(s)
		}
	}
	for _, s := range filled.stepSenders() {
		add(s)
	}
	return charges
}

// stepSenders returns the user, roles, index and group header of each search that a step or an exploration sends,
// including the nested searches of terms lookups. [File.Senders] does the same for a load.
func (f *File) stepSenders() (all []Traced) {
	contexts := f.searchContexts()
	for _, a := range slices.Concat(f.actions(InRun), f.actions(InExplore)) {
		if s := a.Search; s != nil {
			all = append(all, contexts.senders(s)...)
		}
	}
	return all
}
