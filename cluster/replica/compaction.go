package replica

import (
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/wlmsim/wlmsim/internal/rarepath"
)

// segmentBytes bounds the log in bytes, which raft bounds only in entries. Each time commands of
// this size have been applied, the replica takes a snapshot and deletes the entries before them.
// The log thus has at most two segments, and the entries that are not applied yet.
const segmentBytes = 8 << 20

// compaction decides when the log is compacted.
type compaction struct {
	limit    int           // A segment is complete when its commands have this many bytes.
	due      chan struct{} // This holds one token while a compaction is pending.
	keepFrom atomic.Uint64 // This is the first index of the last complete segment.

	// These are the first index and the size of the current segment. Only the state machine uses them.
	first uint64
	bytes int
}

// count adds an applied entry to the current segment.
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

// compact takes a snapshot, and keeps the last complete segment for slow followers.
func (r *Replica) compact() error {
	// The index is read before the snapshot is taken, so the snapshot includes that entry.
	keepFrom := r.machine.compaction.keepFrom.Load()
	if err := r.raft.Snapshot().Error(); err != nil {
		return err
	}
	r.cfg.OnEvent(rarepath.Compacted)
	// A request names the entry before those that it carries, so that one stays, too.
	return r.disk.DeleteRange(0, max(keepFrom, 2)-2)
}
