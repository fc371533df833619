package control

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/wlm"
)

// ShowProfile adds the profile of the nodes to the status and the log. It must be called before
// the controller is used.
func (c *Controller) ShowProfile(switches wlm.Switches) {
	c.nodeSwitches = switches
	c.profile, c.switches = nearestProfile(switches)
}

// ProfileName returns the name of the profile that has exactly these switches. If there is none, it returns the name
// of the nearest profile, followed by a checksum of the differences. A list of the differences might not fit into
// gossip's metadata.
func ProfileName(switches wlm.Switches) string {
	profile, changed := nearestProfile(switches)
	if len(changed) == 0 {
		return profile
	}
	checksum := crc32.ChecksumIEEE(fmt.Append(nil, changed)) // Package fmt sorts the keys of a map.
	return fmt.Sprintf("%s with changed switches (%08x)", profile, checksum)
}

// nearestProfile returns the profile that has the fewest differences from the given switches, and those
// differences. The profile has to be inferred, because a node knows only its switches, and not the profile that
// they came from.
func nearestProfile(switches wlm.Switches) (profile string, differences map[string]string) {
	for _, name := range wlm.Profiles() {
		if changed := changedSwitches(name, switches); profile == "" || len(changed) < len(differences) {
			profile, differences = name, changed
		}
	}
	return profile, differences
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

// ProfileText returns a line that ends like "profile reviewed, with acquire=rollback".
func (s *Status) ProfileText() string {
	var changed []string
	for _, name := range slices.Sorted(maps.Keys(s.Switches)) {
		changed = append(changed, name+"="+s.Switches[name])
	}
	text := "the nodes imitate OpenSearch's throttling as in profile " + s.Profile
	if changed == nil {
		return text
	}
	return text + ", with " + strings.Join(changed, ", ")
}
