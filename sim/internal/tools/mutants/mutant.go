package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// mutant is one deliberate bug in the node's code. Its file is a patch, preceded by a line that describes the bug
// and a line that names the check that catches it.
type mutant struct {
	name string // the file's name, without .patch
	// caughtBy is the fastest check that catches the bug, from the file's second line. It is "" if that line says
	// "nothing yet".
	caughtBy string
	files    []string // the files that the patch changes, relative to the project's root
	patch    string   // the path of the patch file
}

const (
	folder     = "sim/internal/tools/mutants" // the directory of the patches
	caughtBy   = "caught by: "
	nothingYet = "nothing yet, " // followed by the reason
)

var changed = regexp.MustCompile(`(?m)^\+\+\+ b/(\S+)`)

// readMutants returns the mutants with the given names, or all mutants if there are no names. They are sorted by
// the directory that they change.
func readMutants(root string, names []string) ([]mutant, error) {
	paths, err := filepath.Glob(filepath.Join(root, folder, "*.patch"))
	if err != nil {
		return nil, err
	}

	var all []mutant
	var errs []error
	for _, file := range paths {
		m := mutant{name: strings.TrimSuffix(filepath.Base(file), ".patch")}
		if len(names) == 0 || slices.Contains(names, m.name) {
			errs = append(errs, m.read(file))
			all = append(all, m)
		}
	}

	for _, name := range names {
		// Treat the name as the path of a patch file, which can be anywhere and needs no "caught by:" header.
		if strings.HasSuffix(name, ".patch") {
			m := mutant{name: strings.TrimSuffix(filepath.Base(name), ".patch")}
			if _, err := m.readDiff(name); err != nil {
				return nil, err
			}
			all = append(all, m)
		}
	}

	if len(all) < len(names) {
		errs = append(errs, fmt.Errorf("unknown mutant among %v: want the name of a patch in %s, or a path ending in .patch",
			names, folder))
	}
	slices.SortStableFunc(all, func(a, b mutant) int { return strings.Compare(a.where(), b.where()) })
	return all, errors.Join(errs...)
}

// readDiff reads a patch and finds the files that it changes.
func (m *mutant) readDiff(file string) ([]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for _, match := range changed.FindAllSubmatch(text, -1) {
		m.files = append(m.files, string(match[1]))
	}
	if len(m.files) == 0 {
		return nil, fmt.Errorf("%s changes no file: write it with git diff", file)
	}
	m.patch, err = filepath.Abs(file)
	return text, err
}

func (m *mutant) read(file string) error {
	text, err := m.readDiff(file)
	if err != nil {
		return err
	}
	lines := strings.SplitN(string(text), "\n", 3)
	check, found := strings.CutPrefix(lines[min(1, len(lines)-1)], caughtBy)
	if !found || !strings.HasSuffix(lines[0], ".") {
		return fmt.Errorf("%s: a patch must begin with a sentence and a line %q", file, caughtBy+"...")
	}
	if !strings.HasPrefix(check, nothingYet) {
		m.caughtBy = check
	}
	return nil
}

// where returns the directory of the first file that the patch changes.
func (m *mutant) where() string { return path.Dir(m.files[0]) }

// packages returns the packages that the patch changes, as arguments for the go command, such as ./wlm.
func (m *mutant) packages() []string {
	var list []string
	for _, file := range m.files {
		list = append(list, "./"+path.Dir(file))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// apply writes patched copies of the changed files into dir, and returns a map from each original's path to its
// copy's path. It does not change the working tree.
func (m *mutant) apply(root, dir string) (map[string]string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}

	replace := map[string]string{}
	for _, file := range m.files {
		to := filepath.Join(dir, file)
		replace[filepath.Join(root, file)] = to
		text, err := os.ReadFile(filepath.Join(root, file))
		// There is nothing to copy. Either the patch adds the file, or git apply reports below that it is missing.
		if errors.Is(err, fs.ErrNotExist) {
			if err := os.RemoveAll(to); err != nil { // An earlier call may have left a patched copy.
				return nil, err
			}
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.name, err)
		}

		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return nil, err
		}
		if err := os.WriteFile(to, text, 0o644); err != nil {
			return nil, err
		}
	}

	apply := exec.Command("git", "apply", "--whitespace=nowarn", m.patch)
	apply.Dir = dir
	// Keep git from finding the repository around dir, so that it applies the patch to the copies in dir.
	apply.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(dir))
	if out, err := apply.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s.patch no longer applies; redo the edit and regenerate the patch with git diff -U1:\n%s",
			m.name, out)
	}
	return replace, nil
}
