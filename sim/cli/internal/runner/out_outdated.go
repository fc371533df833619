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
// valid. This file marks the two kinds of results that do not, so that `wlmsim diff` takes them as missing.

// Search says which scenario files a command has found by searching directories. Only such a command can know that
// a file is gone. A file that is run by name may have been generated for that run, and deleted after it.
type Search struct {
	Dirs  []string        // the directories among the command's arguments
	Found map[string]bool // the paths of the files that were found there, and that no argument names
}

// foundFile is a file in the folder of a run whose scenario a [Search] has found. It holds a [source] as JSON.
const foundFile = ".wlmsim-found"

// source is the path of a scenario file. Neither spelling suffices alone, because a later command may have another
// working directory, and the directory of --out may have been moved.
type source struct {
	Given   string `json:"given"`    // as in the result
	FromOut string `json:"from_out"` // relative to --out, or "" if that is unknown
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
			_ = campaign.MarkOutdated(folder) // If the folder is not writable, saving the run reports that.
		}
	}
	return nil
}

func (r *Runner) markChanged() error {
	if len(r.Search.Dirs) == 0 {
		return nil
	}
	plain, compared, err := campaign.Folders(r.Out)
	if err != nil {
		return err
	}

	var changed []string
	for _, folder := range slices.Concat(plain, compared) {
		s, wasFound := sourceOf(folder)
		if !wasFound || (!r.isGone(s) && !r.wasEdited(folder, s)) || campaign.IsOutdated(folder) {
			continue
		}
		if err := campaign.MarkOutdated(folder); err != nil {
			return err
		}
		changed = append(changed, s.Given)
	}
	if len(changed) > 0 {
		safetext.Printf(r.Stderr, "note: %s has %s of scenarios that are gone or were edited, such as %s; wlmsim diff now takes those as missing",
			r.Out, english.Count(len(changed), "result"), changed[0])
	}
	return nil
}

// isGone reports whether a scenario file was under a directory that this command has searched, and exists no more.
func (r *Runner) isGone(s source) bool {
	paths := []string{filepath.FromSlash(s.Given)}
	if s.FromOut != "" {
		paths = append(paths, filepath.Join(r.Out, filepath.FromSlash(s.FromOut)))
	}
	wasSearched := false
	for _, path := range paths {
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
		contains := func(dir string) bool { return filepath.IsLocal(relativePath(dir, path)) }
		wasSearched = wasSearched || slices.ContainsFunc(r.Search.Dirs, contains)
	}
	return wasSearched
}

// wasEdited reports whether this command's search has found another version of the scenario of the run in a folder.
func (r *Runner) wasEdited(folder string, s source) bool {
	snapshot := r.Snapshots[s.Given]
	if snapshot == nil || !r.Search.Found[s.Given] {
		return false
	}
	stored, ok := resultIn(folder)
	return ok && stored.Digest != "" && stored.Digest != snapshot.Digest()
}

// sourceOf returns the scenario file of the run in a folder, if a search has found that file. Releases up to 0.20.0
// did not record that, so all their files count as found.
func sourceOf(folder string) (s source, wasFound bool) {
	if text, err := os.ReadFile(filepath.Join(folder, foundFile)); err == nil {
		err = json.Unmarshal(text, &s)
		return s, err == nil
	}
	if outfile.Copy(filepath.Join(folder, campaign.ScenarioFile)).IsInSpareList() {
		return source{}, false
	}

	stored, ok := resultIn(folder)
	if !ok {
		return source{}, false
	}
	return source{Given: stored.File}, true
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

// recordSources writes the [foundFile] of each result whose scenario a search has found, and removes that of the others.
// It ignores errors: if a folder is not writable, saving its run has reported that.
func (r *Runner) recordSources(results []*result.Result) {
	if r.Out == "" || r.Worker {
		return
	}
	for _, one := range results {
		path := filepath.Join(campaign.Folder(folderFor(r.Out, one.Compared), one), foundFile)
		if !r.Search.Found[one.File] {
			_ = os.Remove(path)
			continue
		}
		text, _ := json.Marshal(source{one.File, filepath.ToSlash(relativePath(r.Out, one.File))})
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
