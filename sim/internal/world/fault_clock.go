package world

import (
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// wallClock is the clock from which a node takes the timestamps of groups, rules and indices. A
// scenario's "clock" step can shift it by an offset; timers are not affected. The zero value has no
// offset.
type wallClock struct{ skew atomic.Pointer[clockSkew] }

// clockSkew is the offset that a scenario's "clock" step gave a node's clock. effect records
// whether the node has read the shifted clock.
type clockSkew struct {
	by     time.Duration
	effect *observer.Effect
}

func (c *wallClock) now() time.Time {
	skew := c.skew.Load()
	if skew == nil {
		return time.Now()
	}
	skew.effect.Hit()
	return time.Now().Add(skew.by)
}

// setClock performs a scenario's "clock" step, which shifts a node's timestamps by an offset. It
// records in effect whether the step did anything, so that the run can warn if not. A new offset
// other than 0 only counts once the node reads its clock.
func (w *world) setClock(c *scenario.Clock, effect *observer.Effect) error {
	members, err := w.resolve(c.Node)
	if err != nil {
		return err
	}
	clock := &members[0].clock
	before := time.Duration(0)
	if skew := clock.skew.Load(); skew != nil {
		before = skew.by
	}
	switch by := time.Duration(c.By); by {
	case before:
		effect.Miss("the clock already had that offset")
	case 0: // An offset of 0 resets the clock. That counts as an effect even if the node never reads it again.
		effect.Hit()
		clock.skew.Store(nil)
	default:
		effect.Miss("the node took no timestamp while it was in force")
		clock.skew.Store(&clockSkew{by, effect})
	}
	return nil
}
