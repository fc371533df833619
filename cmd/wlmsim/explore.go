package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/wlmsim/wlmsim/sim/campaign"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// exploreFlags are the flags of `explore`.
type exploreFlags struct {
	schedules   int
	preemptions string
	anywhere    string
	schedule    string
	profiles    []string
	set         []string
	work
}

func newExplore(s streams) *cobra.Command {
	var f exploreFlags
	c := &cobra.Command{
		Use:   "explore PATH...",
		Short: "Find races: execute the explore: blocks of scenario files under many schedules",
		Long: `Execute the explore: block of each file under every schedule within a bound on
preemptions, fewest first, and print the possible outcomes, each with the number of
schedules that lead to it and the shortest one. A directory means every .yaml file under
it that has such a block.

A preemption is a switch from a thread that could have gone on. It can happen before each
action of a client, at each named step (see wlmsim steps), and before each lock and atomic
operation of the throttle, the applier and the coordinator, unless the thread holds a
lock. By default a schedule has one preemption at any of these points, or two at named
steps, locks and stores. The verdict says what was covered.

A block without a node explores the whole cluster, including raft, at named steps and at
the arrival of messages. Its schedules are sampled from the file's seed, so the bounds on
preemptions do not apply to it.

Explorations run in worker processes, --jobs of them in parallel; a single one executes
as many schedules in parallel. A panic in an explored node is a failure: the report has the
schedule and the command that repeats it. An exploration whose process dies in another
way is inconclusive, as is one that exceeds --limit, with what it has seen.

With several profiles, what differs in the outcomes of a file is shown side by side.`,
		Example: `  wlmsim explore scenarios/explore                              # every file
  wlmsim explore lag.yaml --set switches.missing_counters=default_group
  wlmsim explore lag.yaml --schedule 'update×2 applier first×3' # one schedule, step by step
  wlmsim explore lag.yaml --preemptions 4
  wlmsim explore lag.yaml --preemptions-anywhere 2
  wlmsim explore lag.yaml --preemptions all --format json
  wlmsim explore lag.yaml --profile submitted,reviewed          # side by side
  wlmsim explore lag.yaml --out lag                             # see it: lag/index.html
  wlmsim explore lag.yaml --shrink --out small                  # the smallest file that still fails
  wlmsim explore scenarios/clusters --schedules 1000           # whole clusters`,
		Args: atLeastOne("scenario file or folder"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := noteObsoleteExploreFlags(s.err, c.Flags()); err != nil {
				return usageError{err}
			}
			f.profiles = once(f.profiles)
			o, err := f.options(c.Flags().Changed("schedule"))
			if err != nil {
				return usageError{err}
			}
			files, err := readExplorations(s, args, &f)
			if err != nil {
				return err
			}
			like := campaign.Task{Set: f.set, Out: f.out}
			c.Flags().Visit(func(flag *pflag.Flag) { // which choose the schedules
				if slices.Contains([]string{"schedules", "preemptions", "preemptions-anywhere", "schedule"}, flag.Name) {
					like.Flags = append(like.Flags, "--"+flag.Name+"="+flag.Value.String())
				}
			})
			return f.work.do(c.Context(), s, "exploration", explorations(files, f.profiles, like, f.jobs), o)
		},
	}
	flags := c.Flags()
	flags.IntVar(&f.schedules, "schedules", 0, fmt.Sprintf("maximum number of schedules; default: no maximum for one node, %d for a whole cluster", explore.DefaultDrawn))
	flags.StringVar(&f.preemptions, "preemptions", "", fmt.Sprintf("maximum number of preemptions in a schedule, or all; default: the file's, or %d", explore.DefaultPreemptions))
	flags.StringVar(&f.anywhere, "preemptions-anywhere", "", fmt.Sprintf("maximum for schedules that preempt at any lock or atomic, or all; one more if none is at a load or add; 0: named steps only; default: %d", explore.DefaultAnywhere))
	flags.StringVar(&f.schedule, "schedule", "", "execute only this schedule, such as 'update applier×3 first'")
	flags.StringSliceVar(&f.profiles, "profile", nil, "profiles to use, instead of the file's: "+strings.Join(wlm.Profiles(), ", "))
	flags.StringArrayVar(&f.set, "set", nil, "PATH=VALUE: change a value of the files, such as switches.acquire=rollback (repeatable)")
	addObsoleteExploreFlags(flags)
	f.work.add(c, "explorations", "folder for index.html, a page that shows the results, and for the result of each exploration")
	return c
}

