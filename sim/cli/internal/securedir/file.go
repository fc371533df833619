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

// ErrBackup means that an old file could be replaced, but its backup could not be written, as on a full disk.
var ErrBackup = errors.New("back up the old files")

// file is a generated file with its backups. A start creates a password file anew, and overwrites the others.
type file struct{ dir, name string }

// current stands for the file itself, where the ID of a start stands for its backup.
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

// backupIDs returns the starts that have a backup of the file, or none if the directory cannot be listed.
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

// restore moves a backup to target. If a copy cannot be written back, it is renamed, which needs no free space.
func (f file) restore(backup, target string) error {
	if !f.isPassword() && writeBack(backup, target) == nil {
		return os.Remove(backup)
	}
	return os.Rename(backup, target)
}

// writeBack overwrites target with its backup. It truncates last, so that the file keeps its blocks on a full disk.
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
		_ = os.Chtimes(to, time.Time{}, info.ModTime()) // Only the owner may, and no node reads the time.
	}
}

// removeCreated removes the file that a write to path has created, if any. A symbolic link to it stays.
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
