package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// disk wraps an open store to shield raft from write errors, which raft handles badly. It panics if it
// cannot write the term. And if a follower cannot append entries, the leader backtracks to the first
// entry and then sends snapshots forever.
//
// So on a follower or candidate, disk retries a failed write until it succeeds, which blocks raft until
// then. On a leader the write returns its error: the leader steps down, and the others elect a new one.
type disk struct {
	backend
	fault   func() error
	log     *slog.Logger
	onEvent func(string)
	raft    atomic.Pointer[raft.Raft] // raft is nil until raft.NewRaft has returned.

	frozen context.Context // frozen is done once the disk accepts no more writes; see freeze.
	cancel context.CancelFunc
	mu     sync.Mutex // Each write holds mu.

	failed   failure
	writeErr atomic.Pointer[error] // writeErr is the error of the most recent write, or nil if that has succeeded.
	// discardedThrough is the highest log index that was deleted because a snapshot replaced the log.
	// Raft may still try to read the deleted entries, so GetLog returns placeholder entries up to this
	// index. The next append resets the field to 0.
	discardedThrough atomic.Uint64
	// lastAcknowledged is the index of the last entry that this replica, as the leader, acknowledged to
	// a client; see storeAcknowledged.
	lastAcknowledged atomic.Uint64
	// checked is the command in flight that has a condition, or nil; see commitIf.
	checked atomic.Pointer[checkedCommand]
}

// writeBackoff is the time between two attempts to write.
const writeBackoff = 100 * time.Millisecond

// freeze makes all further writes fail with ErrClosed. It first waits for a write that is in progress.
func (d *disk) freeze() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cancel()
}

// write calls do until it succeeds or the disk is closed. On the leader it returns the first error
// instead, so that raft steps down.
func (d *disk) write(do func() error) error {
	for {
		err := d.writeOnce(do)
		r := d.raft.Load()
		if err == nil || errors.Is(err, ErrClosed) || r != nil && r.State() == raft.Leader {
			return err
		}
		select {
		case <-time.After(writeBackoff):
		case <-d.frozen.Done():
			return ErrClosed
		}
	}
}

// writeOnce makes one attempt to write. Of a series of failed writes, it logs only the first.
func (d *disk) writeOnce(do func() error) error {
	err := d.fault()
	if err != nil {
		err = fmt.Errorf("write to disk: %w", err)
	} else {
		err = d.unlessFrozen(do)
	}
	if err == nil {
		d.writeErr.Store(nil)
		return nil
	}
	wasFailing := d.writeErr.Swap(new(err)) != nil
	if !wasFailing && !errors.Is(err, ErrClosed) {
		d.log.Warn("cannot write to disk: this node cannot lead or replicate changes that do not fit", "error", err)
	}
	return err
}

// WriteError returns why the replica cannot write to its disk, for example because the disk is full. It returns nil
// once a write has succeeded again, and for a replica that is closing.
func (r *Replica) WriteError() error {
	if err := r.disk.writeErr.Load(); err != nil && !errors.Is(*err, ErrClosed) {
		return *err
	}
	return nil
}

// unlessFrozen runs the write do while holding d.mu. After freeze has ended all writing, it returns
// ErrClosed instead.
func (d *disk) unlessFrozen(do func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen.Err() != nil {
		return ErrClosed
	}
	err := do()
	// A write to an open file succeeds even if the file was removed, but a restart would not find the
	// data. So if the store's files are gone, fail the write and stop the replica. The write's outcome
	// is unknown, since the files may only have been moved, and may be put back.
	if gone := d.checkPresent(); gone != nil {
		d.cancel()
		d.failed.report(gone)
		return fmt.Errorf("%w: %w: %w", ErrOutcomeUnknown, ErrClosed, gone)
	}
	return err
}

// StoreLog implements [raft.LogStore].
func (d *disk) StoreLog(entry *raft.Log) error { return d.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements [raft.LogStore].
func (d *disk) StoreLogs(entries []*raft.Log) error {
	if checked := d.checked.Load(); checked != nil && checked.outdatedIn(entries) {
		return raft.ErrNotLeader // Raft steps down, and passes this error to the proposers.
	}
	return d.write(func() error {
		if err := d.backend.StoreLogs(entries); err != nil {
			// The entries may have been written despite the error, so report the outcome as unknown.
			return fmt.Errorf("%w: store log entry %d: %w", ErrOutcomeUnknown, entries[0].Index, err)
		}
		d.discardedThrough.Store(0)
		return nil
	})
}

// DeleteRange implements [raft.LogStore]. It is retried like any other write, because it can fail on a
// full disk too: Bolt copies the pages that it changes.
func (d *disk) DeleteRange(from, to uint64) error {
	return d.write(func() error { return d.deleteLocked(from, to) })
}

// deleteLocked deletes the stored entries within a range. It first narrows the range to the entries that
// exist, because raft's in-memory store computes its new first and last index from the range, and would
// get them wrong otherwise.
func (d *disk) deleteLocked(from, to uint64) error {
	first, last, err := d.storedRange()
	if err != nil {
		return err
	}
	from, to = max(from, first, 1), min(to, last)
	if from > to {
		return nil
	}
	return d.backend.DeleteRange(from, to)
}

// storedRange returns the indexes of the first and last entry, which are 0 for an empty log.
func (d *disk) storedRange() (first, last uint64, err error) {
	first, err = d.backend.FirstIndex()
	if err != nil {
		return 0, 0, err
	}
	last, err = d.backend.LastIndex()
	return first, last, err
}

// LastIndex implements [raft.LogStore]. Once raft runs, it returns raft's own last index, which is never
// below the snapshot's. Raft subtracts the snapshot's index from the result to decide whether a snapshot is
// due. With the 0 of an empty log, that would underflow, and raft would take one snapshot after another.
func (d *disk) LastIndex() (uint64, error) {
	if r := d.raft.Load(); r != nil {
		return r.LastIndex(), nil
	}
	return d.backend.LastIndex()
}

// getOptional returns the value of a key in the stable store, or nil if it has none.
func (d *disk) getOptional(key []byte) ([]byte, error) {
	value, err := d.Get(key)
	return value, unlessNotFound(err)
}

// unlessNotFound returns an error of the stable store, or nil if it only says that a key is missing.
func unlessNotFound(err error) error {
	if err != nil && err.Error() == "not found" {
		// The Bolt and in-memory stores share no sentinel error for a missing key, so the error's text
		// is compared, as raft itself does.
		return nil
	}
	return err
}

// Set implements [raft.StableStore].
func (d *disk) Set(key, value []byte) error {
	return d.write(func() error { return d.backend.Set(key, value) })
}

// SetUint64 implements [raft.StableStore]. Raft uses it only for terms, which
// never decrease.
func (d *disk) SetUint64(key []byte, term uint64) error {
	if stored, err := d.GetUint64(key); err == nil && stored >= term {
		// Skip the write. Raft stores its unchanged term at each start, which must work on a full disk too.
		return nil
	}
	err := d.write(func() error { return d.backend.SetUint64(key, term) })
	if errors.Is(err, ErrClosed) {
		// The disk is closed, but raft would panic on an error, so report success. That is safe: raft
		// must store a vote with Set before granting it, and Set does return ErrClosed.
		return nil
	}
	return err
}
