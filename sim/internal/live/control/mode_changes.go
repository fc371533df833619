package control

import (
	"fmt"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// ModeChange is a change that can turn limits off or on. Either the setting wlm.workload_group.mode has changed, or
// a group's resiliency_mode has changed to or from monitor.
type ModeChange struct {
	Version uint64 `json:"version"`        // the version of the first state with the new mode
	Group   string `json:"group,omitzero"` // the group's name, or "" for the cluster's setting
	Mode    string `json:"mode"`
}

// maxModeChanges keeps a report small. If clients make more mode changes than this between two polls, the log misses
// the oldest ones.
const maxModeChanges = 64

// ModeChanges keeps the latest mode changes that a node has committed. Without this list, the controller could only
// compare two successive reports, and would miss a change that a script undoes in between. The zero value is ready
// to use, and it is safe for concurrent use.
type ModeChanges struct {
	mu     sync.Mutex
	state  *cluster.State // the newest so far
	latest []ModeChange   // oldest first
}

// Add records the mode changes in a committed state. It is meant to be the node's node.Config.OnCommit.
func (m *ModeChanges) Add(next *cluster.State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	previous := m.state
	if previous != nil && next.Version() <= previous.Version() {
		return
	}
	m.state = next
	if previous == nil {
		return
	}

	if next.Mode() != previous.Mode() {
		m.latest = append(m.latest, ModeChange{next.Version(), "", string(next.Mode())})
	}
	for _, g := range next.Groups() {
		old := previous.Group(g.ID)
		if old != nil && (old.ResiliencyMode == cluster.Monitor) != (g.ResiliencyMode == cluster.Monitor) {
			m.latest = append(m.latest, ModeChange{next.Version(), g.Name, string(g.ResiliencyMode)})
		}
	}
	m.latest = m.latest[max(0, len(m.latest)-maxModeChanges):]
}

// upTo returns the changes that a state version includes.
func (m *ModeChanges) upTo(version uint64) []ModeChange {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.latest), func(c ModeChange) bool { return c.Version > version })
}

// describe returns the change as a line of the log, for nodes with the given switches.
func (c ModeChange) describe(switches wlm.Switches) string {
	if c.Group == "" {
		text := fmt.Sprintf("the setting %s is now %s", cluster.SettingMode, c.Mode)
		if c.Mode != string(cluster.Enabled) {
			text += ", so no limit is enforced"
		}
		return text
	}

	text := fmt.Sprintf("group %q: resiliency_mode is now %s", c.Group, c.Mode)
	switch {
	case c.Mode != string(cluster.Monitor):
		text += " instead of monitor"
	case switches.Monitor == wlm.MonitorObserves:
		text += ", in which a limit is not enforced"
	}
	return text
}

// logModes logs the report's new mode changes, and marks them in the history. after is the last state version whose
// changes were already logged.
func (n *narrator) logModes(newest *Report, after uint64) {
	for _, change := range newest.ModeChanges {
		if change.Version <= after {
			continue
		}
		n.logAndMark(change.describe(n.nodeSwitches))
		// Mark the note that limits are not enforced as logged, because it would only repeat the line about the
		// change.
		for _, note := range NotEnforced(newest) {
			n.loggedNotes[note] = true
		}
	}
}
