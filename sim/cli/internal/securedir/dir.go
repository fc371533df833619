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

// Dir is the directory of `up --secure`, as one start of a cluster uses it. It remembers what that start has
// changed, so that Close can undo the changes.
type Dir struct {
	path    string
	id      string // the ID of this start, which ends the names of its backups
	created bool   // whether Open created the directory
	used    bool   // whether an earlier start has used the directory

	files          []file // the files that Close must restore
	users          []byte // content of the users file, once it is written
	wrotePasswords bool
}

// Open creates the directory if necessary, and changes no file. It fails if the directory has files but no users file,
// since those files are then not wlmsim's. Hidden files and those of the operating system do not count. Open also fails
// if the users file, a certificate or the key exists, but cannot be both read and overwritten.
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
	d.users = users
	return writeCertificates()
}

// WritePassword writes the file [Password] or [Passwords], after Replace.
func (d *Dir) WritePassword(name string, text []byte) error {
	d.wrotePasswords = true
	return os.WriteFile(filepath.Join(d.path, name), text, 0o600)
}

// Commit makes a successful Replace final, even if Commit returns an error. It removes this start's backups, and
// any that killed starts have left behind. If a later start has replaced the files meanwhile, Commit removes only
// this start's backups, because the later start may still need its own.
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
		// If the directory was new, restoring has removed the users file. Other files may remain, such as a
		// --data-dir inside the directory. Leave an empty users file then, or the next Open would reject the
		// directory.
		if d.hasFiles() && !d.hasUsersFile() {
			return os.WriteFile(filepath.Join(d.path, Users), nil, 0o600)
		}
	}
	if d.created {
		_ = os.Remove(d.path) // Remove fails if the directory is not empty, and the directory should then stay.
	}
	return nil
}

// restore replaces the files that this start has written with this start's backups.
//
// A later start may have replaced those files meanwhile, and now keeps them as its own backups. restore then
// overwrites those backups instead. If the later start fails too, it thus restores the files from before both
// starts.
func (d *Dir) restore() error {
	versions := append([]string{current}, d.usersFile().backupIDs()...)
	own := slices.IndexFunc(versions, d.wroteVersion)
	// Restore nothing if this start's files are gone, which means that a later start has committed its own files.
	if own < 0 {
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
			// Keep any password file. This start has not written it, so it comes from an earlier start that has
			// become ready meanwhile.
		default:
			errs = append(errs, removeCreated(target))
		}
	}
	return errors.Join(errs...)
}

// wroteVersion reports whether this start wrote one version of the files. id selects the version: [current] for the
// files themselves, or the ID of another start for that start's backups.
func (d *Dir) wroteVersion(id string) bool {
	if d.users == nil {
		// The content of the users file normally tells which start of `up --secure` wrote a version. But this start's
		// Replace failed before it had written that file, so there is nothing to compare. The failure was only a
		// moment ago, so assume that no other start has replaced the files, and treat the current ones as its own.
		return id == current
	}
	return hasContent(d.usersFile().path(id), d.users)
}
