package world

import (
	"context"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// pausedBacklog is the listen backlog in a run with "pause" steps. Each message that waits for a
// paused node can have its own connection. A full backlog would refuse that connection, and the node
// would look dead instead of paused.
const pausedBacklog = 1 << 20

// pause performs a scenario's "pause" step. It skips nodes that are down.
func (w *world) pause(p *scenario.Pause, effect *observer.Effect) error {
	members, err := w.resolve(p.Node)
	if err != nil {
		return err
	}
	var down []string
	for _, m := range members {
		inc := m.current.Load()
		if inc == nil {
			down = append(down, m.name)
			continue
		}
		effect.Hit()
		fault := &player.Fault{Text: m.name + " paused", Type: history.NodePaused.On(m.name), End: inc.pause()}
		fault.InProcess = true
		w.player.StartFault(fault, &p.Lasting)
		inc.pauses.Add(fault)
	}
	if len(down) == len(members) {
		effect.Miss("already down: %s", strings.Join(down, ", "))
	}
	return nil
}

// pause simulates a stopped process, until resume is called. It holds back the node's network
// traffic, makes its clients wait, and blocks each of its goroutines at the next named point in the
// node's code. The node's failure detection also waits, through [node.Config.AwaitResumed].
// Goroutines cannot be stopped anywhere else. The node's timers keep running, because all nodes
// share the clock.
func (inc *incarnation) pause() (resume func()) {
	inc.paused.Close()
	releaseTraffic := inc.m.w.mode.network.pause(inc.m)
	since := time.Now()
	return func() {
		inc.m.w.holders.Resuming(pausedOn(inc.m.name), since)
		releaseTraffic()
		inc.paused.Reopen()
	}
}

// endPauses ends the "pause" faults of a node that has crashed or stopped. A pause holds back all
// traffic, so the other nodes would otherwise not see the node's connections close.
func (inc *incarnation) endPauses() {
	inc.m.w.player.EndFaults(inc.pauses.List())
}

// clientGetsThrough makes a client wait while the node is paused. If the node is not paused, it returns true at once.
// After a wait, it returns false if the client has given up, or if the node has ended or begun to leave.
func (inc *incarnation) clientGetsThrough(ctx context.Context) bool {
	if !inc.m.w.mayPause || !inc.paused.IsClosed() {
		return true
	}
	position := inc.heldClients.Add(1)
	inc.paused.Pass(ctx.Done())
	// The clients resume in the order of their arrival, a nanosecond apart. If they all woke at once,
	// the scheduler would give the permits to the newest searches, and latencies would look too low.
	time.Sleep(time.Duration(position))
	return ctx.Err() == nil && inc.servesClients()
}

// awaitResumed makes a goroutine of the node wait while the node is paused.
func (inc *incarnation) awaitResumed() { inc.paused.Pass(inc.ended) }
