package resultmerge

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/untried"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// File is a parsed result file, as written by `wlmsim run --format json`.
type File struct {
	Path string
	report.Document
}

// Merge combines result files into one sorted document, whose runs have the verdicts of [untried.Judge]. It prints a
// note about duplicate runs, and for each file that does not say which shard it covers. It returns an error if two
// files disagree on a finished run's verdict or scenario, or if a file contains fewer results than it claims.
func Merge(files []File, notes io.Writer) (merged report.Document, err error) {
	var truncated []error
	var notRun []Planned
	for _, file := range files {
		nameCampaign(file.Document)
		// The error, about conflicting runs, is ignored here. The call for all files below reports
		// it.
		distinct, _ := distinctResults([]File{file}, io.Discard)
		if want := fewestResults(file.Document); len(distinct) < want {
			truncated = append(truncated, fmt.Errorf(
				"%s: results are missing: it has %d, but its shards finished %d; run them again",
				file.Path, len(distinct), want))
		}

		merged.Shards = append(merged.Shards, file.Shards...)
		notRun = append(notRun, notRunOf(file.Document)...)
		if file.Unchecked || len(file.Shards) == 0 {
			merged.Unchecked = true
			fmt.Fprintf(notes,
				"%s: completeness not checked: it has results written without --seeds or by an earlier release\n",
				file.Path)
		}
	}

	slices.SortFunc(merged.Shards, compareShards)
	merged.Shards = slices.Compact(merged.Shards)
	merged.Results, err = distinctResults(files, notes)
	// If verdicts conflict and the shards ran different binaries, that is the likely cause, so the
	// error mentions it.
	if mixed := MixedBuilds(merged.Shards); err != nil && mixed != nil {
		err = fmt.Errorf("%w\n%s", err, mixed[0])
	}

	merged.Results = withoutRespelledDuplicates(merged.Results)
	slices.SortFunc(merged.Results, compareResults)
	slices.SortFunc(notRun, comparePlanned)
	merged.NotRun, merged.NotRunRepeat = WithoutResult(notRun, merged.Results)
	merged.Results = untried.Judge(merged.Results, awaitsRuns(merged))
	return merged, errors.Join(append(truncated, err)...)
}

// fewestResults returns a lower bound on the number of results in d, computed from how many runs its
// shards say they finished. A document with fewer has lost results.
//
// Shards such as 0/3 and 1/3 run different seeds, so their runs add up. Explorations count only once,
// because every shard repeats them.
func fewestResults(d report.Document) (fewest int) {
	explorations := 0
	for _, r := range d.Results {
		if isExploration(r) {
			explorations++
		}
	}
	for _, siblings := range groupBy(d.Shards, func(s report.Shard) string { return fmt.Sprint(s.Inputs, s.Count) }) {
		runs := 0
		for _, attempts := range groupBy(siblings, func(s report.Shard) string { return fmt.Sprint(s.Index) }) {
			finished := attempts[len(attempts)-1].Finished
			runs += max(0, finished-explorations)
			fewest = max(fewest, finished, runs+min(explorations, finished))
		}
	}
	return fewest
}

func isExploration(r *result.Result) bool {
	return strings.HasPrefix(r.Repeat, result.Command("explore"))
}

// distinctResults returns one result for each run.
func distinctResults(files []File, notes io.Writer) (distinct []*result.Result, err error) {
	var conflicts []string
	// The key is the command line that replays the run, which identifies it.
	finished, stopped := map[string][]attempt{}, map[string][]attempt{}
	var commands []string
	for i := range files {
		file, duplicates := &files[i], 0
		for _, r := range file.Results {
			command := replaycmd.Subject(r)
			if r.StartedAs != "" && !r.Incomplete {
				// The process of this exploration crashed, and the command replays only the schedule that crashed
				// it. Use a separate key: a crash need not repeat, so a passing replay of that schedule is no
				// conflict.
				command += " (crashed)"
			}

			earlier := finished[command]
			if earlier == nil && stopped[command] == nil {
				commands = append(commands, command)
			}
			this := attempt{r, file}
			if r.Incomplete {
				stopped[command] = append(stopped[command], this)
				continue
			}
			finished[command] = append(earlier, this)

			switch outdated := slices.IndexFunc(earlier, this.ranOtherVersion); {
			case earlier == nil:
			case outdated >= 0:
				conflict := fmt.Sprintf("%s and %s ran different versions of %s: leave out the older results",
					earlier[outdated].file.Path, file.Path, r.File)
				if !slices.Contains(conflicts, conflict) {
					conflicts = append(conflicts, conflict)
				}
			case untried.OwnVerdict(earlier[0].Result) != untried.OwnVerdict(r):
				conflicts = append(conflicts, fmt.Sprintf("%s says %s and %s says %s: %s",
					earlier[0].file.Path, earlier[0].Verdict, file.Path, r.Verdict, r.Repeat))
			case len(file.Shards) > 0 && isExploration(r):
				// This duplicate is expected and needs no note: explorations are not split by seed, so
				// every shard runs them.
			default:
				duplicates++
				if duplicates <= maxListed {
					fmt.Fprintf(notes, "%s: duplicate of a run in %s, counted once: %s\n",
						file.Path, earlier[0].file.Path, r.Repeat)
				}
			}
		}
		if duplicates > maxListed {
			fmt.Fprintf(notes, "%s: %d duplicates in all\n", file.Path, duplicates)
		}
	}

	for _, command := range commands {
		distinct = append(distinct, chooseAttempt(finished[command], stopped[command]))
	}
	if conflicts != nil {
		return distinct, errors.New(strings.Join(conflicts, "\n"))
	}
	return distinct, nil
}

// withoutRespelledDuplicates removes duplicates between releases. Release 0.6.0 spelled the replay command
// differently for an exploration that had crashed, was stopped or was rejected (see [replaycmd.Respelled]). A
// result with the old spelling is dropped if a result with the current spelling has the same command, verdict and
// completeness.
//
// If the two results differ, both are kept, and neither replaces nor conflicts with the other. The reason is that
// an old result does not say how its exploration was started. If the exploration hung, its command names just the
// schedule that hung, and a passing replay of that one schedule must not count as a retry of the exploration.
func withoutRespelledDuplicates(results []*result.Result) []*result.Result {
	type ending struct {
		command    string
		verdict    check.Verdict
		incomplete bool
	}
	current := map[ending]bool{}
	for _, r := range results {
		if command, changed := replaycmd.Respelled(r); !changed {
			current[ending{command, r.Verdict, r.Incomplete}] = true
		}
	}
	return slices.DeleteFunc(results, func(r *result.Result) bool {
		command, changed := replaycmd.Respelled(r)
		return changed && current[ending{command, r.Verdict, r.Incomplete}]
	})
}

func compareResults(a, b *result.Result) int {
	return cmp.Or(
		cmp.Compare(path.Clean(a.File), path.Clean(b.File)),
		cmp.Compare(a.Profile, b.Profile),
		cmp.Compare(a.Seed, b.Seed),
		cmp.Compare(a.Repeat, b.Repeat),
	)
}

func compareShards(a, b report.Shard) int {
	return cmp.Or(cmp.Compare(a.Inputs, b.Inputs), cmp.Compare(a.Count, b.Count), cmp.Compare(a.Index, b.Index),
		cmp.Compare(a.Finished, b.Finished), cmp.Compare(a.Incomplete, b.Incomplete),
		cmp.Compare(a.Build, b.Build), cmp.Compare(a.Command, b.Command))
}
