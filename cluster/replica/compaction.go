package replica

import (
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/wlmsim/wlmsim/internal/rarepath"
)

// segmentBytes bounds the size of the log in bytes; raft only bounds its number of entries. A segment is
// a run of applied entries whose commands add up to this size. Whenever a segment is complete, the
// replica takes a snapshot and deletes the entries before that segment. The log thus holds at most two
// segments, plus the entries that are not applied yet.
const segmentBytes = 8 << 20

// compaction counts the bytes of applied Raft log entries, and signals when the log should be compacted.
type compaction struct {
	limit    int           // limit is the size in bytes at which a segment is complete; see segmentBytes.
	due      chan struct{} // due signals compactWhenDue that a segment is complete. Its capacity is 1.
	keepFrom atomic.Uint64 // keepFrom is the first log index of the last complete segment.

	// first and bytes are the first log index and the size so far of the incomplete segment. Only the
	// state machine's goroutine uses them.
	first uint64
	bytes int
}

// count adds the size of an applied entry to the running total. When the total reaches c.limit, the
// entries counted form a complete segment: count requests a compaction and starts over.
func (c *compaction) count(entry *raft.Log) {
	if c.bytes == 0 {
		c.first = entry.Index
	}
	c.bytes += len(entry.Data)
	if c.bytes >= c.limit {
		c.bytes = 0
		c.keepFrom.Store(c.first)
		select {
		case c.due <- struct{}{}:
		default: // A compaction is pending already.
		}
	}
}

func (r *Replica) compactWhenDue() {
	for {
		select {
		case <-r.machine.compaction.due:
			if err := r.compact(); err != nil {
				r.cfg.Log.Debug("the log will be compacted after its next segment", "error", err)
			}
		case <-r.done:
			return
		}
	}
}

// compact takes a snapshot and deletes old log entries. It keeps the last complete segment (by default
// about 8 MiB of commands; see segmentBytes), so that a slow follower can catch up without a snapshot.
func (r *Replica) compact() error {
	// keepFrom is read before the snapshot is taken, so that the snapshot covers every entry deleted below.
	keepFrom := r.machine.compaction.keepFrom.Load()
	if err := r.raft.Snapshot().Error(); err != nil {
		return err
	}
	r.cfg.OnEvent(rarepath.Compacted)
	// Entry keepFrom-1 stays too: to send entry keepFrom, raft needs the term of the entry before it.
	return r.disk.DeleteRange(0, max(keepFrom, 2)-2)
}
