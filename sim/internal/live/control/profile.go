package control

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/wlm"
)

// ShowProfile adds the profile of the nodes to the status and the log. It must be called before
// the controller is used.
func (c *Controller) ShowProfile(p wlm.Profile) {
	c.nodeSwitches = p.Switches
	c.profile, c.switches = p.Name, changedSwitches(p)
}

// ProfileName returns the name of a profile. If some of its switches have been changed, a checksum of the changes
// follows. A list of them might not fit into gossip's metadata.
func ProfileName(p wlm.Profile) string {
	changed := changedSwitches(p)
	if len(changed) == 0 {
		return p.Name
	}
	checksum := crc32.ChecksumIEEE(fmt.Append(nil, changed)) // Package fmt sorts the keys of a map.
	return fmt.Sprintf("%s with changed switches (%08x)", p.Name, checksum)
}

// changedSwitches returns the values of the switches that differ from the usual ones of the profile.
func changedSwitches(p wlm.Profile) map[string]string {
	usual, _ := wlm.SwitchesOf(p.Name) // Only the zero profile is unknown, and its switches are zero too.
	changed := map[string]string{}
	for _, name := range p.Switches.Names() {
		if value := p.Switches.Get(name); value != usual.Get(name) {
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
