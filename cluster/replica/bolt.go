package replica

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

func boltFile(dir string) string       { return filepath.Join(dir, "raft.db") }
func snapshotFolder(dir string) string { return filepath.Join(dir, "snapshots") }

// openBolt opens the Raft log and snapshots that are stored in dir, and migrates them if they are in an
// older format.
func openBolt(dir string, self Server, log *slog.Logger) (backend, error) {
	f, err := openFiles(dir, log)
	if err != nil {
		return backend{}, err
	}
	if err := f.migrate(self, log); err != nil {
		return backend{}, errors.Join(err, f.log.Close())
	}
	return backend{f.log, f.log, f.snapshots, f.storeSnapshot, f.checkPresent, f.log.Close}, nil
}

// openFiles checks and opens the files of a store. A damaged or missing file is a
// [DamagedError].
func openFiles(dir string, log *slog.Logger) (f files, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return f, err
	}

	path := boltFile(dir)
	options := *bbolt.DefaultOptions
	options.Timeout = time.Second // Bolt waits this long for another process to close the file.
	var db *raftboltdb.BoltStore
	if err = checkBoltFile(dir, options); err == nil {
		db, err = raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &options})
	}
	if errors.Is(err, bolterrors.ErrTimeout) {
		return f, fmt.Errorf("%s is in use by another process, stop it first: %w", path, err)
	}
	if err != nil {
		return f, err
	}

	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, 1, raftLogger(log))
	if err != nil {
		return f, errors.Join(err, db.Close())
	}
	opened, err := os.Stat(path)
	if err != nil {
		return f, errors.Join(err, db.Close())
	}

	f = files{dir, opened, checkedLog{db, path}, snapshots}
	if err := f.check(); err != nil {
		return f, errors.Join(err, db.Close())
	}
	f.removePartialSnapshots()
	return f, nil
}

// damaged wraps err in a [DamagedError] for a file. If err is nil or a system call error such as "permission
// denied", it is returned unchanged, because it does not mean damage. A missing file does count as damage.
func damaged(path string, err error) error {
	_, system := errors.AsType[syscall.Errno](err)
	if err == nil || system && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return &DamagedError{path, err}
}

// checkBoltFile returns an error if the Bolt file in dir is damaged. It runs before the file is opened
// for writing.
func checkBoltFile(dir string, options bbolt.Options) error {
	path := boltFile(dir)
	info, err := os.Stat(path)
	// A new store creates its snapshot directory after the Bolt file. If that directory is missing, a missing
	// or half-written Bolt file is not damage: the store is new, or its creation was interrupted.
	if _, none := os.Stat(snapshotFolder(dir)); errors.Is(none, fs.ErrNotExist) {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil && creationWasCutShort(path, info.Size()) {
			return os.Truncate(path, 0)
		}
	}
	if err == nil && info.Size() == 0 {
		err = errors.New("it is empty")
	}
	if err != nil {
		return damaged(path, err)
	}

	// In read-only mode, Open locks the file and reads only the two meta pages, so damage to other pages
	// cannot crash it before checkPages runs.
	options.ReadOnly = true
	db, err := bbolt.Open(path, 0, &options)
	if errors.Is(err, bolterrors.ErrTimeout) {
		return err
	}
	if err != nil {
		return damaged(path, err)
	}

	file, err := os.Open(path)
	if err == nil {
		defer file.Close()
		err = checkPages(file, db.Info().PageSize)
	}
	if err == nil {
		err = db.View(checkBuckets)
	}
	return errors.Join(damaged(path, err), db.Close())
}

// checkBuckets returns an error if a non-empty Bolt file lacks one of raft-boltdb's two buckets.
// raft-boltdb would silently create the missing bucket, which would hide the loss of data.
func checkBuckets(tx *bbolt.Tx) error {
	first, _ := tx.Cursor().First()
	if first != nil && (tx.Bucket([]byte("conf")) == nil || tx.Bucket([]byte("logs")) == nil) {
		return errors.New("one of its buckets is missing")
	}
	return nil
}

// files are the open files of a store.
type files struct {
	dir       string
	opened    fs.FileInfo // opened identifies the open Bolt file, so that checkPresent notices a replacement.
	log       checkedLog
	snapshots *raft.FileSnapshotStore
}

// checkPresent returns an error if the Bolt file or the snapshot directory was removed, or the Bolt file
// was replaced, since the store was opened. It ignores other errors of os.Stat, since they do not show
// that a file is gone.
func (f files) checkPresent() error {
	now, err := os.Stat(f.log.path)
	_, snapshotsErr := os.Stat(snapshotFolder(f.dir))
	removed := errors.Is(err, fs.ErrNotExist) || errors.Is(snapshotsErr, fs.ErrNotExist)
	replaced := err == nil && !os.SameFile(now, f.opened)
	if removed || replaced {
		return fmt.Errorf("%s or a part of it was removed or replaced while the node was running; "+
			"put it back and restart the node, or rejoin with an empty directory while a majority of the voters is healthy",
			f.dir)
	}
	return nil
}

