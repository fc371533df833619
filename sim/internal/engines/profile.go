package engines

import (
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// CheckProfile returns [scenario.ValidationErrors] with an error for each initial group that the file's profile and
// switches reject, so that no engine could set up its cluster. The parser cannot check this, because a flag may
// choose another profile; see [scenario.File.For]. The groups of steps are checked only for a request queue, since a
// step may expect its 400.
func CheckProfile(f *scenario.File) error {
	switches, err := f.NodeSwitches()
	if err != nil {
		return err
	}
	return CheckGroups(f.Filled(), switches)
}

// CheckGroups is [CheckProfile] for nodes with the given switches. f must have its defaults filled in.
func CheckGroups(f *scenario.File, switches wlm.Switches) error {
	if err := f.RefuseQueues(switches.CheckQueue()); err != nil {
		return err
	}
	var rejected scenario.ValidationErrors
	check := func(path string, groups []scenario.Group) {
		for _, g := range groups {
			made := g.Create()
			made.ID = g.Name
			if err := switches.DimensionKey.Create(made).Validate(); err != nil {
				rejected = append(rejected, f.ErrorAt(path+g.Name,
					"group %q is invalid under profile %s (%v): change the group, or use another profile",
					g.Name, f.Profile, err))
			}
		}
	}
	check("groups.", f.Groups)
	for _, r := range f.Remotes {
		check("remotes."+r.Alias+".groups.", r.Groups)
	}
	if rejected != nil {
		return rejected
	}
	return nil
}
