package control

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/wlm"
)

// ShowProfile adds the profile of the nodes to the status and the log. It must be called before
// the controller is used.
//
// A node knows only its switches. So the profile is the one from which they differ least, and the
// status lists the differences.
func (c *Controller) ShowProfile(switches wlm.Switches) {
	c.nodeSwitches = switches
	for _, name := range wlm.Profiles() {
		if changed := changedSwitches(name, switches); c.profile == "" || len(changed) < len(c.switches) {
			c.profile, c.switches = name, changed
		}
	}
}

// changedSwitches returns the values of the switches that differ from those of a profile.
func changedSwitches(profile string, switches wlm.Switches) map[string]string {
	base, _ := wlm.Profile(profile) // The name is one of wlm.Profiles.
	changed := map[string]string{}
	for _, name := range switches.Names() {
		if value := cmp.Or(switches.Get(name), switches.Values(name)[0]); value != base.Get(name) {
			changed[name] = value
		}
	}
	return changed
}

// ProfileText returns a line such as "profile reviewed, with acquire=rollback", or "" for the status
// of an earlier release. It is no method, because package simtest exports Status.
func ProfileText(s *Status) string {
	if s.Profile == "" {
		return ""
	}
	var changed []string
	for _, name := range slices.Sorted(maps.Keys(s.Switches)) {
		changed = append(changed, name+"="+s.Switches[name])
	}
	if changed == nil {
		return "profile " + s.Profile
	}
	return "profile " + s.Profile + ", with " + strings.Join(changed, ", ")
}
