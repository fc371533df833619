package world

import (
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// crash performs a scenario's "crash" step. It kills the nodes, and restarts them when the step
// ends. It skips nodes that are already down.
func (w *world) crash(c *scenario.Crash, effect *observer.Effect) error {
	members, err := w.resolve(c.Node)
	if err != nil {
		return err
	}

	var down []string
	for _, m := range members {
		state := m.stateForNotes()
		closed := m.crash()
		if closed == nil {
			down = append(down, m.name)
			continue
		}

		effect.Hit()
		if c.NewAddress {
			m.wantsNewAddress.Store(true)
		}
		text := "crash of " + m.name
		if c.Disk == "lost" {
			m.wantsNewDisk.Store(true)
			m.recordErasedShards(state)
			text += ", disk lost"
		}
		w.player.StartFault(&player.Fault{Text: text, Type: history.NodeDown.On(m.name), Crashed: m.name, End: func() {
			<-closed
			w.restart(m)
		}}, &c.Lasting)
	}

	why := "already down: " + strings.Join(down, ", ")
	if len(down) == len(members) {
		effect.Miss("%s", why)
	} else if len(down) > 0 && (c.Disk == "lost" || c.NewAddress) {
		effect.Partly("%s", why)
	}
	return nil
}

// restart starts a node that is down. If the start fails, it adds an inconclusive check to the run's result.
//
// The node's previous instance must have shut down, and only one step may be in charge of the restart; the caller
// must ensure both. Faults end on separate goroutines, so two of them could both find the node down.
func (w *world) restart(m *member) {
	// Nothing is restarted if the run is over, or if another node has joined under this name
	// meanwhile.
	if w.player.Context().Err() != nil || w.member(m.name).current.Load() != nil {
		m.restartSkipped.Store(true)
		return
	}
	// Expect the node in the cluster again. It is marked as absent if it crashed during a "leave" step that has no
	// end.
	m.standing.Store(expectedInCluster)
	if m.wantsNewAddress.Swap(false) {
		m.addressChanges.Add(1)
	}
	var err error
	if m.wantsNewDisk.Swap(false) {
		err = m.replaceDisk()
	}
	if err == nil {
		err = m.start()
	}
	if err != nil {
		w.observer.AddCheck(check.Result{
			Name:    "restart",
			Verdict: check.Inconclusive,
			Message: fmt.Sprintf("node %s did not restart: %v", m.name, err),
		})
		return
	}
	w.observer.NoteNodeIsBack(m.name)
}
