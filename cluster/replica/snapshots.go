package replica

import (
	"bytes"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/wlmsim/wlmsim/internal/rarepath"
)

// List implements [raft.SnapshotStore].
func (d *disk) List() ([]*raft.SnapshotMeta, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.backend.List()
}

// Open implements [raft.SnapshotStore].
func (d *disk) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.backend.Open(id)
}

// Create implements [raft.SnapshotStore].
func (d *disk) Create(
	version raft.SnapshotVersion, index, term uint64, c raft.Configuration, configurationIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	meta := raft.SnapshotMeta{
		Version:            version,
		Index:              index,
		Term:               term,
		Configuration:      c,
		ConfigurationIndex: configurationIndex,
	}
	return &sink{disk: d, meta: meta}, nil
}

// sink buffers a snapshot in memory, and stores it only when it is complete. Raft's in-memory store
// deletes the old snapshot as soon as a new one is started, so writing to it directly would leave it
// without a complete snapshot for a while.
type sink struct {
	bytes.Buffer
	disk   *disk
	meta   raft.SnapshotMeta
	closed bool
	err    error // err is the result of the first Close.
}

// Close implements [raft.SnapshotSink]. It stores the snapshot, and then deletes the log entries that
// may conflict with it. After a crash in between, repairLog deletes them. Both Persist and raft call
// Close; the second call only returns the result of the first.
func (k *sink) Close() error {
	if !k.closed {
		k.disk.onEvent(rarepath.SnapshotBegan)
		k.closed, k.err = true, k.store()
		k.disk.onEvent(rarepath.SnapshotEnded)
	}
	return k.err
}

func (k *sink) store() error {
	d := k.disk
	write := d.write
	if r := d.raft.Load(); r == nil || k.meta.Index <= r.AppliedIndex() {
		// The snapshot is this node's own, not a leader's. A failed write need not be retried, since the
		// log still has the entries and raft takes another snapshot later.
		write = d.writeOnce
	}
	var newest *raft.SnapshotMeta
	if err := write(func() (err error) { newest, err = k.storeIfNewerLocked(); return err }); err != nil {
		return err
	}
	if k.meta.Index < newest.Index {
		// A newer snapshot from the leader was installed while this node was taking its own.
		return fmt.Errorf("the snapshot at log entry %d is older than the latest one, at log entry %d",
			k.meta.Index, newest.Index)
	}
	k.meta.ID = newest.ID
	return write(func() error { return d.deleteReplacedLocked(newest) })
}

// storeIfNewerLocked stores the snapshot unless the store has one that is at least as new. It returns the
// one that the store has afterwards.
func (k *sink) storeIfNewerLocked() (*raft.SnapshotMeta, error) {
	list, err := k.disk.backend.List()
	if err != nil {
		return nil, err
	}
	if len(list) > 0 && list[0].Index >= k.meta.Index {
		return list[0], nil
	}
	k.meta.ID, err = k.disk.storeSnapshot(k.meta, k.Bytes())
	return &k.meta, err
}

// ID implements [raft.SnapshotSink]. It is empty until the sink is closed.
func (k *sink) ID() string { return k.meta.ID }

// Cancel implements [raft.SnapshotSink].
func (k *sink) Cancel() error { return nil }
