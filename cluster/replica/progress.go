package replica

import (
	"github.com/hashicorp/raft"
)

// CommitIndex returns the index of the last log entry that this replica knows to be committed. Every
// state that [Replica.State] has returned so far results from entries up to this index, except on a
// follower that is installing a snapshot.
func (r *Replica) CommitIndex() uint64 { return max(r.raft.CommitIndex(), r.raft.AppliedIndex()) }

// HasApplied reports whether [Replica.State] has the effect of all log entries up to an index.
func (r *Replica) HasApplied(index uint64) bool {
	// Raft's AppliedIndex is not enough, since it includes entries that are only queued for the state
	// machine. hasQueuedCommand finds those, but assumes that the state machine has loaded the stored
	// snapshot. That may not be true while a leader's snapshot is being installed, so r.installing is
	// checked last.
	return r.raft.AppliedIndex() >= index && !r.hasQueuedCommand(index) && !r.installing.Load()
}

// hasQueuedCommand reports whether the log may have a command with an index <= through that the state
// machine has not applied yet. An entry that cannot be read counts as such a command.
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
