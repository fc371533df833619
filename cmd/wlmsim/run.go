package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/campaign"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// runFlags are the flags of `run`.
type runFlags struct {
	seed     uint64
	seeds    string
	shard    string
	profiles []string
	set      []string

	openSearch string // folder of its jars
	work
}

func newRun(s streams) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use:   "run PATH...",
		Short: "Run scenario files on a simulated clock and check the results",
		Long: `Run scenario files on a simulated clock. Each run starts the cluster described in the
file, running the simulator's own node code, applies the steps, load and faults, and
checks the invariants and the file's expectations. A folder means every .yaml file
under it. A file with an explore: block is explored once, as by wlmsim explore, whatever
the seeds.

Results go to standard output, a line for each run. A run that did not pass also shows
the checks that failed, with their line in the file, and the command that repeats it.
Runs happen in worker processes. A panic in a node fails its run; a run whose process
dies in another way or exceeds --limit is inconclusive. Such a run is repeated alone, and
the result says whether that happened again. An interrupt writes the results of the runs
that have finished.

With --live the same nodes run on loopback sockets, Bolt files and the wall clock, one run
at a time, with the same expectations, report and page. What cannot be played live is listed
before anything starts, with exit code 2.

With --opensearch DIR the file also runs on real nodes, in real time, and the values of its
expectations and loads stand side by side. DIR has the jars of OpenSearch: those of
make bin/opensearch, or a distribution of your own. It needs a JDK. What real nodes cannot
do is listed before anything starts, with exit code 2. The exit code is 1 if something
failed on either side; a difference alone is no failure.

With several profiles, what differs in the results of a file is shown side by side, a
column for each profile. A dash means that a profile has no such value.`,
		Example: `  wlmsim run scenarios                                  # every file
  wlmsim run lag.yaml --seed 7 --out runs               # one run: see runs/index.html
  wlmsim run lag.yaml --seeds 1..10000 --stop-at-first  # a campaign
  wlmsim run lag.yaml --shrink --out small              # the smallest file that still fails
  wlmsim run lag.yaml --seeds 1..10000 --shard 3/10 --format json > shard-3.json
  wlmsim run lag.yaml --profile submitted,reviewed,3.10  # side by side
  wlmsim run lag.yaml --set groups.analytics.node_limit=5
  wlmsim run lag.yaml --opensearch bin/opensearch       # beside a real OpenSearch`,
		Args: atLeastOne("scenario file or folder"),
		RunE: func(c *cobra.Command, args []string) error {
			var seed *uint64
			if c.Flags().Changed("seed") {
				seed = &f.seed
			}
			if f.live {
				return runLive(c.Context(), s, &f, seed, c.Flags(), args)
			}
			if f.openSearch != "" {
				return runReal(c.Context(), s, &f, seed, c.Flags(), args)
			}
			return runScenarios(c.Context(), s, &f, seed, args)
		},
	}
	flags := c.Flags()
	flags.Uint64Var(&f.seed, "seed", 0, "random seed, instead of the file's")
	flags.StringVar(&f.seeds, "seeds", "", "run with every seed from A to B, inclusive, as A..B")
	flags.StringVar(&f.shard, "shard", "", "with --seeds, run only every N-th seed, as I/N with I from 0 to N-1")
	flags.StringSliceVar(&f.profiles, "profile", nil, "profiles to use, instead of the file's: "+strings.Join(wlm.Profiles(), ", "))
	flags.StringArrayVar(&f.set, "set", nil, "PATH=VALUE: change a value of the files, such as groups.analytics.node_limit=5 (repeatable)")
	flags.BoolVar(&f.live, "live", false, "run on real sockets, Bolt files and the wall clock")
	flags.StringVar(&f.openSearch, "opensearch", "", "folder of a real OpenSearch, to also play the files on its nodes")
	f.work.add(c, "runs", "folder for index.html, a page that shows the results, and for the history, result and scenario of each run")
	flags.BoolVar(&f.twice, "twice", false, "do each run twice and compare the histories; a difference is a note, in the deterministic build a failure")
	flags.BoolVar(&f.stopAtFirst, "stop-at-first", false, "stop at the first run that failed")
	return c
}

