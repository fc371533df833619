package world

import (
	"errors"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// countFault is a fault that makes a node get an error when it updates its count of throttled
// searches.
type countFault struct {
	node   string
	group  string // group is the ID of the affected group, or "" for all groups.
	effect *observer.Effect
}

// fail performs a scenario's "fail" step. Depending on the step, either the nodes' disks become
// full, or the nodes get an error whenever they count a throttled search.
func (w *world) fail(f *scenario.Fail, effect *observer.Effect) error {
	members, err := w.resolve(f.Node)
	if err != nil {
		return err
	}
	for _, m := range members {
		if f.What == scenario.DiskFull {
			effect.Miss(noWrite)
			m.disk.full.Add(effect)
			w.player.StartFault(&player.Fault{Text: "disk of " + m.name + " full", Type: history.DiskFault.On(m.name), End: func() {
				m.disk.free(effect)
				m.restartIfStalled()
			}}, &f.Lasting)
			continue
		}
		m.cluster.failCounts(m.name, f, effect)
	}
	return nil
}

// failCounts makes a node get an error whenever it counts a throttled search, until the scenario
// step f ends. If f names a group, only that group's searches are affected.
func (sc *scenarioCluster) failCounts(node string, f *scenario.Fail, effect *observer.Effect) {
	effect.Miss("no throttled search was to be counted there while it was in force")
	injected := &countFault{node: node, effect: effect}
	if f.Group != "" {
		injected.group = sc.w.player.IDs.Group(f.Group)
	}
	sc.countFaults.Add(injected)
	sc.w.player.StartFault(&player.Fault{Text: history.CountsFailOn + node, Type: history.CountsFault.On(node), End: func() { sc.countFaults.Remove(injected) }}, &f.Lasting)
}

var errCountFails = errors.New("injected failure of this node's throttle counters")

// countFault returns the function that a node's throttle calls before it counts a throttled search.
// That function returns an error while the scenario makes such counting fail. countFault returns
// nil if this run can never inject that fault.
func (sc *scenarioCluster) countFault(node string) func(group string) error {
	if !sc.w.mayFailCounts {
		return nil
	}
	return func(group string) error {
		for _, c := range sc.countFaults.List() {
			if c.node == node && (c.group == "" || c.group == group) {
				c.effect.Hit()
				return errCountFails
			}
		}
		return nil
	}
}
