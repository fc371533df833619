package world

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// filterFields returns the fields of a [probe.Filter] that a step's events can match.
func filterFields(step probe.Step) []string {
	switch step {
	case probe.ApplierReceived, probe.ApplierPublished, probe.ApplierNotified:
		return nil
	case probe.ApplierApply, probe.ApplierNotify:
		return []string{"Listener"}
	case probe.MapWriteBegin, probe.MapWriteEnd:
		return []string{"Group"}
	}
	return []string{"Group", "Search"}
}

// explainFilter says why the filter of a hold blocks no goroutine, or no more. It returns "" if nothing
// points to the filter.
func (d *delay) explainFilter() string {
	if why := d.whyNeverMatches(); why != "" {
		return "the filter can never match: " + why
	}
	parked := d.heldOn.node.Holds().Parked(d.step)
	matching := len(slices.DeleteFunc(parked, func(e probe.Event) bool { return !d.filter.Matches(e) }))
	if d.filter.Count > 0 && matching >= d.filter.Count {
		return fmt.Sprintf("the filter's Count is %d, so further goroutines pass", d.filter.Count)
	}
	if matching > 0 {
		return ""
	}
	if why := d.whyGroupIsMissing(); why != "" {
		return "the filter matches nothing: " + why
	}
	if e := d.lastUnmatched.Load(); e != nil {
		passed := cmp.Or(d.heldOn.m.w.describeEvent(*e), "a goroutine")
		return "the filter matched nothing that reached the step; the last was " + passed
	}
	return ""
}

// whyNeverMatches says why no event of the held step can match the filter, or returns "".
func (d *delay) whyNeverMatches() string {
	for _, field := range []struct{ name, value string }{
		{"Group", d.filter.Group}, {"Search", d.filter.Search}, {"Listener", d.filter.Listener},
	} {
		if field.value != "" && !slices.Contains(filterFields(d.step), field.name) {
			return fmt.Sprintf("%s has no %s, so leave %s out", d.step, strings.ToLower(field.name), field.name)
		}
	}
	listeners := []string{"wlm.settings"}
	if d.step == probe.ApplierNotify {
		listeners = append([]string{"wlm"}, d.heldOn.pluginListeners...)
	}
	if d.filter.Listener != "" && !slices.Contains(listeners, d.filter.Listener) {
		return fmt.Sprintf("%s has no listener %q, only %s", d.step, d.filter.Listener, strings.Join(listeners, ", "))
	}
	return ""
}

// whyGroupIsMissing says why the group that a test has named is not the one with the filter's ID, or returns "".
func (d *delay) whyGroupIsMissing() string {
	ids, name := d.heldOn.m.w.player.IDs, d.groupName
	switch {
	case name == "":
		return ""
	case ids.NameOf(name) != name:
		return fmt.Sprintf("Group takes the name %q, not its ID", ids.NameOf(name))
	case ids.Group(name) != d.filter.Group:
		return fmt.Sprintf("group %s has got another ID since, so hold the step after creating it", name)
	case len(ids.AllGroups(name)) == 0 && d.heldOn.node.State().GroupNamed(name) == nil:
		return fmt.Sprintf("no group is named %q", name)
	}
	return ""
}
