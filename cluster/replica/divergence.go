package replica

import (
	"bytes"
	"fmt"

	"github.com/hashicorp/raft"
)

// This file finds contradictions between a leader's log and this replica's. Raft itself never
// causes one, so it does not look for them. A restore from a backup does: the restored nodes
// have forgotten their entries, and use the same indexes and perhaps the same terms again.

// position identifies a log entry.
type position struct{ index, term uint64 }

// rulesOut reports whether the two entries cannot be in the same log, given that a log's terms never decrease.
func (p position) rulesOut(other position) bool {
	return other.index <= p.index && other.term > p.term || other.index >= p.index && other.term < p.term
}

// checkHistory returns an error that wraps [ErrDiverged] if the sender of a request is a current
// leader, and has another history than this replica.
func (r *Replica) checkHistory(request *raft.AppendEntriesRequest) error {
	err := r.disk.compareRequest(request, r.raft.AppliedIndex(), r.raft.LastIndex())
	// A deposed leader may lack committed entries, and raft rejects it. The term is read after the
	// comparison, because raft may have committed entries of a later leader meanwhile.
	if err == nil || request.Term < r.raft.CurrentTerm() {
		return nil
	}
	leader, _ := splitID(string(request.ID))
	return fmt.Errorf("leader %s of term %d contradicts this node: %w: %w", leader, request.Term, err, ErrDiverged)
}

// compareRequest returns the first contradiction between a request and the stored data, whose
// last entry is at lastIndex.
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

// compareTerm compares the term of a leader's entry with the committed entry that is closest to
// it. If the log no longer has that one, the last entry of the snapshot takes its place.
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

// snapshotPosition returns the last entry of the snapshot. Without a snapshot that it can read,
// it returns the zero position, which precedes every entry and so rules out none.
func (d *disk) snapshotPosition() position {
	snapshots, err := d.List()
	if err != nil || len(snapshots) == 0 {
		return position{}
	}
	return position{snapshots[0].Index, snapshots[0].Term}
}

// compareContent compares a leader's entry with the stored one of the same index and term, which
// raft takes for a duplicate. The time at which a leader appended an entry tells even two barriers
// apart. Only commands are compared by their data, since each node has migrated its old
// configurations alone.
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

// withPreviousEntry returns a request with the same meaning that begins one entry earlier, while
// the follower has no entry of this leader's term yet. By its term alone, the previous entry may
// seem to match, and the follower would append one history to another before it could notice.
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
	// A later leader may have replaced both entries, but only after this replica's term has risen.
	if r := d.raft.Load(); r == nil || r.CurrentTerm() != request.Term {
		return request
	}
	earlier := *request
	earlier.PrevLogEntry, earlier.PrevLogTerm = previous.Index-1, termBefore
	earlier.Entries = append([]*raft.Log{&previous}, request.Entries...)
	return &earlier
}

// keyAcknowledged is the key, in raft's stable store, of the last entry that this replica has
// acknowledged to a client as the leader.
var keyAcknowledged = []byte("Acknowledged")

// storeAcknowledged records that an entry is committed. Raft forgets that at a restart, and would
// then let a leader with another history replace the entry.
func (d *disk) storeAcknowledged(index uint64) error {
	return d.unlessFrozen(func() error {
		term, found := d.termAt(index)
		if !found || index <= d.lastAcknowledged.Load() { // A snapshot or a later record covers the entry.
			return nil
		}
		d.lastAcknowledged.Store(index)
		return d.backend.Set(keyAcknowledged, fmt.Appendf(nil, "%d %d", index, term))
	})
}

// loadAcknowledged reads the record of storeAcknowledged. It counts only while the log has that
// entry, because Bolt does not notice damage, and a wrong index would stop a healthy replica.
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

// endsWithAcknowledged reports whether the log ends in a term in which this replica acknowledged
// writes, so that no later leader has been compared with them.
func (d *disk) endsWithAcknowledged() bool {
	term, found := d.termAt(d.lastAcknowledged.Load())
	lastTerm, _ := d.termAt(d.raft.Load().LastIndex())
	return found && term == lastTerm
}
