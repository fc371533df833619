package cli

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
	"github.com/wlmsim/wlmsim/sim/internal/report"
)

// earlierOutput recognizes the scenario files that --out has written: the copy in each run's directory, and the files
// of --shrink. If a directory search took them, a scenario that has been fixed would go on failing in its old copy.
//
// Skipping a user's own scenario is worse, because the command can then pass wrongly. So a file counts as output
// only on evidence, and is the user's once it has been edited, renamed or moved.
type earlierOutput struct {
	out string // this command's --out, or ""
	// outIsOnlyArgument is false if a glob such as * has passed --out along with other arguments.
	outIsOnlyArgument bool
}

// isCopy reports whether path is the copy of a scenario in the directory of a run.
func (o earlierOutput) isCopy(path string) bool {
	if filepath.Base(path) != campaign.ScenarioFile || !isRegular(path) {
		return false
	}
	if untouched, wasListed := outfile.Copy(path).Untouched(); wasListed {
		return untouched
	}
	// Releases up to 0.16.0 did not list their files. Such a copy counts if its directory still has the name that its
	// result gives it, and is still in a directory of --out, unless it has evidently been edited.
	folder := filepath.Dir(path)
	return slices.ContainsFunc(outputDirsOf(path), func(dir string) bool { return o.isOut(dir) || hasReportPage(dir) }) &&
		isNamedAfterResult(folder) && outfile.SavedWith(path, filepath.Join(folder, campaign.ResultFile))
}

// isShrunk reports whether path is a file of --shrink that is still where it was written.
func (o earlierOutput) isShrunk(path string) bool {
	if !isRegular(path) {
		return false
	}
	if untouched, wasListed := outfile.Shrunk(path).Untouched(); wasListed {
		return untouched
	}
	// Releases up to 0.16.0 did not list their files. Such a file counts if it has the very text that --shrink
	// would write. That text includes the file's path, as --out spelled it.
	if !bytes.HasPrefix(readHead(path, 64), []byte("# check: ")) {
		return false
	}
	parsed, failure, err := shrink.Read(path)
	if err != nil {
		return false
	}
	small, text := shrink.Shrunk{File: parsed, Failure: failure}, readHead(path, maxScenarioBytes)
	text = bytes.Replace(text, []byte("\n# message: "), []byte("\n# failure: "), 1) // That is its current name.
	absolute, _ := filepath.Abs(path)                                               // After an error, this spelling just does not match.
	spellings := []string{filepath.Clean(path), absolute}
	if o.isOut(filepath.Dir(path)) {
		spellings = append(spellings, filepath.Join(o.out, filepath.Base(path)))
	}
	return slices.ContainsFunc(spellings, func(spelling string) bool { return bytes.Equal(text, small.Text(spelling)) })
}

// chooseSkipped sets skipped on those files of a directory that a command leaves out. These are all copies, and the
// shrunk files in the command's own --out. A shrunk file elsewhere may be kept there as a test.
//
// If the directory has nothing but output, the user means that output, as in `wlmsim run report`. Then only the
// command's own --out is left out, unless that is the only argument, and onlyOutput is true.
func (o earlierOutput) chooseSkipped(files []scenarioFile) (onlyOutput bool) {
	onlyOutput = !slices.ContainsFunc(files, func(f scenarioFile) bool { return !f.copied && !o.isShrunk(f.path) })
	for i := range files {
		f := &files[i]
		inOwnOut := o.isOut(filepath.Dir(f.path))
		if f.copied {
			inOwnOut = slices.ContainsFunc(outputDirsOf(f.path), o.isOut)
		}
		if onlyOutput {
			f.skipped = inOwnOut && !o.outIsOnlyArgument
		} else {
			f.skipped = f.copied || (inOwnOut && o.isShrunk(f.path))
		}
	}
	return onlyOutput
}

// isOut reports whether dir is this command's --out, however the two are spelled.
func (o earlierOutput) isOut(dir string) bool { return sameFile(o.out, dir) }

// outputDirsOf returns the directories that may have been the --out of the copy at path. The runs of --set a=1,2
// are one level deeper than others, in directories such as a=1.
func outputDirsOf(path string) []string {
	dir := filepath.Dir(filepath.Dir(path))
	if strings.Contains(filepath.Base(dir), "=") {
		return []string{dir, filepath.Dir(dir)}
	}
	return []string{dir}
}

// hasReportPage reports whether a directory has an index.html that wlmsim wrote.
func hasReportPage(dir string) bool {
	return bytes.Contains(readHead(filepath.Join(dir, "index.html"), 1024), []byte("<title>wlmsim</title>"))
}

// checkPageIsFree returns an error if the HTML report in a directory would replace a page that wlmsim did not write.
func checkPageIsFree(dir string) error {
	path := filepath.Join(dir, "index.html")
	if len(readHead(path, 1)) > 0 && !hasReportPage(dir) {
		return fmt.Errorf("--out would replace %s, which wlmsim did not write: move that file, or choose another directory", path)
	}
	return nil
}

// isNamedAfterResult reports whether a directory holds the result of one run, and has the name that --out gives it.
func isNamedAfterResult(folder string) bool {
	const maxResultBytes = 1 << 28
	results, err := report.Read(bytes.NewReader(readHead(filepath.Join(folder, campaign.ResultFile), maxResultBytes)))
	if err != nil || len(results) != 1 {
		return false
	}
	// The first releases called the profile 3.10 "upstream". Reading a result renames it.
	former := *results[0]
	former.Profile = "upstream"
	return slices.Contains([]string{campaign.Folder("", results[0]), campaign.Folder("", &former)}, filepath.Base(folder))
}
