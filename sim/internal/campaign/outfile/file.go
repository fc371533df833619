package outfile

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	listName = "wlmsim-written.txt"
	// spareListName is a second list of the copies, beside the first. Some commands skip hidden files: `rm out/*` removes
	// only the first list, and leaves the runs' directories. `cp -r out/* elsewhere` copies only the first.
	spareListName = ".wlmsim-written"
	// markName is a file in a run's directory, which holds the directory's name. It says that the copy there was listed.
	// Without it, a directory that was moved away from its list could not be told from that of a release without lists.
	markName = ".wlmsim-listed"
)

// File is a scenario file or a trace that --out writes.
type File struct {
	path string
	list string // the path of the list
	name string // the file's name in the list
	mark string // the path of the mark, or "" for a file that is listed in its own directory
}

// Copy returns the copy of a scenario in a run's directory. The runs of all seeds share one line of the list.
func Copy(path string) File {
	folder := filepath.Dir(path)
	return File{
		path: path,
		list: filepath.Join(filepath.Dir(folder), listName),
		name: strings.TrimRight(filepath.Base(folder), "0123456789") + "SEED",
		mark: filepath.Join(folder, markName),
	}
}

// Shrunk returns a file of --shrink.
func Shrunk(path string) File { return listedBeside(path) }

// Trace returns the copy of a trace in a run's directory.
func Trace(path string) File { return listedBeside(path) }

func listedBeside(path string) File {
	return File{path: path, list: filepath.Join(filepath.Dir(path), listName), name: filepath.Base(path)}
}

// Write lists the file, and then creates or replaces it. A search that runs meanwhile, such as that of another
// shard, sees either the old text or the new, and both are listed. See [Destination.NoWiderThan] for the sources.
func (f File) Write(text []byte, sources ...string) error {
	// A run does not fail for want of the list. At worst, a later search takes the file for the user's, and runs it.
	if f.addToList(f.list, text) == nil && f.mark != "" {
		_ = f.addToList(f.spareList(), text)
		_ = os.WriteFile(f.mark, []byte(f.folderName()), 0o666)
	}

	return At(f.path).NoWiderThan(sources...).Write(text)
}

func (f File) addToList(path string, text []byte) error {
	if bytes.Contains(readList(path), f.line(text)) {
		return nil
	}
	list, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	_, err = list.Write(append(f.line(text), '\n'))
	return errors.Join(err, list.Close())
}

// Untouched reports whether the file has a text that [File.Write] wrote under this name and in this directory.
// wasListed is false if nothing shows that Write ever wrote the file. It is then a user's, or that of an earlier
// release.
func (f File) Untouched() (untouched, wasListed bool) {
	// Read the file before the list, because a process that replaces the file meanwhile lists the new text first.
	text, err := os.ReadFile(f.path)
	lists := f.readLists()
	untouched = err == nil && bytes.Contains(lists, f.line(text))
	if f.mark == "" {
		return untouched, f.isNamedIn(lists)
	}
	mark, err := os.ReadFile(f.mark)
	// The mark is empty for a moment while another process writes it.
	return untouched && (len(mark) == 0 || string(mark) == f.folderName()), err == nil
}

// IsUnverifiable reports whether the file is a copy that was listed, but whose lists no longer name it. Nothing then
// shows whether it has been edited.
func (f File) IsUnverifiable() bool {
	_, err := os.Stat(f.mark)
	return err == nil && !f.isNamedIn(f.readLists())
}

// IsInSpareList reports whether the hidden list names a copy. It names none that a release up to 0.20.0 has written.
func (f File) IsInSpareList() bool { return f.isNamedIn(readList(f.spareList())) }

// SavedWith reports whether a file was last saved no later than its run's result, give or take a few seconds. A run
// writes both within moments, and so does a tool that copies the directory. For a file that was never listed, this
// is the only sign that nobody has edited it. SavedWith returns false if either file is missing.
func SavedWith(path, resultPath string) bool {
	const moments = 5 * time.Second
	file, fileErr := os.Stat(path)
	result, resultErr := os.Stat(resultPath)
	return fileErr == nil && resultErr == nil && file.ModTime().Sub(result.ModTime()) <= moments
}

func (f File) folderName() string { return filepath.Base(filepath.Dir(f.path)) }

// line returns the list's line for a text. It ignores the kind of line ends, which Git may change in a checkout.
func (f File) line(text []byte) []byte {
	return fmt.Appendf(nil, "%x %q", sha256.Sum256(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))), f.name)
}

func (f File) isNamedIn(list []byte) bool {
	return bytes.Contains(list, fmt.Appendf(nil, " %q", f.name))
}

func (f File) spareList() string { return filepath.Join(filepath.Dir(f.list), spareListName) }

func (f File) readLists() []byte { return append(readList(f.list), readList(f.spareList())...) }

// readList returns the text of a list. A list that is missing or unreadable lists nothing.
func readList(path string) []byte {
	text, _ := os.ReadFile(path)
	return text
}
