package securedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// file is a generated file with its backups. A start removes a password file, whatever it is, and creates it anew.
// The other files keep their permissions, and are written through symbolic links.
type file struct {
	path       string
	isPassword bool
}

// current stands for the file itself, where the ID of a start stands for its backup.
const current = ""

func locate(dir, name string) file {
	f := file{path: filepath.Join(dir, name), isPassword: name == Password || name == Passwords}
	if target, err := filepath.EvalSymlinks(f.path); err == nil && !f.isPassword {
		f.path = target
	}
	return f
}

func (f file) backupPrefix() string { return "." + filepath.Base(f.path) + ".wlmsim-old-" }

// version returns the path of a start's backup, or of the [current] file.
func (f file) version(id string) string {
	if id == current {
		return f.path
	}
	return filepath.Join(filepath.Dir(f.path), f.backupPrefix()+id)
}

// backupIDs returns the starts that have a backup of the file.
func (f file) backupIDs() (ids []string) {
	entries, _ := os.ReadDir(filepath.Dir(f.path)) // A directory that does not exist yet has none.
	for _, entry := range entries {
		if id, ok := strings.CutPrefix(entry.Name(), f.backupPrefix()); ok && id != current {
			ids = append(ids, id)
		}
	}
	return ids
}

// backUp renames the file, if it exists. A directory named ca.pem is the user's: it stays, and the write fails.
func (f file) backUp(id string) error {
	if !f.isPassword && !isRegular(f.path) {
		return nil
	}
	if err := os.Rename(f.path, f.version(id)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// inheritPermissions creates an empty file with the mode and the owner of its backup, if it has one.
func (f file) inheritPermissions(id string) error {
	old, err := os.Stat(f.version(id))
	if err != nil || f.isPassword {
		return nil
	}
	if err := os.WriteFile(f.path, nil, 0o600); err != nil {
		return err
	}
	copyOwner(f.path, old)
	_ = os.Chmod(f.path, old.Mode()) // Some file systems have no modes.
	return nil
}

func isRegular(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular()
}