var (
	keyTerm     = []byte("CurrentTerm")  // Raft stores its current term under this key.
	keyVoteTerm = []byte("LastVoteTerm") // Raft stores the term of its last vote under this key.
	keyChecksum = []byte("Snapshot")     // storeChecksum stores the newest snapshot's checksum under this key.
)

// check returns an error if the newest snapshot, a log entry after it, or the stored term is damaged.
func (f files) check() (err error) {
	defer func() {
		if p := recover(); p != nil { // raft-boltdb panics if a stored uint64 has fewer than 8 bytes.
			err = damaged(boltFile(f.dir), fmt.Errorf("%v", p))
		}
	}()

	list, err := f.snapshots.List()
	if err != nil {
		return err
	}
	var index uint64
	if len(list) > 0 {
		index = list[0].Index
		if err := f.checkSnapshot(list[0].ID); err != nil {
			return err
		}
	}

	last, err := f.log.LastIndex()
	if err != nil {
		return err
	}
	var entry raft.Log
	for index++; index <= last; index++ {
		err := f.log.GetLog(index, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			return damaged(snapshotFolder(f.dir),
				fmt.Errorf("the snapshot of log entry %d is missing or cannot be read", index))
		}
		if err != nil {
			return err
		}
	}

	// Raft stores its current term before it stores any entry or snapshot of that term. So the store is
	// damaged if its current term is lower than the term of its last entry or of its snapshot.
	term, err := f.log.GetUint64(keyTerm)
	if term < entry.Term {
		tooOld := fmt.Errorf("its term is %d, but its last entry has term %d", term, entry.Term)
		return damaged(boltFile(f.dir), errors.Join(tooOld, err))
	}
	if len(list) > 0 && term < list[0].Term {
		tooOld := fmt.Errorf("snapshot %s is newer than raft.db (term %d against %d), "+
			"as when a backup is copied over a directory instead of into an empty one", list[0].ID, list[0].Term, term)
		return damaged(f.dir, errors.Join(tooOld, err))
	}
	return nil
}

// checkSnapshot verifies the checksums of a snapshot's two files. The checksum of meta.json is in the
// Bolt file. The checksum of state.bin is in meta.json, and raft verifies it in Open.
func (f files) checkSnapshot(id string) error {
	checksum, err := f.checksum(id)
	if err != nil {
		return err
	}
	stored, err := f.log.Get(keyChecksum)
	if err == nil && bytes.HasPrefix(stored, []byte(id)) && !bytes.Equal(checksum, stored) {
		return damaged(f.description(id), errors.New("it does not match its checksum"))
	}
	_, state, err := f.snapshots.Open(id)
	if err != nil {
		return damaged(filepath.Join(snapshotFolder(f.dir), id, "state.bin"), err)
	}
	return state.Close()
}

func (f files) description(id string) string {
	return filepath.Join(snapshotFolder(f.dir), id, "meta.json")
}

// checksum returns the value to store under keyChecksum: a snapshot's ID and the CRC-32 of its meta.json.
func (f files) checksum(id string) ([]byte, error) {
	text, err := os.ReadFile(f.description(id))
	return fmt.Appendf(nil, "%s %08x", id, crc32.ChecksumIEEE(text)), err
}

// storeChecksum stores the checksum of the newest snapshot.
func (f files) storeChecksum() error {
	list, err := f.snapshots.List()
	if err != nil || len(list) == 0 {
		return err
	}
	checksum, err := f.checksum(list[0].ID)
	if err != nil {
		return err
	}
	return f.log.Set(keyChecksum, checksum)
}

// checkedLog adds a checksum to each log entry in a Bolt file, since Bolt does not checksum its data.
// The checksum is stored in the entry's Extensions field, which raft does not use.
type checkedLog struct {
	*raftboltdb.BoltStore
	path string
}

// StoreLogs implements [raft.LogStore].
func (l checkedLog) StoreLogs(entries []*raft.Log) error {
	copies := make([]*raft.Log, len(entries))
	for i, entry := range entries {
		c := *entry // The entry is copied because raft still uses the original.
		c.Extensions = checksum(entry)
		copies[i] = &c
	}
	return l.BoltStore.StoreLogs(copies)
}

// GetLog implements [raft.LogStore].
func (l checkedLog) GetLog(index uint64, entry *raft.Log) error {
	// Reset the entry: if damaged data lacks a field, decoding would leave that field's old value in place.
	*entry = raft.Log{}
	err := l.BoltStore.GetLog(index, entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	if err == nil {
		hasChecksum := len(entry.Extensions) > 0 // Entries written by older releases have no checksum.
		if entry.Index != index || hasChecksum && !bytes.Equal(entry.Extensions, checksum(entry)) {
			err = errors.New("it does not match its checksum")
		}
	}
	entry.Extensions = nil
	if err != nil {
		return damaged(l.path, fmt.Errorf("log entry %d: %w", index, err))
	}
	return nil
}

// checksum returns the checksum of all fields of an entry that raft uses.
func checksum(entry *raft.Log) []byte {
	sum := crc32.NewIEEE()
	_, _ = fmt.Fprint(sum, entry.Index, entry.Term, uint8(entry.Type), " ") // Writing to a hash never fails.
	_, _ = sum.Write(entry.Data)
	return sum.Sum(nil)
}