// options checks all flags and returns the options that all explorations share.
func (f *exploreFlags) options(replayed bool) (explore.Options, error) {
	preemptions, badPreemptions := parseBound("--preemptions", f.preemptions)
	anywhere, badAnywhere := parseBound("--preemptions-anywhere", f.anywhere)
	o := explore.Options{Schedules: f.schedules, Preemptions: preemptions, Anywhere: anywhere}
	faults := []error{badPreemptions, badAnywhere, o.Check(), f.work.check(), checkProfiles(f.profiles)}
	if replayed {
		var err error
		if o.Schedule, err = explore.ParseSchedule(f.schedule); o.Schedule == nil {
			o.Schedule = explore.Schedule{}
		}
		faults = append(faults, err, f.alone())
	}
	return o, errors.Join(faults...)
}

// parseBound parses the value of a flag that bounds preemptions. It returns nil for "".
func parseBound(flag, value string) (*int, error) {
	n, err := strconv.Atoi(value)
	switch {
	case value == "":
		return nil, nil
	case value == "all":
		n = explore.AllPreemptions
	case err != nil || n < 0:
		return nil, fmt.Errorf("%s %s: want 0 or more, or all", flag, value)
	}
	return &n, nil
}

// bounded reports whether a flag bounds the preemptions.
func (f *exploreFlags) bounded() bool { return f.preemptions != "" || f.anywhere != "" }

// alone returns an error if --schedule is combined with flags that choose schedules.
func (f *exploreFlags) alone() error {
	if f.schedules != 0 || f.bounded() {
		return errors.New("--schedule excludes --schedules and --preemptions, and --preemptions-anywhere too")
	}
	return nil
}

// readExplorations reads all files that have an explore: block.
func readExplorations(s streams, paths []string, flags *exploreFlags) ([]scenarioFile, error) {
	files, err := readFiles(s, paths, flags.set)
	if err != nil {
		return nil, err
	}
	for i := range files {
		files[i].parsed = files[i].parsed.Exploration()
	}
	anySingle := slices.ContainsFunc(files, func(f scenarioFile) bool { return f.parsed.Explore != nil && !explore.Whole(f.parsed) })
	var kept []scenarioFile
	var faults []error
	for _, f := range files {
		switch {
		case flags.bounded() && !anySingle && explore.Whole(f.parsed) && f.named:
			faults = append(faults, fmt.Errorf("%s explores a whole cluster, whose orders are drawn at random: --preemptions is for those of one node", f.path))
		case flags.bounded() && explore.Whole(f.parsed):
			fmt.Fprintf(s.err, "%s explores a whole cluster: its schedules are sampled, with no bound on preemptions\n", f.path)
			kept = append(kept, f)
		case f.parsed.Explore != nil:
			kept = append(kept, f)
		case f.named:
			faults = append(faults, fmt.Errorf("%s has no explore: block: wlmsim run %s runs it", f.path, result.Quoted(f.path)))
		}
	}
	if len(faults) == 0 && len(kept) == 0 {
		faults = append(faults, errors.New("no file has an explore: block"))
	}
	if len(faults) > 0 {
		return nil, usageError{errors.Join(faults...)}
	}
	return kept, nil
}

// explorations returns an exploration for each file and profile. If there are fewer than
// jobs, each uses several processors.
func explorations(files []scenarioFile, profiles []string, like campaign.Task, jobs int) []campaign.Task {
	all := tasksOf(files, profiles, like)
	for i := range all {
		all[i].Processors = min(max(1, jobs/len(all)), explore.MaxWorkers)
		if explore.Whole(all[i].File) {
			all[i].Flags = slices.DeleteFunc(slices.Clone(like.Flags), func(flag string) bool { return strings.HasPrefix(flag, "--preemptions") })
		}
	}
	return all
}
