package world

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/resourcelimit"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// defaultLimitNotes returns a note for each group that exceeded a resource limit which the file does not show.
func defaultLimitNotes(f *scenario.File, counters map[string]result.Counters) (notes []result.Warning) {
	for _, name := range slices.Sorted(maps.Keys(counters)) {
		if c := counters[name]; c.Rejections+c.Cancellations == 0 {
			continue
		}
		all := definitionsOf(f, name)
		writesLimits := func(d groupDefinition) bool { return d.writesLimits(f) }
		if len(all) == 0 || slices.ContainsFunc(all, writesLimits) {
			continue
		}

		message := fmt.Sprintf("group %q exceeded %s, so searches were rejected or cancelled: set its resource_limits",
			name, resourcelimit.DefaultText)
		notes = append(notes, result.Warning{Line: f.Line(all[0].path), Message: message})
	}
	return notes
}

// groupDefinition is a place in a filled file that creates or updates a group.
type groupDefinition struct {
	path   string
	limits map[string]float64
}

// writesLimits tells written resource limits from those that were filled in, which have no position of
// their own in the file.
func (d groupDefinition) writesLimits(f *scenario.File) bool {
	if !maps.Equal(d.limits, resourcelimit.Default()) {
		return d.limits != nil
	}
	return f.Fault(d.path+".resource_limits", "") != f.Fault(d.path, "")
}

// definitionsOf returns the initial definition of a group, if any, followed by its put_group steps.
func definitionsOf(f *scenario.File, name string) (all []groupDefinition) {
	for _, g := range f.Groups {
		if g.Name == name {
			all = append(all, groupDefinition{"groups." + g.Name, g.ResourceLimits})
		}
	}
	for _, r := range f.Remotes {
		for _, g := range r.Groups {
			if r.Qualify(g.Name) == name {
				all = append(all, groupDefinition{"remotes." + r.Alias + ".groups." + g.Name, g.ResourceLimits})
			}
		}
	}
	for i, s := range f.Steps {
		if s.PutGroup != nil && s.PutGroup.Name == name {
			all = append(all, groupDefinition{fmt.Sprintf("steps[%d]", i), s.PutGroup.ResourceLimits})
		}
	}
	return all
}
