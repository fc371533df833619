package replica

import (
	"github.com/hashicorp/raft"
)

// CommitIndex returns the last log entry that this replica knows to be committed. No state that
// [Replica.State] has returned so far depends on a later one, except on a follower that is
// installing a snapshot.
func (r *Replica) CommitIndex() uint64 { return max(r.raft.CommitIndex(), r.raft.AppliedIndex()) }

// HasApplied reports whether [Replica.State] has the effect of all log entries up to an index.
func (r *Replica) HasApplied(index uint64) bool {
	// Raft counts an entry as applied once it is queued for the state machine. A snapshot that is
	// being installed replaces entries before the state has it, so that is checked last.
	return r.raft.AppliedIndex() >= index && !r.hasQueuedCommand(index) && !r.installing.Load()
}

// hasQueuedCommand reports whether the log may have a command up to an index that is neither in
// the snapshot nor applied by the state machine.
func (r *Replica) hasQueuedCommand(through uint64) bool {
	done := max(r.machine.lastCommand.Load(), r.disk.snapshotPosition().index)
	for index := through; index > done; index-- {
		var entry raft.Log
		if r.disk.backend.GetLog(index, &entry) != nil || entry.Type == raft.LogCommand {
			return true
		}
	}
	return false
}
