package world

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// maxNamedWaiters is how many of the goroutines at one held step are named. A load can send thousands.
const maxNamedWaiters = 5

// DescribeHolds lists the named points in the running nodes' code that are held, which means that they block
// goroutines. Each line has one point, and says who waits there. It covers [Cluster.Hold] and the scenario's
// "delay" steps that block, and says why a filter matches nothing. The text is for people, and is "" if nothing is held.
func (c *Cluster) DescribeHolds() string {
	var lines []string
	for _, inc := range running(c.w.everyMember()) {
		holds := inc.node.Holds()
		if holds == nil { // A node that runs alone cannot be held.
			continue
		}
		for _, step := range holds.Active() {
			line := fmt.Sprintf("\t%s is held on %s%s; %s",
				step, inc.m.name, inc.describeFilters(step), c.w.describeWaiters(holds.Parked(step)))
			lines = append(lines, line)
			for _, d := range inc.holdsOf(step) {
				if why := d.explainFilter(); why != "" {
					lines = append(lines, "\t\t"+why)
				}
			}
		}
	}
	return strings.Join(lines, "\n")
}

// describeFilters says which goroutines the node's holds block at step, a named point in its code, as in " for
// search first". It returns "" if one of the holds has no filter for a search, a group or a listener.
func (inc *incarnation) describeFilters(step probe.Step) string {
	var filters []string
	for _, d := range inc.holdsOf(step) {
		match := probe.Event{Step: step, Search: d.filter.Search, Group: cmp.Or(d.groupName, d.filter.Group), Listener: d.filter.Listener}
		text := inc.m.w.describeEvent(match)
		if text == "" {
			return ""
		}
		filters = append(filters, " for "+text)
	}
	return strings.Join(filters, " and")
}

func (w *world) describeWaiters(parked []probe.Event) string {
	if len(parked) == 0 {
		return "nobody waits"
	}
	var names []string
	for _, e := range parked[:min(len(parked), maxNamedWaiters)] {
		if e.Search != "" {
			e.Version = 0 // Omit the state version, which identifies an update but not a search.
		}
		names = append(names, cmp.Or(w.describeEvent(e), "a goroutine"))
	}
	if unnamed := len(parked) - len(names); unnamed > 0 {
		names = append(names, fmt.Sprintf("%d more", unnamed))
	}
	return "waiting: " + strings.Join(names, "; ")
}

// describeEvent says which search or update an event belongs to, as in "search first, group one". It leaves out
// the fields that are not set.
func (w *world) describeEvent(e probe.Event) string {
	var parts []string
	switch {
	case e.Search != "" && e.Step == probe.ClusterProposed:
		parts = append(parts, "request "+e.Search)
	case e.Search != "":
		parts = append(parts, "search "+e.Search)
	}
	if e.Version != 0 {
		parts = append(parts, fmt.Sprintf("cluster state version %d", e.Version))
	}
	if e.Group != "" {
		parts = append(parts, "group "+w.player.IDs.NameOf(e.Group))
	}
	if e.Listener != "" {
		parts = append(parts, "listener "+e.Listener)
	}
	return strings.Join(parts, ", ")
}

// filterFields returns the fields of a [probe.Filter] that can match the events at step, a named point in a node's
// code.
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

// explainFilter says why the filter of a hold blocks no goroutine, or has stopped blocking further ones. It
// returns "" if there is no sign that the filter is the cause.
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

// whyGroupIsMissing says why the filter's group ID does not belong to the group that the test has named, for
// example because no group has that name. It returns "" if it finds no such reason.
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