func runScenarios(ctx context.Context, s streams, f *runFlags, seed *uint64, paths []string) error {
	f.profiles = once(f.profiles)
	seeds, err := f.check(seed)
	if err != nil {
		return usageError{err}
	}
	files, exploring, err := readScenarios(s, paths, f.set)
	if err != nil {
		return err
	}
	tasks, err := f.tasks(files, seeds)
	if err != nil {
		return usageError{err}
	}
	tasks = append(tasks, explorations(exploring, f.profiles, campaign.Task{Set: f.set, Out: f.out}, f.jobs)...)
	if len(tasks) == 0 {
		fmt.Fprintf(s.err, "wlmsim: nothing to run: --shard %s contains no seeds\n", f.shard)
	}
	if err := f.describeShard(append([]string{"run"}, paths...), slices.Concat(files, exploring)); err != nil {
		return err
	}
	return f.work.do(ctx, s, "run", tasks, explore.Options{})
}

// verdictOf returns an error unless all results passed.
func verdictOf(results []*result.Result) error {
	if v := report.Verdict(results); v != check.Passed {
		return verdictError{v, report.Summary(results)}
	}
	return nil
}

// check checks all flags and returns the seeds; the zero value means each file's own.
func (f *runFlags) check(seed *uint64) (campaign.Seeds, error) {
	seeds, err := parseSeeds(f.seeds, f.shard)
	if seed != nil && f.seeds != "" {
		err = errors.Join(err, errors.New("--seed and --seeds exclude each other"))
	}
	if seed != nil {
		seeds = campaign.Seeds{From: *seed, Count: 1, Every: 1}
	}
	return seeds, errors.Join(err, f.work.check(), checkProfiles(f.profiles))
}

// once returns the current names of profiles, without duplicates.
func once(names []string) (kept []string) {
	for _, name := range names {
		name = wlm.CanonicalProfile(name)
		if !slices.Contains(kept, name) {
			kept = append(kept, name)
		}
	}
	return kept
}

func checkProfiles(profiles []string) error {
	var faults []error
	for _, p := range profiles {
		if _, err := wlm.Profile(p); err != nil {
			faults = append(faults, fmt.Errorf("--profile: %w", err))
		}
	}
	return errors.Join(faults...)
}

// maxRuns bounds a campaign, so that its results fit in memory.
const maxRuns = 1_000_000

// tasks returns the runs of each file under each profile.
func (f *runFlags) tasks(files []scenarioFile, seeds campaign.Seeds) ([]campaign.Task, error) {
	if n := uint64(len(files)) * uint64(max(1, len(f.profiles))); n > 0 && seeds.Count > maxRuns/n {
		return nil, fmt.Errorf("%d files and profiles with %d seeds each are more than %d runs", n, seeds.Count, maxRuns)
	}
	var tasks []campaign.Task
	for _, t := range tasksOf(files, f.profiles, campaign.Task{Set: f.set, Out: f.work.out, Seeds: seeds}) {
		if seeds.Every == 0 {
			t.Seeds = campaign.Seeds{From: t.File.Filled().Seed, Count: 1, Every: 1}
		}
		if t.Seeds.Count > 0 {
			tasks = append(tasks, t)
		}
	}
	return tasks, nil
}

// tasksOf returns a task like another one for each file and profile; without profiles,
// the file's own is used.
func tasksOf(files []scenarioFile, profiles []string, like campaign.Task) (tasks []campaign.Task) {
	for _, file := range files {
		under := profiles
		if len(under) == 0 {
			under = []string{file.parsed.Filled().Profile}
		}
		for _, profile := range under {
			t := like
			t.Path, t.File, t.Profile = file.path, file.parsed, profile
			tasks = append(tasks, t)
		}
	}
	return tasks
}
