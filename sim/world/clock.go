package world

import (
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// wallClock is the source of a node's timestamps. The zero value has no skew.
type wallClock struct{ skew atomic.Pointer[clockSkew] }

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

// setClock plays the step clock.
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
	case 0: // like the end of any fault, it needs no reader
		effect.Hit()
		clock.skew.Store(nil)
	default:
		effect.Miss("the node took no timestamp while it was in force")
		clock.skew.Store(&clockSkew{by, effect})
	}
	return nil
}
