package runner

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Test is a test that the fuzzer has generated. It is an ordinary scenario, so a failing test can be
// saved to a file and run again.
type Test struct {
	fuzz.Test
	File *scenario.File
	// Repeat is the command line that generates and runs this test again.
	Repeat string
}

// Fuzz generates and runs one test per seed, and returns the results sorted by seed. If duration is
// positive, no new test starts after that time. Tests that do not pass are saved in the directory
// r.Out.
func (r *Runner) Fuzz(
	ctx context.Context,
	seeds campaign.Seeds,
	duration time.Duration,
	generate func(seed uint64) (Test, error),
) ([]*result.Result, error) {
	dir, err := os.MkdirTemp("", "wlmsim-fuzz-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	z := &fuzzer{
		Runner:   r,
		seeds:    seeds,
		dir:      dir,
		generate: generate,
		progress: NewProgress(r.Stderr, r.StderrWidth, "test", int(seeds.Count)),
	}
	z.progress.duration = duration
	return r.runCampaign(ctx, plan{progress: z.progress, seeded: true, execute: z.runSeeds, write: z.report})
}

// fuzzer holds the state of one call of [Runner.Fuzz].
type fuzzer struct {
	*Runner
	seeds campaign.Seeds
	// dir is a temporary directory for the scenario files of the running tests.
	dir      string
	generate func(seed uint64) (Test, error)
	progress *Progress
}

// fuzzed is the outcome of one generated test. If the test was interrupted before it failed, both result and err are
// nil.
type fuzzed struct {
	task   campaign.Task
	result *result.Result
	err    error
}

// runSeeds runs up to z.Jobs tests concurrently, and calls done with each result. It starts no more tests when the
// seeds or the time run out, after an error, or, with StopAtFirst, once a test has not passed. Such a test is kept for
// reporting and shrinking only if it shows a problem that no earlier test with the same verdict had; see [problemsOf].
func (z *fuzzer) runSeeds(ctx context.Context, done func(*result.Result)) (finished outcome, err error) {
	finished.generated = true
	ticks := time.Tick(time.Second)
	started := uint64(0)
	running := 0
	ended := make(chan fuzzed)
	more := func() bool {
		inTime := started == 0 || z.progress.duration == 0 || time.Since(z.progress.began) < z.progress.duration
		found := z.StopAtFirst && len(finished.kept) > 0
		wanted := started < z.seeds.Count && inTime && !found
		return wanted && err == nil && ctx.Err() == nil
	}

	for {
		for ; running < max(1, z.Jobs) && more(); running++ {
			seed := z.seeds.At(started)
			started++
			go func() { ended <- z.runSeed(ctx, seed) }()
		}
		if running == 0 {
			slices.SortFunc(finished.results, func(a, b *result.Result) int { return cmp.Compare(a.Seed, b.Seed) })
			return finished, err
		}

		select {
		case test := <-ended:
			running--
			err = cmp.Or(err, test.err)
			if test.result != nil {
				finished.add(test)
				done(test.result)
			}
		case <-ticks:
			z.progress.printIfDue()
		}
	}
}

func (o *outcome) add(test fuzzed) {
	r := test.result
	o.results = append(o.results, r)
	isNew := func(problem string) bool {
		return !slices.ContainsFunc(o.kept, func(other *result.Result) bool {
			return other.Verdict == r.Verdict && slices.Contains(problemsOf(other), problem)
		})
	}
	if r.Verdict != check.Passed && slices.ContainsFunc(problemsOf(r), isNew) {
		o.page = true
		o.kept = append(o.kept, r)
		o.tasks = append(o.tasks, test.task)
		slices.SortStableFunc(o.kept, func(a, b *result.Result) int { return triage.CompareVerdicts(a.Verdict, b.Verdict) })
	}
}

// problemsOf returns the names of the checks by which a test that did not pass is told apart from other such tests.
// Among the checks that have the test's verdict, these are the first check and all invariants. The test's other
// expectations are left out, since one bug can fail dozens of them, and their names differ between tests. If no
// check has the test's verdict, the result is the single name "".
func problemsOf(r *result.Result) (names []string) {
	for _, c := range r.Checks {
		if c.Verdict == r.Verdict && (names == nil || !c.FromScenario()) {
			names = append(names, c.Name)
		}
	}
	if names == nil {
		return []string{""}
	}
	return names
}

func (z *fuzzer) runSeed(ctx context.Context, seed uint64) fuzzed {
	test, err := z.generate(seed)
	if err != nil {
		return fuzzed{err: err}
	}

	task := campaign.Task{Path: filepath.Join(z.dir, test.Name), File: test.File, Profile: test.File.Profile}
	if test.Schedules > 0 {
		task.Flags = []string{"--schedules", strconv.Itoa(test.Schedules)}
	} else {
		task.Seeds = campaign.Seeds{From: seed, Count: 1, Every: 1}
	}
	defer os.Remove(task.Path)
	if err := os.WriteFile(task.Path, test.Text, 0o666); err != nil {
		return fuzzed{err: err}
	}

	r, err := z.runTask(ctx, task, test)
	if r == nil {
		return fuzzed{err: err}
	}

	// Replace the result's path and replay command with the test's own. The originals name a temporary file, which
	// is about to be removed.
	r.File, r.Repeat, r.StartedAs = test.Name, test.Repeat, ""
	// Warnings are dropped, because random scenarios deliberately contain steps that fail or have no
	// effect.
	r.Warnings = nil
	if r.Verdict != check.Passed {
		return z.save(ctx, task, test, r)
	}

	// The details of a passed test are dropped to save memory. An hour of fuzzing gives tens of
	// thousands of results.
	r.Names, r.Loads, r.Groups, r.LoadDetails, r.Timeline, r.StepRows = nil, nil, nil, nil, nil, nil
	if r.Exploration != nil {
		for i := range r.Exploration.Outcomes {
			r.Exploration.Outcomes[i].Steps = nil
		}
	}
	return fuzzed{result: r}
}

