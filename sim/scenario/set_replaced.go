package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// replacedAssignmentNotes returns a note for each initial value of a group, rule or setting that --set has changed,
// but that a step replaces. Without the note, the run would seem to show the effect of the assigned value.
func (f *File) replacedAssignmentNotes() (notes []Warning) {
	afterDeletion := f.stepsAfterDeletion()
	for _, path := range f.assignedPaths() {
		var steps []int
		var advised []string
		for i := range f.Steps {
			if key, replaces := f.replacingKey(i, path, afterDeletion[i]); replaces {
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
func (f *File) replacingKey(i int, path string, afterDeletion bool) (key string, replaces bool) {
	var keys []string // the keys under which the step can give the value
	resets := false   // whether the step changes the value even without such a key
	switch s := &f.Steps[i]; {
	case s.PutGroup != nil || s.PutRule != nil:
		if key, ok := strings.CutPrefix(path, s.writtenPath()+"."); ok {
			removesSharedLimit := key == "shared_limit" && s.PutGroup != nil && s.PutGroup.NodeLimit == NoLimit
			keys, resets = []string{key}, removesSharedLimit || afterDeletion
		}
	case s.PutSettings != nil:
		if setting, ok := strings.CutPrefix(path, "cluster.settings."); ok {
			keys = []string{"put_settings." + setting, "persistent." + setting}
		}
	}

	for _, key := range keys {
		place, isGiven := f.parsedFrom().places[fmt.Sprintf("steps[%d].%s", i, key)]
		if (isGiven || resets) && place.File != assignmentSource {
			return key, true
		}
	}
	return "", false
}

// stepsAfterDeletion returns the indexes of the steps that are the first to write a group or rule after its deletion.
// If such a step creates the group or rule again, none of the initial values remain.
func (f *File) stepsAfterDeletion() map[int]bool {
	byTime := make([]int, len(f.Steps))
	for i := range byTime {
		byTime[i] = i
	}
	slices.SortStableFunc(byTime, func(a, b int) int { return cmp.Compare(f.Steps[a].At, f.Steps[b].At) })

	afterDeletion, isDeleted := map[int]bool{}, map[string]bool{}
	for _, i := range byTime {
		s := &f.Steps[i]
		afterDeletion[i] = isDeleted[s.writtenPath()]
		isDeleted[s.writtenPath()] = s.DeleteGroup != nil || s.DeleteRule != nil
	}
	return afterDeletion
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
