package securedir

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

// Dir is the directory as one start uses it.
type Dir struct {
	path    string
	id      string // in the names of this start's backups
	created bool   // by Open
	used    bool   // by an earlier start

	files          []file // those that Close must restore
	users          []byte // content of the users file, once it is written
	wrotePasswords bool
}

// Open creates the directory if necessary, and changes no file. It fails if the directory has files, but no start
// has used it, or if a file cannot be overwritten.
func Open(path string) (*Dir, error) {
	_, err := os.Lstat(path)
	d := &Dir{path: path, id: rand.Text(), created: err != nil}
	d.used = d.hasUsersFile()
	if !d.used && d.hasFiles() {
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
	return d, nil
}

// Used reports whether Open has found the files of an earlier start.
func (d *Dir) Used() bool { return d.used }

func (d *Dir) usersFile() file { return file{d.path, Users} }

func (d *Dir) hasUsersFile() bool {
	_, err := os.Lstat(d.usersFile().path(current))
	return err == nil
}

// hasFiles ignores hidden entries, like .DS_Store and .gitignore, and those that the operating system adds.
func (d *Dir) hasFiles() bool {
	entries, _ := os.ReadDir(d.path) // An error surfaces when the files are written.
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		name := strings.ToLower(entry.Name())
		return !strings.HasPrefix(name, ".") && !slices.Contains([]string{"desktop.ini", "thumbs.db", "lost+found"}, name)
	})
}

// Replace backs up the old files, writes the users file and calls writeCertificates. The directory then
// has no password file, because health checks take one as a sign of readiness.
func (d *Dir) Replace(users []byte, writeCertificates func() error) error {
	// Close restores in this order. The users file is last, so that it still marks the directory after a kill.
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
	d.users = users
	return writeCertificates()
}

// WritePassword writes the file [Password] or [Passwords], after Replace.
func (d *Dir) WritePassword(name string, text []byte) error {
	d.wrotePasswords = true
	return os.WriteFile(filepath.Join(d.path, name), text, 0o600)
}

// Commit makes a successful Replace final, even if it returns an error. It removes the backups, also those of
// killed starts. If a later start has replaced the files, it leaves the backups of others, which that one may need.
func (d *Dir) Commit() error {
	latest := d.wroteVersion(current)
	var errs []error
	for _, f := range d.files {
		ids := []string{d.id}
		if latest {
			ids = append(ids, f.backupIDs()...)
		}
		for _, id := range ids {
			errs = append(errs, os.RemoveAll(f.path(id)))
		}
	}
	d.files, d.created = nil, false
	return errors.Join(errs...)
}

// Close undoes Open and Replace, unless Commit was called.
func (d *Dir) Close() error {
	if len(d.files) > 0 {
		if err := d.restore(); err != nil {
			return err
		}
		// A --data-dir inside a new directory must not make Open refuse the next start.
		if d.hasFiles() && !d.hasUsersFile() {
			return os.WriteFile(filepath.Join(d.path, Users), nil, 0o600)
		}
	}
	if d.created {
		_ = os.Remove(d.path) // It stays if it is not empty.
	}
	return nil
}

// restore puts the backups in the place of this start's files. If a later start has replaced those, they are now
// its backups, and are exchanged there: should it fail too, it then restores the files from before both.
func (d *Dir) restore() error {
	versions := append([]string{current}, d.usersFile().backupIDs()...)
	own := slices.IndexFunc(versions, d.wroteVersion)
	if own < 0 { // A later start has succeeded.
		return nil
	}

	var errs []error
	for _, f := range d.files {
		backup, target := f.path(d.id), f.path(versions[own])
		_, err := os.Lstat(backup)
		switch {
		case !errors.Is(err, fs.ErrNotExist):
			errs = append(errs, f.restore(backup, target))
		case f.isPassword() && !d.wrotePasswords:
			// If there is one, it comes from an earlier start that has become ready meanwhile.
		default:
			errs = append(errs, removeCreated(target))
		}
	}
	return errors.Join(errs...)
}

// wroteVersion reports whether this start has written what is in the [current] files, or in another's backups.
func (d *Dir) wroteVersion(id string) bool {
	if d.users == nil { // Replace has only just failed.
		return id == current
	}
	return hasContent(d.usersFile().path(id), d.users)
}
