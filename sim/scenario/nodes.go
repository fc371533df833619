package scenario

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/wlm"
)

// NodeNames returns the nodes that a file starts with, managers first. The file's
// defaults must be filled in.
func (f *File) NodeNames() []string {
	var names []string
	for _, role := range []struct {
		letter string
		count  int
	}{{"m", f.Cluster.Managers}, {"d", f.Cluster.Data}} {
		for i := range role.count {
			names = append(names, fmt.Sprintf("%s%d", role.letter, i+1))
		}
	}
	return names
}

// NodeSwitches returns the profile's switches with the changes of the file.
func (f *File) NodeSwitches() (wlm.Switches, error) {
	s, err := wlm.Profile(f.Profile)
	if err != nil {
		return s, err
	}
	for _, name := range slices.Sorted(maps.Keys(f.Switches)) {
		if s, err = s.With(name, f.Switches[name]); err != nil {
			return s, err
		}
	}
	return s, nil
}