// save writes the scenario file of a test that did not pass to the --out directory.
func (z *fuzzer) save(ctx context.Context, task campaign.Task, test Test, r *result.Result) fuzzed {
	task.Out = z.Out
	task.Path = freePathFor(task, test)
	r.File = task.Path
	removeHistory(task.Out, r)
	err := writeFileWithDirs(task.Path, test.Text)
	if err != nil {
		return fuzzed{task, r, fmt.Errorf("--out %s: want a writable directory: %w", task.Out, err)}
	}
	if r.Exploration == nil && r.Verdict == check.Failed {
		// The test runs a second time, now with an output directory, to record its events for the HTML
		// report.
		_, err = z.runTask(ctx, task, test)
	}
	return fuzzed{task, r, err}
}

// freePathFor returns the path under --out at which to save a test. If saving the test under its own name would
// replace a file with another text, which the user may have edited, the name gets a number, as in race-3.2.yaml.
func freePathFor(task campaign.Task, test Test) string {
	stem := filepath.Join(task.Out, strings.TrimSuffix(test.Name, ".yaml"))
	task.Path = stem + ".yaml"
	for i := 2; ; i++ {
		there, err := os.ReadFile(task.Path)
		isFree := err != nil || bytes.Equal(there, test.Text)
		if isFree && checkFolders([]campaign.Task{task}) == nil {
			return task.Path
		}
		task.Path = fmt.Sprintf("%s.%d.yaml", stem, i)
	}
}

// runTask runs one generated test. If ctx is cancelled before the test has failed, it returns a nil
// result and a nil error.
func (z *fuzzer) runTask(ctx context.Context, task campaign.Task, test Test) (*result.Result, error) {
	oneAtATime := campaign.Config{Jobs: 1, Done: func(*result.Result) {}}
	results, err := z.execute(ctx, []campaign.Task{task}, explore.Options{Schedules: test.Schedules}, oneAtATime)
	switch {
	case ctx.Err() != nil && report.Verdict(results) != check.Failed:
		return nil, nil
	case ctx.Err() != nil:
		return results[0], nil
	case err != nil:
		return nil, err
	}
	return results[0], nil
}

// report prints the results and a summary. The text and github formats show a test that did not pass only if it had a
// problem that no earlier test with the same verdict had (see [problemsOf]). The other formats contain every result.
func (z *fuzzer) report(finished outcome) error {
	if z.Format != "text" && z.Format != "github" {
		resultsErr := z.write(finished, z.progress.total)
		summaryErr := writeFuzzSummary(z.Stderr, z.StderrWidth, finished.results)
		return errors.Join(resultsErr, summaryErr)
	}
	named := false
	for _, r := range finished.kept {
		one := *r
		// Name the build only once, although each test gets a report of its own.
		if named {
			one.Build = ""
		}
		named = named || one.Build != ""
		if err := report.Write(z.Stdout, z.Format, []*result.Result{&one}, z.Style); err != nil {
			return err
		}
	}
	if err := writeFuzzSummary(z.Stdout, z.Style.Width, finished.results); err != nil {
		return err
	}
	return z.writeProblem(finished.problem)
}

// summaryWidth is the width of the summary if there is no terminal.
const summaryWidth = 100

// writeFuzzSummary prints how many tests passed, what they covered, and what they never reached.
// results must be sorted by seed.
func writeFuzzSummary(w io.Writer, width int, results []*result.Result) error {
	if len(results) == 0 {
		_, err := fmt.Fprintln(w, "no test was run")
		return err
	}

	races, schedules, searches := 0, 0, 0
	verdicts := map[check.Verdict]int{}
	for _, r := range results {
		verdicts[r.Verdict]++
		searches += r.Searches.Sent
		if r.Exploration != nil {
			races++
			schedules += r.Exploration.Schedules
		}
	}

	rows := [][]string{
		{string(report.Verdict(results)), fmt.Sprintf("seeds %d..%d: %d passed, %d failed, %d inconclusive",
			results[0].Seed, results[len(results)-1].Seed,
			verdicts[check.Passed], verdicts[check.Failed], verdicts[check.Inconclusive])},
		{"races", fmt.Sprintf("%d, in %d schedules", races, schedules)},
		{"clusters", fmt.Sprintf("%d, with %d searches", len(results)-races, searches)},
		{"named steps", fuzz.Steps(results).String()},
		{"rare paths", fuzz.RarePaths(results)},
		{"invariants", fuzz.Invariants(results).String()},
	}
	if known := fuzz.ExpectedFailures(results); known != nil {
		rows = append(rows, []string{"known bugs", "expected failures of " + strings.Join(known, ", ")})
	}
	rows = append(rows, []string{
		"cannot find",
		"data races; races under a lock, on channels or at shutdown; REST and result bugs",
	})

	_, err := fmt.Fprintln(w, strings.Join(columns.Lines(rows, cmp.Or(width, summaryWidth)), "\n"))
	return err
}

// writeFileWithDirs writes a file, after creating any missing parent directories.
func writeFileWithDirs(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o666)
}
