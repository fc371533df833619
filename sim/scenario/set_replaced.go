package scenario

import (
	"fmt"
	"slices"
	"strings"
)

// replacedAssignmentNotes returns a note for each initial value of a group, rule or setting that --set has changed,
// but that a step replaces. Without the note, the run would seem to show the effect of the assigned value.
func (f *File) replacedAssignmentNotes() (notes []Warning) {
	resets := f.resets()
	for _, path := range f.assignedPaths() {
		var steps []int
		var advised []string
		for i := range f.Steps {
			if key, replaces := f.replacingKey(i, path, resets[i]); replaces {
				steps = append(steps, i)
				advised = append(advised, fmt.Sprintf("steps.%d.%s", i+1, key))
			}
		}
		if len(steps) > 0 {
			notes = append(notes, f.warning(fmt.Sprintf("steps[%d]", steps[0]),
				"--set %s changes only the initial value, which a step replaces: to vary the later value, set %s",
				path, strings.Join(advised, " and ")))
		}
	}
	return notes
}

// assignedPaths returns the sorted paths of the values that --set has assigned. For a mapping it returns the paths of
// the keys, because a step replaces a mapping key by key. A list counts as one value.
func (f *File) assignedPaths() []string {
	var paths []string
	for path, place := range f.parsedFrom().places {
		isListItem := strings.HasSuffix(path, "]")
		if place.File == assignmentSource && !isListItem {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	isMapping := func(path string) bool {
		next, _ := slices.BinarySearch(paths, path+".")
		return next < len(paths) && strings.HasPrefix(paths[next], path+".")
	}
	return slices.DeleteFunc(slices.Clone(paths), isMapping)
}

// replacingKey reports whether step i replaces the initial value at a path, and returns the key of the step that
// decides the new value. A key that --set has assigned too does not count.
func (f *File) replacingKey(i int, path string, r reset) (key string, replaces bool) {
	var keys []string // the keys under which the step can give the value
	switch s := &f.Steps[i]; {
	case s.PutGroup != nil || s.PutRule != nil:
		if key, ok := strings.CutPrefix(path, s.writtenPath()+"."); ok {
			keys = []string{key}
		}
	case s.PutSettings != nil:
		if setting, ok := strings.CutPrefix(path, "cluster.settings."); ok {
			keys = []string{"put_settings." + setting, "persistent." + setting}
		}
	}

	for _, key := range keys {
		place, isGiven := f.parsedFrom().places[fmt.Sprintf("steps[%d].%s", i, key)]
		if (isGiven || r.allKeys || r.key == key) && place.File != assignmentSource {
			return key, true
		}
	}
	return "", false
}

// reset says which values of a group or rule go back to their defaults in a step, unless the step gives them.
type reset struct {
	allKeys bool
	key     string // one key that is reset, or ""
}

// resets returns the [reset] of each step. There are three cases:
//
//   - A group or rule that is created again after its deletion keeps no value.
//   - "node_limit: none" also removes the shared_limit.
//   - A group without limits has no "by", so the step that gives it a limit decides that anew.
func (f *File) resets() []reset {
	isDeleted, isUnlimited := map[string]bool{}, map[string]bool{} // by [Step.writtenPath]
	for _, g := range f.Groups {
		isUnlimited["groups."+g.Name] = g.NodeLimit <= 0 && g.SharedLimit <= 0
	}

	all := make([]reset, len(f.Steps))
	for _, i := range f.Order() {
		s := &f.Steps[i]
		path := s.writtenPath()
		all[i].allKeys = isDeleted[path]
		isDeleted[path] = s.DeleteGroup != nil || s.DeleteRule != nil

		switch put := s.PutGroup; {
		case put == nil:
		case put.NodeLimit == NoLimit && put.SharedLimit <= 0:
			all[i].key = "shared_limit"
			isUnlimited[path] = true
		case isUnlimited[path] && (put.NodeLimit > 0 || put.SharedLimit > 0):
			all[i].key = "by"
			isUnlimited[path] = false
		}
	}
	return all
}

// writtenPath returns the path of the group or rule that a step creates, updates or deletes, or "".
func (s *Step) writtenPath() string {
	switch {
	case s.PutGroup != nil:
		return "groups." + s.PutGroup.Name
	case s.DeleteGroup != nil:
		return "groups." + s.DeleteGroup.Name
	case s.PutRule != nil:
		return "rules." + s.PutRule.Name
	case s.DeleteRule != nil:
		return "rules." + s.DeleteRule.Name
	}
	return ""
}
