package runner

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Several commands can share a directory of --out, so a result that this command does not replace normally stays
// valid. This file marks the results that may not, so that `wlmsim diff` can take them as missing.

// Search says which scenario files a command has found by searching directories. If such a file is gone, its result
// is outdated. A file that is run by name may have been generated for that run; see [campaign.Gone].
type Search struct {
	Dirs  []string        // the directories among the command's arguments
	Found map[string]bool // the paths of the files that were found there, and that no argument names
}

// foundFile is a file in the folder of a run that says where its scenario was found. It holds a [source] as JSON.
const foundFile = ".wlmsim-found"

// source is the path of a scenario file. Neither spelling suffices alone, because a later command may have another
// working directory, and the directory of --out may have been moved.
type source struct {
	Given   string `json:"given"`           // as in the result
	FromOut string `json:"from_out"`        // relative to --out, or "" if that is unknown
	Named   bool   `json:"named,omitempty"` // true if an argument named the file, and false if a [Search] found it
}

// markOutdated marks the earlier results that this command supersedes: those of scenarios in its directories that
// are gone or were edited, and those that its tasks are about to replace. The latter keep the mark if the
// command ends early.
func (r *Runner) markOutdated(tasks []campaign.Task) error {
	if r.Out == "" {
		return nil
	}
	if err := r.markChanged(); err != nil {
		return fmt.Errorf("--out %s: cannot mark the results of changed scenarios as outdated: %w", r.Out, err)
	}
	for _, t := range tasks {
		for _, folder := range foldersOf(t) {
			_ = campaign.Outdated.PutOn(folder) // If the folder is not writable, saving the run reports that.
		}
	}
	return nil
}

func (r *Runner) markChanged() error {
	plain, compared, err := campaign.Folders(r.Out)
	if err != nil {
		return err
	}

	var changed []string
	for _, folder := range slices.Concat(plain, compared) {
		s, known := sourceOf(folder)
		if !known {
			continue
		}
		isGone := r.isGone(s)
		isOutdated := !s.Named && ((isGone && r.hasSearched(s)) || r.wasEdited(folder, s))
		switch {
		case isOutdated && !campaign.Outdated.IsOn(folder):
			err = campaign.Outdated.PutOn(folder)
			changed = append(changed, s.Given)
		case isGone && !campaign.Gone.IsOn(folder):
			err = campaign.Gone.PutOn(folder)
		}
		if err != nil {
			return err
		}
	}
	if len(changed) > 0 {
		safetext.Printf(r.Stderr, "note: %s has %s of scenarios that are gone or were edited, such as %s; wlmsim diff now takes those as missing",
			r.Out, english.Count(len(changed), "result"), changed[0])
	}
	return nil
}

// pathsOf returns the paths at which a scenario file may be.
func (r *Runner) pathsOf(s source) []string {
	paths := []string{filepath.FromSlash(s.Given)}
	if s.FromOut != "" {
		paths = append(paths, filepath.Join(r.Out, filepath.FromSlash(s.FromOut)))
	}
	return paths
}

// isGone reports whether a scenario file exists no more.
func (r *Runner) isGone(s source) bool {
	return !slices.ContainsFunc(r.pathsOf(s), func(path string) bool {
		_, err := os.Lstat(path)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// hasSearched reports whether a scenario file was under a directory that this command has searched.
func (r *Runner) hasSearched(s source) bool {
	return slices.ContainsFunc(r.pathsOf(s), func(path string) bool {
		return slices.ContainsFunc(r.Search.Dirs, func(dir string) bool { return filepath.IsLocal(relativePath(dir, path)) })
	})
}

// wasEdited reports whether this command's search has found another version of the scenario of the run in a folder.
func (r *Runner) wasEdited(folder string, s source) bool {
	if !r.Search.Found[s.Given] {
		return false
	}
	stored, ok := resultIn(folder)
	return ok && r.hasOtherVersion(stored)
}

// hasOtherVersion reports whether this command has read another version of the scenario of a stored result.
func (r *Runner) hasOtherVersion(stored *result.Result) bool {
	snapshot := r.Snapshots[stored.File]
	return snapshot != nil && stored.Digest != "" && stored.Digest != snapshot.Digest()
}

// sourceOf returns the scenario file of the run in a folder. Releases up to 0.20.0 wrote no [foundFile], so all
// their files count as found by a search. Release 0.21.0 wrote none for a named file.
func sourceOf(folder string) (s source, known bool) {
	if text, err := os.ReadFile(filepath.Join(folder, foundFile)); err == nil {
		err = json.Unmarshal(text, &s)
		return s, err == nil
	}

	stored, ok := resultIn(folder)
	if !ok {
		return source{}, false
	}
	named := outfile.Copy(filepath.Join(folder, campaign.ScenarioFile)).IsInSpareList()
	return source{Given: stored.File, Named: named}, true
}

// resultIn returns the result in a run's folder, or false if it cannot be read.
func resultIn(folder string) (*result.Result, bool) {
	f, err := os.Open(filepath.Join(folder, campaign.ResultFile))
	if err != nil {
		return nil, false
	}
	defer f.Close()
	results, err := report.Read(f)
	if err != nil || len(results) != 1 {
		return nil, false
	}
	return results[0], true
}

// recordSources writes the [foundFile] of each result.
// It ignores errors: if a folder is not writable, saving its run has reported that.
func (r *Runner) recordSources(results []*result.Result) {
	if r.Out == "" || r.Worker {
		return
	}
	for _, one := range results {
		path := filepath.Join(r.folderOf(one), foundFile)
		text, _ := json.Marshal(source{
			Given: one.File, FromOut: filepath.ToSlash(relativePath(r.Out, one.File)), Named: !r.Search.Found[one.File],
		})
		_ = outfile.At(path).Write(text)
	}
}

// relativePath returns the path that leads from dir to path, or "" if there is none, as between two drives.
func relativePath(dir, path string) string {
	absoluteDir, dirErr := filepath.Abs(dir)
	absolutePath, pathErr := filepath.Abs(path)
	relative, err := filepath.Rel(absoluteDir, absolutePath)
	if errors.Join(dirErr, pathErr, err) != nil {
		return ""
	}
	return relative
}
