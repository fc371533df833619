package world

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// groupDefinition is a place in a file that creates or updates a group.
type groupDefinition struct {
	group  string
	path   string
	at     scenario.Duration
	limits map[string]float64 // nil if none are written
}

func (d groupDefinition) writesLimits() bool { return len(d.limits) > 0 }

func (d groupDefinition) writesCPUAtStart() bool { return d.at == 0 && d.limits["cpu"] > 0 }

// defaultLimitNotes returns a note for each group that has exceeded a resource limit, and that began with
// the default limit, which the file does not show. The user would otherwise not know why searches were
// rejected or cancelled.
func (w *world) defaultLimitNotes(counters map[string]result.Counters) (notes []result.Warning) {
	for _, name := range slices.Sorted(maps.Keys(counters)) {
		if c := counters[name]; c.Rejections+c.Cancellations == 0 {
			continue
		}

		f := w.player.File()
		all := slices.Concat(w.writtenGroups, stepDefinitions(f))
		all = slices.DeleteFunc(all, func(d groupDefinition) bool { return d.group != name })
		if len(all) == 0 || all[0].writesLimits() || slices.ContainsFunc(all, groupDefinition.writesCPUAtStart) {
			continue
		}

		format := "group %q exceeded %s, so searches were rejected or cancelled: set its resource_limits"
		// If a later step sets limits, the counters do not tell whether the default limit or a later one was
		// exceeded.
		if slices.ContainsFunc(all, groupDefinition.writesLimits) {
			format = "group %q exceeded a resource limit; it has %s until a step sets its cpu limit"
		}
		message := fmt.Sprintf(format, name, scenario.DefaultResourceText)
		notes = append(notes, result.Warning{Line: f.Line(all[0].path), Message: message})
	}
	return notes
}

// initialDefinitions returns the initial groups of all clusters. f must be the file as it was written,
// because filling in its defaults would hide which groups have no limits of their own.
func initialDefinitions(f *scenario.File) (all []groupDefinition) {
	for _, g := range f.Groups {
		all = append(all, groupDefinition{group: g.Name, path: "groups." + g.Name, limits: g.ResourceLimits})
	}
	for _, r := range f.Remotes {
		for _, g := range r.Groups {
			path := "remotes." + r.Alias + ".groups." + g.Name
			all = append(all, groupDefinition{group: r.Qualify(g.Name), path: path, limits: g.ResourceLimits})
		}
	}
	return all
}

// stepDefinitions returns the file's put_group steps, sorted by time. Steps that wait for another step come
// last.
func stepDefinitions(f *scenario.File) (all []groupDefinition) {
	for i, s := range f.Steps {
		if s.PutGroup == nil {
			continue
		}
		d := groupDefinition{s.PutGroup.Name, fmt.Sprintf("steps[%d]", i), s.At, s.PutGroup.ResourceLimits}
		if s.After != "" {
			d.at = math.MaxInt64
		}
		all = append(all, d)
	}
	slices.SortStableFunc(all, func(a, b groupDefinition) int { return cmp.Compare(a.at, b.at) })
	return all
}
