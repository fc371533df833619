package securedir

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/lockfile"
)

// These are the names of the generated files.
const (
	Users     = "wlmsim-users.json" // also marks the directory as one whose files may be replaced
	CA        = "ca.pem"
	Cert      = "node.pem"
	Key       = "node.key"
	Password  = "password"
	Passwords = "passwords.json"
)

// lockName is hidden, so that a directory with no other file still counts as empty.
const lockName = ".wlmsim-lock"

// ErrInUse is returned by [Open] if another cluster has the directory.
var ErrInUse = errors.New("another wlmsim up is using the directory, and would lose its passwords and certificates: " +
	"stop that cluster, or choose another directory")

// Dir is the directory of `up --secure`, as one start of a cluster uses it. It remembers what that start has
// changed, so that Close can undo the changes.
type Dir struct {
	path    string
	id      string // the ID of this start, which ends the names of its backups
	created bool   // whether Open created the directory
	lock    *lockfile.Lock
	files   []file // the files that Close must restore
}

// Open creates the directory if necessary, and locks it. It changes no other file. It fails if the directory has files
// but no users file, since those files are then not wlmsim's. Hidden files and those of the operating system do not
// count. Open also fails if the users file, a certificate or the key exists, but cannot be both read and overwritten.
func Open(path string) (*Dir, error) {
	_, err := os.Lstat(path)
	d := &Dir{path: path, id: rand.Text(), created: err != nil}
	if d.hasFiles() && !d.hasUsersFile() {
		return nil, errors.New("the directory has other files, which could be overwritten: choose a new one")
	}
	for _, name := range []string{Users, CA, Cert, Key} {
		if err := checkAccess(filepath.Join(path, name)); err != nil {
			return nil, err
		}
	}
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}

	d.lock, err = lockfile.Acquire(filepath.Join(path, lockName))
	if errors.Is(err, lockfile.ErrLocked) {
		return nil, ErrInUse
	}
	if err != nil {
		return nil, err
	}
	return d, nil
}

func (d *Dir) hasUsersFile() bool {
	_, err := os.Lstat(filepath.Join(d.path, Users))
	return err == nil
}

// hasFiles reports whether the directory has any entries. It ignores hidden ones, like .DS_Store and .gitignore,
// and those that the operating system adds.
func (d *Dir) hasFiles() bool {
	entries, _ := os.ReadDir(d.path) // An error surfaces when the files are written.
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		name := strings.ToLower(entry.Name())
		return !strings.HasPrefix(name, ".") && !slices.Contains([]string{"desktop.ini", "thumbs.db", "lost+found"}, name)
	})
}

// Replace backs up the old files, writes the users file and calls writeCertificates. It leaves the directory
// without a password file until [Dir.WritePassword], because health checks take that file as a sign that the
// cluster is ready.
func (d *Dir) Replace(users []byte, writeCertificates func() error) error {
	// Close restores the files in this order. The users file comes last, because it marks the directory as
	// wlmsim's: if the process is killed while restoring, the next Open must still accept the directory.
	for _, name := range []string{Password, Passwords, CA, Cert, Key, Users} {
		f := file{d.path, name}
		if err := f.backUp(d.id); err != nil {
			return err
		}
		d.files = append(d.files, f)
	}
	if err := os.WriteFile(filepath.Join(d.path, Users), users, 0o600); err != nil {
		return err
	}
	return writeCertificates()
}

// WritePassword writes the file [Password] or [Passwords], after Replace.
func (d *Dir) WritePassword(name string, text []byte) error {
	return os.WriteFile(filepath.Join(d.path, name), text, 0o600)
}

// Commit makes a successful Replace final, even if Commit returns an error. It removes this start's backups, and
// any that killed starts have left behind. The directory stays locked.
func (d *Dir) Commit() error {
	var errs []error
	for _, f := range d.files {
		for _, id := range append(f.backupIDs(), d.id) {
			errs = append(errs, os.RemoveAll(f.path(id)))
		}
	}
	d.files, d.created = nil, false
	return errors.Join(errs...)
}

// Close undoes Open and Replace, unless Commit was called. In any case it unlocks the directory.
func (d *Dir) Close() error {
	restoreErr := d.restore()
	unlockErr := d.lock.Remove()
	if d.created {
		_ = os.Remove(d.path) // Remove fails if the directory is not empty, and the directory should then stay.
	}
	return errors.Join(restoreErr, unlockErr)
}

// restore replaces the files that this start has written with this start's backups.
func (d *Dir) restore() error {
	if len(d.files) == 0 {
		return nil
	}
	var errs []error
	for _, f := range d.files {
		backup, target := f.path(d.id), f.path(current)
		if _, err := os.Lstat(backup); errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, removeCreated(target))
		} else {
			errs = append(errs, f.restore(backup, target))
		}
	}
	// If the directory was new, restoring has removed the users file. Other files may remain, such as a --data-dir
	// inside the directory. Leave an empty users file then, or the next Open would reject the directory.
	if d.hasFiles() && !d.hasUsersFile() {
		errs = append(errs, os.WriteFile(filepath.Join(d.path, Users), nil, 0o600))
	}
	return errors.Join(errs...)
}
