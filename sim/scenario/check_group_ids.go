package scenario

import (
	"maps"
	"regexp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/groupkey"
)

var groupIDForm = regexp.MustCompile(`^[\w-]{22}$`)

// groupIDs validates the key "group_ids".
func (c *checker) groupIDs() {
	keyByID := map[string]string{cluster.DefaultGroupID: cluster.DefaultGroupID}
	for _, key := range slices.Sorted(maps.Keys(c.file.GroupIDs)) {
		path, id := "group_ids."+key, c.file.GroupIDs[key]
		name, nth := groupkey.Parse(key)
		if slices.Contains(c.groups, key) && !slices.Contains(c.groups, name) {
			name, nth = key, 1 // The end of this group's name looks like a number.
		}
		c.requireKnown(path, "group", name, c.groups)

		other, isTaken := keyByID[id]
		switch want := groupkey.Of(name, nth); {
		case key != want:
			c.errorAt(path, "write this key as %q", want)
		case !groupIDForm.MatchString(id):
			c.errorAt(path, "%.40q is not a group's ID: want 22 letters, digits, hyphens or underscores", id)
		case isTaken:
			c.errorAt(path, "group %q has the same ID: give each group its own, or remove this entry", other)
		}
		keyByID[id] = key
	}
}
