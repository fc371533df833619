package runner

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"

	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// checkFolders returns a [campaign.RefusedError] if saving the tasks' runs under --out would lose something: a file
// that holds the user's work, or the run of another file with the same folder, as a.yaml and a.yml have.
// It writes nothing, so a command that it stops leaves an earlier report whole.
func checkFolders(tasks []campaign.Task) error {
	fileIn := map[string]string{}
	for _, t := range tasks {
		for _, folder := range foldersOf(t) {
			if other, taken := fileIn[folder]; taken && other != t.Path {
				why := fmt.Sprintf("--out would save both this file and %s in %s: rename one of them", other, folder)
				return &campaign.RefusedError{Path: t.Path, Why: why}
			}
			fileIn[folder] = t.Path

			if path := editedCopyIn(folder, t); path != "" {
				why := "--out would replace this file, which has been edited or which wlmsim did not write: " +
					"move the file, or choose another directory"
				if filepath.Base(path) == campaign.ScenarioFile && outfile.Copy(path).IsUnverifiable() {
					why = "--out would replace this file, and cannot tell whether you have edited it, because the list " +
						"wlmsim-written.txt no longer has it: move or delete the file, or choose another directory"
				}
				return &campaign.RefusedError{Path: path, Why: why}
			}
		}
	}
	return nil
}

// foldersOf returns the directories in which --out saves the runs of a task, or its exploration.
func foldersOf(t campaign.Task) (folders []string) {
	if t.Out == "" {
		return nil
	}
	seeds := t.Seeds
	if seeds.Count == 0 {
		seeds = campaign.Seeds{From: t.File.Filled().Seed, Count: 1}
	}
	for i := range seeds.Count {
		folders = append(folders, campaign.Folder(t.Out, &result.Result{File: t.Path, Profile: t.Profile, Seed: seeds.At(i)}))
	}
	return folders
}

// editedCopyIn returns the path of a file of the user's that [campaign.Keep] would replace with the task's scenario or
// one of its traces, or "" if there is none.
func editedCopyIn(folder string, t campaign.Task) string {
	path := filepath.Join(folder, campaign.ScenarioFile)
	if !isReplaceable(outfile.Copy(path), path, folder) && !hasTextOf(path, t.File, t.Path) {
		return path
	}
	for i := range t.File.Load {
		name := filepath.FromSlash(t.File.Load[i].Trace)
		if !filepath.IsLocal(name) {
			continue // The load has no trace, or one that is not copied.
		}
		path, original := filepath.Join(folder, name), filepath.Join(filepath.Dir(t.Path), name)
		if !isReplaceable(outfile.Trace(path), path, folder) && !hasTextOf(path, t.File, original) {
			return path
		}
	}
	return ""
}

// isReplaceable reports whether the copy at path, in a run's folder, is missing or is as --out wrote it.
func isReplaceable(copied outfile.File, path, folder string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return true // If something else is in the way, saving the run reports that.
	}
	untouched, wasListed := copied.Untouched()
	// The age of a link's target shows nothing, since it can be any file of the user's.
	_, notLink := os.Readlink(path)
	return untouched || (!wasListed && notLink != nil && outfile.SavedWith(path, filepath.Join(folder, campaign.ResultFile)))
}

// hasTextOf reports whether the file at path has the text of original, which is the scenario f or one of its traces.
func hasTextOf(path string, f *scenario.File, original string) bool {
	there, err := os.ReadFile(path)
	text, originalErr := readAll(f, original)
	return err == nil && originalErr == nil && bytes.Equal(there, text)
}
