package replica

import (
	"bytes"
	"fmt"

	"github.com/hashicorp/raft"
)

// This file detects divergence: a leader's log that contradicts this replica's. The Raft protocol never
// causes that, so the library does not check for it. A restore from a backup can: the restored nodes
// have forgotten their latest entries, and write different ones at the same indexes, perhaps even with
// the same terms.

// position identifies a log entry.
type position struct{ index, term uint64 }

// rulesOut reports whether the two entries cannot be in the same log, given that a log's terms never decrease.
func (p position) rulesOut(other position) bool {
	return other.index <= p.index && other.term > p.term || other.index >= p.index && other.term < p.term
}

// checkHistory returns an error that wraps [ErrDiverged] if a request contradicts this replica's log,
// unless the request is from an outdated term.
func (r *Replica) checkHistory(request *raft.AppendEntriesRequest) error {
	err := r.disk.compareRequest(request, r.raft.AppliedIndex(), r.raft.LastIndex())
	// A contradiction from an outdated term is no divergence: a deposed leader may lack committed
	// entries, and raft rejects its request anyway. The current term is read after the comparison,
	// because raft may have committed entries of a later leader meanwhile.
	if err == nil || request.Term < r.raft.CurrentTerm() {
		return nil
	}
	leader, _ := splitID(string(request.ID))
	return fmt.Errorf("leader %s of term %d contradicts this node: %w: %w", leader, request.Term, err, ErrDiverged)
}

// compareRequest returns an error for the first entry in a leader's request that contradicts this replica's
// log or snapshot. applied and lastIndex are this replica's last applied and last stored index.
func (d *disk) compareRequest(request *raft.AppendEntriesRequest, applied, lastIndex uint64) error {
	committed := max(applied, d.lastAcknowledged.Load())
	if err := d.compareTerm(position{request.PrevLogEntry, request.PrevLogTerm}, committed); err != nil {
		return err
	}
	for _, entry := range request.Entries {
		if entry.Index > lastIndex {
			break
		}
		if err := d.compareTerm(position{entry.Index, entry.Term}, committed); err != nil {
			return err
		}
		if err := d.compareContent(entry); err != nil {
			return err
		}
	}
	return nil
}

// compareTerm returns an error if the term of a leader's entry contradicts this replica's committed
// entries. It compares with the local entry at the same index, or with the last committed entry if that
// comes earlier. If the local entry was compacted, it compares with the snapshot's last entry instead.
func (d *disk) compareTerm(leaderEntry position, committed uint64) error {
	index := min(leaderEntry.index, committed)
	if index == 0 {
		return nil
	}
	term, found := d.termAt(index)
	own := position{index, term}
	if !found {
		own = d.snapshotPosition()
	}
	if own.rulesOut(leaderEntry) {
		return fmt.Errorf("its log entry %d has term %d, but this node's committed entry %d has term %d",
			leaderEntry.index, leaderEntry.term, own.index, own.term)
	}
	return nil
}

// snapshotPosition returns the index and term of the last log entry that the snapshot covers. If there is no
// readable snapshot, it returns the zero position, which precedes every entry and so conflicts with none.
func (d *disk) snapshotPosition() position {
	snapshots, err := d.List()
	if err != nil || len(snapshots) == 0 {
		return position{}
	}
	return position{snapshots[0].Index, snapshots[0].Term}
}

// compareContent returns an error if a leader's entry differs from the stored entry with the same index
// and term, which raft would assume to be identical. AppendedAt distinguishes even entries without data,
// such as barriers. Data is compared only for commands: configuration entries may differ harmlessly,
// because each node rewrites its own when it migrates its store (see migrate.go).
func (d *disk) compareContent(leaderEntry *raft.Log) error {
	var own raft.Log
	if d.backend.GetLog(leaderEntry.Index, &own) != nil || own.Term != leaderEntry.Term {
		return nil
	}
	otherCommand := own.Type == raft.LogCommand && !bytes.Equal(own.Data, leaderEntry.Data)
	if own.Type != leaderEntry.Type || !own.AppendedAt.Equal(leaderEntry.AppendedAt) || otherCommand {
		return fmt.Errorf("its log entry %d has the same term as this node's, but another content", own.Index)
	}
	return nil
}

// withPreviousEntry returns an equivalent request that also carries the entry at PrevLogEntry, so that
// the follower can compare that entry's content. Raft sends only its index and term, which can match
// even if the logs have diverged. The request is returned unchanged if the entry is from this leader's
// own term, or cannot be read.
func (d *disk) withPreviousEntry(request *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	if request.PrevLogEntry == 0 || request.PrevLogTerm == request.Term {
		return request
	}
	var previous raft.Log
	if err := d.backend.GetLog(request.PrevLogEntry, &previous); err != nil {
		return request // The entry was compacted.
	}
	termBefore, found := d.termAt(request.PrevLogEntry - 1)
	if !found {
		return request
	}
	// If the term has changed, a newer leader may have overwritten the two entries that were just read,
	// and they must not be sent under the old term. The request is then left unchanged.
	if r := d.raft.Load(); r == nil || r.CurrentTerm() != request.Term {
		return request
	}
	earlier := *request
	earlier.PrevLogEntry, earlier.PrevLogTerm = previous.Index-1, termBefore
	earlier.Entries = append([]*raft.Log{&previous}, request.Entries...)
	return &earlier
}

// keyAcknowledged is the key, in raft's stable store, for the index and term of the last entry that this
// replica has acknowledged to a client as the leader.
var keyAcknowledged = []byte("Acknowledged")

// storeAcknowledged durably records that the entry at index is committed, before the client is told so.
// Raft forgets its commit index at a restart. Without the record, it would then let a leader with a
// conflicting log, such as one restored from a backup, overwrite the entry.
func (d *disk) storeAcknowledged(index uint64) error {
	return d.unlessFrozen(func() error {
		term, found := d.termAt(index)
		if !found || index <= d.lastAcknowledged.Load() {
			// No record is needed if the entry is in a snapshot by now, or a later entry is recorded already.
			return nil
		}
		d.lastAcknowledged.Store(index)
		return d.backend.Set(keyAcknowledged, fmt.Appendf(nil, "%d %d", index, term))
	})
}

// loadAcknowledged reads the index and term that storeAcknowledged has recorded. It ignores them unless
// the log has a matching entry: the record has no checksum, and a damaged index could make a healthy
// replica stop as diverged.
func (d *disk) loadAcknowledged() error {
	record, err := d.getOptional(keyAcknowledged)
	if err != nil {
		return err
	}
	var acknowledged position
	if _, err := fmt.Sscan(string(record), &acknowledged.index, &acknowledged.term); err != nil {
		return nil // This replica has acknowledged nothing, or the record is damaged.
	}
	if term, found := d.termAt(acknowledged.index); found && term == acknowledged.term {
		d.lastAcknowledged.Store(acknowledged.index)
	}
	return nil
}

// endsWithAcknowledged reports whether the log's last entry is from a term in which this replica, as the
// leader, acknowledged writes. If so, no later leader has appended to this log, so nothing has confirmed
// that the current leader has those writes.
func (d *disk) endsWithAcknowledged() bool {
	term, found := d.termAt(d.lastAcknowledged.Load())
	lastTerm, _ := d.termAt(d.raft.Load().LastIndex())
	return found && term == lastTerm
}
