package replica

import (
	"errors"
	"fmt"
	"io/fs"
)

// ErrClosed is returned if the replica is closed or has stopped. Nothing was
// changed.
var ErrClosed = errors.New("the replica is closed")

// ErrNotLeader is returned by methods that only the leader supports. Nothing was
// changed.
var ErrNotLeader = errors.New("not the leader")

// ErrOutcomeUnknown is wrapped by the error of a command that may have been
// committed, or may still be.
var ErrOutcomeUnknown = errors.New("outcome unknown")

// errOldStore is returned by [Open] if raft's configuration has servers without IDs even though the
// store was migrated. That means that an old binary, which uses data format 1, has written to the store
// since the migration.
var errOldStore = errors.New("release e61ace6 has written to the store after its migration: restore the directory from a backup")

// ErrDiverged means that a node has applied different commands than its leader. The error that stops the
// replica wraps it, and so does the error of any later [Open] of the same store.
var ErrDiverged = errors.New("the replicas have diverged")

// failure is a channel of capacity 1 that carries a replica's first fatal error to Replica.watch, which
// then stops the replica.
type failure chan error

func (f failure) report(err error) {
	select {
	case f <- err:
	default:
	}
}

// DamagedError is returned by [Open] if a file of a [Bolt] store is missing or
// damaged, since acknowledged changes may be lost.
type DamagedError struct {
	Path string
	Err  error
}

// Error returns the path of the file and what is wrong with it.
func (e *DamagedError) Error() string {
	if errors.Is(e.Err, fs.ErrNotExist) {
		return e.Path + " is missing"
	}
	return fmt.Sprintf("%s is damaged: %v", e.Path, e.Err)
}

// Unwrap returns e.Err.
func (e *DamagedError) Unwrap() error { return e.Err }
