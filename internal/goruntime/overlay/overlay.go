package overlay

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
)

// These are the contents of files that the overlay adds. inRuntime goes into package runtime. ordered goes into
// each package that must iterate over a map in insertion order.
var (
	//go:embed runtime.go.txt
	inRuntime string
	//go:embed ordered.go.txt
	ordered string
)

const inMaphash = `package maphash

import _ "unsafe"

//go:linkname wlmsimUserRand runtime.wlmsimUserRand
func wlmsimUserRand() uint64
`

// layer is a set of changes to the standard library.
type layer struct {
	added   map[string]string // the contents of new files, by their paths under GOROOT/src
	sources []source
}

// exactSeeds returns the layer of the deterministic build.
func exactSeeds() layer {
	added := map[string]string{
		"runtime/wlmsim.go":      inRuntime,
		"hash/maphash/wlmsim.go": inMaphash,
		"context/wlmsim.go":      "package context\n\n" + ordered,
		"net/http/wlmsim.go":     "package http\n\n" + ordered,
	}
	return layer{added, sources()}
}

// missingError says that a source file of the toolchain is not the one that
// the overlay was written for.
type missingError struct {
	File string // the path of the source file
	Text string // the text that the overlay expects in the file
	Want int    // how often the text should occur
	Got  int
}

// Error names the file and the text.
func (e *missingError) Error() string {
	return fmt.Sprintf("%s: found %q %d times, want %d", e.File, e.Text, e.Got, e.Want)
}

// Write edits copies of source files of the toolchain in goroot. It writes them into dir, which it creates,
// together with the overlay file that lists them for the go command. It returns the absolute path of the overlay
// file.
//
// If a source file does not have a text that an edit expects, Write writes nothing. Its error then joins one
// [*missingError] for each such text.
func Write(goroot, dir string) (string, error) {
	return write(goroot, dir, exactSeeds())
}

// WriteForTests is like [Write], and adds the hooks that package
// [github.com/wlmsim/wlmsim/sim/interleave] needs. They can slow down a lock or atomic
// operation by a few nanoseconds.
func WriteForTests(goroot, dir string) (string, error) {
	return write(goroot, dir, exactSeeds(), hooks(), atomics(), isolation(), fine(), quietController())
}

func write(goroot, dir string, layers ...layer) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	texts := map[string]string{}
	for _, l := range layers {
		if err := l.edit(filepath.Join(goroot, "src"), texts); err != nil {
			return "", err
		}
	}
	replace := map[string]string{}
	for name, text := range texts {
		to := filepath.Join(dir, filepath.FromSlash(name))
		if err := store(to, text); err != nil {
			return "", err
		}
		replace[filepath.Join(goroot, "src", filepath.FromSlash(name))] = to
	}
	list, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "\t")
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, store(path, string(list)+"\n")
}

// edit applies the layer to texts, which maps paths under the directory src to the contents of files. It reads a
// file from src unless an earlier layer has already put it into texts.
func (l layer) edit(src string, texts map[string]string) error {
	maps.Copy(texts, l.added)
	var errs []error
	for _, s := range l.sources {
		path := filepath.Join(src, filepath.FromSlash(s.name))
		if texts[s.name] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			texts[s.name] = string(text)
		}
		result, err := apply(path, texts[s.name], s.edits)
		errs = append(errs, err)
		texts[s.name] = result
	}
	return errors.Join(errs...)
}

// apply returns the text of one file with its edits made. It counts each anchor in the original text, before any
// of these edits.
func apply(path, text string, edits []edit) (string, error) {
	var errs []error
	result := text
	for _, e := range edits {
		if got := strings.Count(text, e.anchor); got != e.times {
			errs = append(errs, &missingError{File: path, Text: e.anchor, Want: e.times, Got: got})
			continue
		}
		result = e.applyTo(result)
	}
	return result, errors.Join(errs...)
}

// store writes a file, unless the file already has this text. Leaving it untouched keeps cached builds valid.
func store(path, text string) error {
	if there, err := os.ReadFile(path); err == nil && string(there) == text {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	// Write a temporary file and rename it, so that a concurrent build never reads a partial file.
	own := fmt.Sprintf("%s.%d", path, os.Getpid())
	if err := os.WriteFile(own, []byte(text), 0o644); err != nil {
		return err
	}
	return os.Rename(own, path)
}
