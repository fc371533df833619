package world

import (
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// delay is a fault that makes a node's goroutines wait when they reach step, a named point in the
// node's code. Either each of them sleeps for a random duration, or all are held (blocked) until
// the fault ends.
type delay struct {
	node   string // node is a node's name, or [scenario.All].
	step   probe.Step
	filter probe.Filter
	by     scenario.Range // If heldOn is nil, each goroutine sleeps for a duration in this range.
	heldOn *incarnation   // heldOn is the node instance whose goroutines are blocked, or nil if they sleep instead.
	// gap has the nodes that the scenario step skipped because they were down. All holds of that step share it. It
	// is nil for other delays.
	gap    *holdGap
	effect *observer.Effect

	// fault is the player's record of a hold that a scenario step has injected. It is nil for other delays.
	fault      *player.Fault
	endWasTold atomic.Bool // See [delay.tellHoldEnds].

	// These two fields are for a hold that starts at the instant when an earlier hold ends at the same point in
	// the node's code; see [delay.endDueHolds].
	//
	// heldEarlier has the events of the goroutines that the earlier hold blocked. They do not count as an effect
	// of this hold.
	heldEarlier map[probe.Event]bool
	// If until is set, this delay is not a fault. It only blocks goroutines from the end of the earlier hold until
	// the channel is closed, by which time the next hold has started.
	until chan struct{}

	// These two fields let [delay.explainFilter] say why a hold blocks no goroutine.
	groupName string // groupName is the filter's group as a Go test has named it.
	// lastUnmatched is the last event at the step that did not match the filter.
	lastUnmatched atomic.Pointer[probe.Event]
}

// delay performs a scenario's "delay" step. Depending on the step, it slows down the nodes' disks or
// shard searches, holds back their incoming gossip, or makes their goroutines wait at a named point in
// their code.
func (w *world) delay(a *scenario.Action, effect *observer.Effect) error {
	d := a.Delay
	members, err := w.resolve(d.Node)
	if err != nil {
		return err
	}
	if player.IsHold(a) {
		return w.hold(a, members, effect)
	}
	if d.By != nil && d.By.Max == 0 {
		effect.Miss("by is 0s")
		effect = &observer.Effect{} // A delay of 0s does nothing. Recording into a throwaway effect keeps the warning that says so.
	}

	for _, m := range members {
		switch {
		case d.Step == scenario.DiskWrites:
			effect.Miss(noWrite)
			slow := &slowDisk{*d.By, effect}
			m.disk.slow.Add(slow)
			w.player.StartFault(&player.Fault{Text: "disk of " + m.name + " slow", Type: history.DiskFault.On(m.name), End: func() { m.disk.slow.Remove(slow) }}, &d.Lasting)
		case d.Step == scenario.ShardSearches:
			m.slowShards(d, effect)
		case d.Step == scenario.GossipReceived:
			effect.Miss("no gossip arrived while it was in force")
			m.gate.Close()
			w.player.StartFault(&player.Fault{Text: "gossip to " + m.name + " delayed", Type: history.GossipFault.On(m.name), End: func() {
				if m.gate.Reopen() {
					effect.Hit()
				}
			}}, &d.Lasting)
		default:
			m.slowStep(d, effect)
		}
	}
	return nil
}

// slowShards makes the node's shard searches occupy their threads for longer. The fault stays in force if the node
// restarts.
func (m *member) slowShards(d *scenario.Delay, effect *observer.Effect) {
	effect.Miss("no shard was searched on %s while it was in force", d.Node)
	end := m.slowdown.Add(time.Duration(d.By.Min), time.Duration(d.By.Max))
	fault := &player.Fault{Text: "shards of " + m.name + " slow", Type: history.ShardsFault.On(m.name)}
	fault.MaxDelay = time.Duration(d.By.Max)
	fault.End = func() {
		if end() {
			effect.Hit()
		}
	}
	m.w.player.StartFault(fault, &d.Lasting)
}

// slowStep makes each of the node's goroutines sleep for a random duration when it reaches d.Step. The fault stays
// in force if the node restarts.
func (m *member) slowStep(d *scenario.Delay, effect *observer.Effect) {
	injected := &delay{node: m.name, step: d.Step, filter: m.w.player.FilterOf(d), by: *d.By, effect: effect}
	m.cluster.startDelay(injected, d, func() { m.cluster.delays.Remove(injected) })
}

// startDelay puts a delay or a hold into force on one node, for as long as the scenario step d lasts. The player
// calls end when that step ends.
func (sc *scenarioCluster) startDelay(injected *delay, d *scenario.Delay, end func()) {
	injected.effect.Miss("%s", player.NeverReached(d))
	fault := &player.Fault{
		Node: injected.node, Text: "delay at " + string(d.Step), Type: history.FaultKind(d.Step).On(injected.node), End: end,
		MaxDelay: time.Duration(injected.by.Max), InProcess: injected.heldOn != nil,
	}
	if injected.heldOn != nil {
		fault.Record = sc.w.record.addUnchecked
		injected.fault = fault
		sc.addHold(injected)
	} else {
		sc.delays.Add(injected)
	}
	sc.w.player.StartFault(fault, &d.Lasting)
}

// delayHook implements the faults that make goroutines sleep. A running node calls its Reach method
// at each named point in the node's code.
type delayHook struct {
	seed        splitmix.Stream
	incarnation *incarnation
}

// Reach is called when a goroutine reaches a named point in the node's code. It sleeps for the sum
// of all delays that are in force for that point. It implements [probe.Hook].
//
// The random durations are seeded from the event (its point, search, listener and state version),
// and not drawn from a shared sequence. So adding a search to a scenario does not change the delays
// of the others.
func (h *delayHook) Reach(e probe.Event) {
	var random *splitmix.Source        // All matching delays share this source. It is created on first use.
	var wait, configured time.Duration // configured is the part of wait that "cluster.delays" adds.
	byStep := false
	for _, d := range h.incarnation.m.cluster.delays.List() {
		if d.step != e.Step || d.node != e.Node && d.node != scenario.All {
			continue
		}
		if d.until != nil {
			<-d.until
			continue
		}
		if d.heldEarlier[e] {
			continue
		}
		if !d.filter.Matches(e) {
			if d.heldOn != nil {
				d.lastUnmatched.Store(&probe.Event{Step: e.Step, Search: e.Search, Group: e.Group, Listener: e.Listener})
			}
			continue
		}
		if d.heldOn != nil && d.heldOn != h.incarnation {
			d.effect.Partly("the restart of %s ended it early; set by to delay a node across restarts", e.Node)
			continue
		}

		// Record that the fault had an effect, but do not sleep if it is a hold (heldOn is set). For a hold, the
		// node's [probe.Holds] blocks the goroutine before this hook runs. The goroutine then only gets here
		// during the fault if it was let go early, for example because its node was stopped, or if the hold
		// already blocks as many goroutines as its filter's Count allows.
		d.effect.Hit()
		if d.heldOn != nil {
			continue
		}

		if random == nil {
			random = h.seed.Named(string(e.Step), e.Search, e.Listener).At(e.Version).Source()
		}
		drawn := load.Between(random, d.by)
		wait += drawn
		if d.node == scenario.All {
			configured += drawn
		} else {
			byStep = true
		}
	}
	if wait == 0 {
		return
	}

	h.incarnation.tellDelay(e.Step, configured)
	defer h.incarnation.m.w.searchesAtSteps.add(delayedAt(&e))()
	if byStep {
		h.incarnation.sleeps.sleepAwaited(wait)
	} else {
		h.incarnation.sleeps.sleep(wait)
	}
}
