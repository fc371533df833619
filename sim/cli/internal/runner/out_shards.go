package runner

import (
	"io"
	"path/filepath"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/result"
)

// writePage writes the HTML report of this command's results. Shards can share one directory of --out, and so one
// page. The page of a shard therefore also has the runs of other commands there that have not passed.
func (r *Runner) writePage(tasks []campaign.Task, own []*result.Result) error {
	var inputs []string
	for _, t := range tasks {
		inputs = append(inputs, campaign.InputsOf(t.Path, t.File)...)
	}
	if !r.Partial {
		return WritePage(r.Stderr, r.Out, own, inputs...)
	}
	seen := map[string]bool{}
	for _, one := range own {
		seen[r.folderOf(one)] = true
	}

	others := r.newProblems(seen)
	for notes := r.Stderr; ; notes = io.Discard {
		if err := WritePage(notes, r.Out, slices.Concat(own, others), slices.Concat(inputs, r.resultFiles(others))...); err != nil {
			return err
		}
		// Another shard may have failed meanwhile, and this page may have replaced its page. That shard has saved
		// its results before its page, so a look after the write finds them.
		late := r.newProblems(seen)
		if late == nil {
			break
		}
		others = append(others, late...)
	}
	if others != nil {
		safetext.Printf(r.Stderr, "note: the report also has %s of other commands in %s that did not pass",
			english.Count(len(others), "run"), r.Out)
	}
	return nil
}

// newProblems returns the results in --out that have not passed, and are still valid. It skips the folders in seen,
// and adds those that it reads.
func (r *Runner) newProblems(seen map[string]bool) (problems []*result.Result) {
	tooOld := 0
	plain, compared, _ := campaign.Folders(r.Out) // If the directory cannot be searched, it has no results to add.
	for _, folder := range slices.Concat(plain, compared) {
		if seen[folder] || campaign.Outdated.IsOn(folder) || campaign.Gone.IsOn(folder) {
			continue
		}
		stored, ok := resultIn(folder)
		seen[folder] = true
		switch {
		case !ok || !isProblem(stored) || r.hasOtherVersion(stored):
		case r.isTooOldToDraw(stored):
			tooOld++
		default:
			problems = append(problems, stored)
		}
	}
	if tooOld > 0 {
		safetext.Printf(r.Stderr, "note: the report leaves out %s in %s that did not pass under an earlier release: run those again, or use another directory",
			english.Count(tooOld, "run"), r.Out)
	}
	return problems
}

// isTooOldToDraw reports whether a result was stored before release 0.21.0, and so may lack what a page draws. Later
// results have a digest of their scenario, with two exceptions. A failure of wlmsim fuzz names its build instead. The
// result of a crashed worker has only checks, which a page can always show.
func (r *Runner) isTooOldToDraw(stored *result.Result) bool {
	hasOnlyChecks := stored.SimulatedSeconds == 0 && stored.Exploration == nil
	return stored.Digest == "" && stored.Build != r.Build && !hasOnlyChecks
}

// resultFiles returns the paths at which results are stored. Such a file is as private as the traces of its run, which
// this command may not know.
func (r *Runner) resultFiles(results []*result.Result) (paths []string) {
	for _, one := range results {
		paths = append(paths, filepath.Join(r.folderOf(one), campaign.ResultFile))
	}
	return paths
}

func (r *Runner) folderOf(one *result.Result) string {
	return campaign.Folder(folderFor(r.Out, one.Compared), one)
}

func isProblem(r *result.Result) bool {
	return r.Verdict == check.Failed || r.Verdict == check.Inconclusive
}
