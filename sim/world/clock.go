package world

import (
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// wallClock is the clock with which a node stamps groups, rules and indices. A clock step can set
// it wrong; timers are not affected. The zero value shows the right time.
type wallClock struct{ skew atomic.Pointer[clockSkew] }

// clockSkew is the offset that a clock step gave a node's clock.
type clockSkew struct {
	by     time.Duration
	effect *player.Effect
}

func (c *wallClock) now() time.Time {
	skew := c.skew.Load()
	if skew == nil {
		return time.Now()
	}
	skew.effect.Hit()
	return time.Now().Add(skew.by)
}

// setClock plays a clock step, which sets the offset of a node's timestamps. A new offset only
// counts as effective once the node reads its clock.
func (w *world) setClock(c *scenario.Clock, effect *player.Effect) error {
	members, err := w.resolve(c.Node)
	if err != nil {
		return err
	}
	clock, before := &members[0].clock, time.Duration(0)
	if skew := clock.skew.Load(); skew != nil {
		before = skew.by
	}
	switch by := time.Duration(c.By); by {
	case before:
		effect.Miss("the clock already had that offset")
	case 0: // This ends the fault, which is effective even if the node never reads its clock again.
		effect.Hit()
		clock.skew.Store(nil)
	default:
		effect.Miss("the node took no timestamp while it was in force")
		clock.skew.Store(&clockSkew{by, effect})
	}
	return nil
}
