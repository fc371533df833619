package securedir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// ErrBackup means that the backup of an old file could not be written, as on a full disk, although the file itself
// is writable.
var ErrBackup = errors.New("back up the old files")

// file is one of the generated files, together with its backups. Each start of a cluster creates the password files
// anew, and overwrites the other files in place.
type file struct{ dir, name string }

// current is the ID that selects a file itself. Any other ID selects the backup that the start with that ID has
// made.
const current = ""

func (f file) isPassword() bool { return f.name == Password || f.name == Passwords }

func (f file) backupPrefix() string { return "." + f.name + ".wlmsim-old-" }

// path returns the path of a start's backup, or of the [current] file.
func (f file) path(id string) string {
	if id == current {
		return filepath.Join(f.dir, f.name)
	}
	return filepath.Join(f.dir, f.backupPrefix()+id)
}

// backupIDs returns the IDs of the starts that have a backup of the file, or none if the directory cannot be
// listed.
func (f file) backupIDs() (ids []string) {
	entries, _ := os.ReadDir(f.dir)
	for _, entry := range entries {
		if id, ok := strings.CutPrefix(entry.Name(), f.backupPrefix()); ok && id != current {
			ids = append(ids, id)
		}
	}
	return ids
}

// backUp renames a password file, and copies any other. A file that does not exist gets no backup.
func (f file) backUp(id string) error {
	path, backup := f.path(current), f.path(id)
	if f.isPassword() {
		if err := os.Rename(path, backup); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if !isRegular(path) {
		return nil
	}

	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := os.WriteFile(backup, text, 0o600); err != nil {
		return errors.Join(fmt.Errorf("%w: %w", ErrBackup, err), os.RemoveAll(backup))
	}
	copyModTime(path, backup)
	return nil
}

// restore moves a backup to target. Except for a password file, it first tries to overwrite target in place, which
// keeps target's owner and links. If that fails, it renames the backup, which needs no free space.
func (f file) restore(backup, target string) error {
	if !f.isPassword() && writeBack(backup, target) == nil {
		return os.Remove(backup)
	}
	return os.Rename(backup, target)
}

// writeBack overwrites target with its backup. It truncates only after writing, because truncating first would free
// the file's blocks, and a full disk might not give them back.
func writeBack(backup, target string) error {
	old, err := os.ReadFile(backup)
	if err != nil {
		return err
	}
	if hasContent(target, old) {
		return nil
	}

	f, err := os.OpenFile(target, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, writeErr := f.Write(old)
	if err := errors.Join(writeErr, f.Truncate(int64(len(old))), f.Close()); err != nil {
		return err
	}
	copyModTime(backup, target)
	return nil
}

func copyModTime(from, to string) {
	if info, err := os.Stat(from); err == nil {
		// An error is ignored: only a file's owner may set its time, and no node reads that time.
		_ = os.Chtimes(to, time.Time{}, info.ModTime())
	}
}

// removeCreated removes the file that a write to path has created, if any. If path is a symbolic link, it removes
// the link's target, and keeps the link.
func removeCreated(path string) error {
	if !isRegular(path) {
		return nil
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	return os.Remove(target)
}

// checkAccess returns an error if a file exists, but cannot be both copied and overwritten.
func checkAccess(path string) error {
	if !isRegular(path) {
		return nil
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return f.Close()
}

func hasContent(path string, want []byte) bool {
	text, err := os.ReadFile(path)
	return err == nil && bytes.Equal(text, want)
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
