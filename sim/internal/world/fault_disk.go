package world

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// errNoSpace is the error of writes to a full disk.
var errNoSpace = errors.New("no space left on device")

// diskFault holds the faults of one node's disk, which delay writes or make them fail.
type diskFault struct {
	seed   splitmix.Stream
	full   player.InForce[observer.Effect]
	slow   player.InForce[slowDisk] // If several of these faults are in force, the newest one applies.
	writes atomic.Uint64            // writes counts the delayed writes. The count seeds each write's random delay.

	freedAt atomic.Pointer[time.Time] // freedAt is when a fault that made the disk full last ended, or nil.
}

// free ends one of the faults that make the disk full.
func (d *diskFault) free(fault *observer.Effect) {
	d.freedAt.Store(new(time.Now()))
	d.full.Remove(fault)
}

// wasFullSince reports whether the disk was full at any time from t until now.
func (d *diskFault) wasFullSince(t time.Time) bool {
	if len(d.full.List()) > 0 {
		return true
	}
	freedAt := d.freedAt.Load()
	return freedAt != nil && !freedAt.Before(t)
}

// slowDisk is a fault that delays each disk write by a random duration in the range by. effect
// records whether any write was delayed.
type slowDisk struct {
	by     scenario.Range
	effect *observer.Effect
}

// noWrite is the reason that the user is given when a disk fault had no effect.
const noWrite = "nothing was written to the disk while it was in force"

// write applies the faults to one write: it sleeps if the disk is slow, and fails if the disk is
// full. The node's Raft store calls it before each write.
func (d *diskFault) write(sleep func(time.Duration)) error {
	full := d.full.List()
	for _, effect := range full {
		effect.Hit()
	}
	if slow := d.slow.List(); len(slow) > 0 {
		random := d.seed.At(d.writes.Add(1)).Source()
		newest := slow[len(slow)-1]
		newest.effect.Hit()
		sleep(load.Between(random, newest.by))
	}
	if len(full) > 0 {
		return errNoSpace
	}
	return nil
}
