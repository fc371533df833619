package replica

import (
	"fmt"
	"hash/crc64"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/wlmsim/wlmsim/internal/atomicfile"
)

// snapshotDescription is the content of a snapshot's meta.json.
type snapshotDescription struct {
	raft.SnapshotMeta
	CRC []byte // CRC is the checksum of state.bin.
}

// partialSuffix marks the directory of a snapshot that is being written. Raft ignores directories with
// this suffix.
const partialSuffix = ".tmp"

// storeSnapshot writes a snapshot in the format that raft.FileSnapshotStore reads. It does not use that
// store's own writer, which leaks a directory and an open file when the disk is full
// (hashicorp/raft#714). Retries would then use up any space that an operator frees.
func (f files) storeSnapshot(meta raft.SnapshotMeta, state []byte) (id string, err error) {
	meta.ID = fmt.Sprintf("%d-%d-%d", meta.Term, meta.Index, time.Now().UnixMilli())
	meta.Size = int64(len(state))
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	_, _ = sum.Write(state) // Writing to a hash never fails.
	complete := filepath.Join(snapshotFolder(f.dir), meta.ID)
	partial := complete + partialSuffix
	defer f.removePartialSnapshots()
	for _, step := range []func() error{
		func() error { return os.Mkdir(partial, 0o700) },
		func() error { return atomicfile.Write(filepath.Join(partial, "state.bin"), state) },
		func() error {
			return atomicfile.WriteJSON(filepath.Join(partial, "meta.json"), snapshotDescription{meta, sum.Sum(nil)})
		},
		func() error { return os.Rename(partial, complete) },
		func() error { return atomicfile.SyncDirectory(snapshotFolder(f.dir)) },
		f.storeChecksum,
	} {
		if err := step(); err != nil {
			return "", err
		}
	}
	// The error is ignored: Windows cannot remove an old snapshot while it is being sent to a follower,
	// and the next call of storeSnapshot tries again.
	_ = f.snapshots.ReapSnapshots()
	return meta.ID, nil
}

// removePartialSnapshots removes the half-written snapshot directories that a failed write or a crash has
// left. It ignores errors: a leftover directory only wastes disk space, and the next snapshot tries again.
func (f files) removePartialSnapshots() {
	entries, _ := os.ReadDir(snapshotFolder(f.dir))
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), partialSuffix) {
			_ = os.RemoveAll(filepath.Join(snapshotFolder(f.dir), e.Name()))
		}
	}
}
