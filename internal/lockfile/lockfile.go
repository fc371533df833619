package lockfile

import (
	"errors"
	"os"

	"github.com/gofrs/flock"
)

// ErrLocked is returned by [Acquire] if the file is locked already, even by this process.
var ErrLocked = errors.New("the file is locked")

// Lock is a locked file.
type Lock struct{ file *flock.Flock }

// Acquire locks a file, which it creates if necessary. It does not wait.
func Acquire(path string) (*Lock, error) {
	// Anyone may read the empty file, so that a killed process of one user does not lock out the next user.
	file := flock.New(path, flock.SetPermissions(0o644))
	isFree, err := file.TryLock()
	if err != nil {
		return nil, err
	}
	if !isFree {
		return nil, ErrLocked
	}

	// The previous owner may have removed the file after it was opened here. A lock on that file would exclude nobody.
	locked, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if current, err := os.Stat(path); err != nil || !os.SameFile(locked, current) {
		return nil, errors.Join(ErrLocked, file.Close())
	}
	return &Lock{file}, nil
}

// Close ends the lock, and leaves the file.
func (l *Lock) Close() error { return l.file.Close() }

// Remove ends the lock, and removes the file where an open file can be removed, which is not on Windows.
func (l *Lock) Remove() error {
	_ = os.Remove(l.file.Path()) // A file that stays does no harm.
	return l.Close()
}
