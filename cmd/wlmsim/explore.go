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
	schedule    string
	profiles    []string
	set         []string
	work
}

func newExplore(s streams) *cobra.Command {
	var f exploreFlags
	c := &cobra.Command{
		Use:   "explore PATH...",
		Short: "Find races: execute the explore: blocks of scenario files in all orders of their steps",
		Long: `Execute the explore: block of each file in every order of its steps, those with the
fewest preemptions first, and print the possible outcomes, each with the number of orders
that lead to it and the shortest one. A folder means every .yaml file under it that has
such a block.

A step begins before each action of a client and at each named step of the node's code
(see wlmsim steps). The code between two of them runs as one step: a race inside it is
not found. A preemption is a switch from a thread that could have gone on. By default
orders have at most 2, or as many as the file says; the output says whether more remain.

A block without a node explores the whole cluster, including raft: a step is then also
the arrival of a message between two nodes. There are too many orders to execute them
all, so they are drawn at random from the file's seed.

Explorations run in worker processes, --jobs of them in parallel; a single one executes
as many orders in parallel. A panic in an explored node is a failure: the report has the
schedule and the command that repeats it. An exploration whose process dies in another
way is inconclusive, as is one that exceeds --limit, with what it has seen.

With several profiles, what differs in the outcomes of a file is shown side by side.`,
		Example: `  wlmsim explore scenarios/explore                              # every file
  wlmsim explore lag.yaml --set switches.missing_counters=default_group
  wlmsim explore lag.yaml --schedule 'update×2 applier first×3' # one order, step by step
  wlmsim explore lag.yaml --preemptions 4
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
				if slices.Contains([]string{"schedules", "preemptions", "schedule"}, flag.Name) {
					like.Flags = append(like.Flags, "--"+flag.Name+"="+flag.Value.String())
				}
			})
			return f.work.do(c.Context(), s, "exploration", explorations(files, f.profiles, like, f.jobs), o)
		},
	}
	flags := c.Flags()
	flags.IntVar(&f.schedules, "schedules", 0, fmt.Sprintf("maximum number of orders; default: no maximum for one node, %d for a whole cluster", explore.DefaultDrawn))
	flags.StringVar(&f.preemptions, "preemptions", "", fmt.Sprintf("maximum number of preemptions in an order, or all; default: the file's, or %d", explore.DefaultPreemptions))
	flags.StringVar(&f.schedule, "schedule", "", "execute only this schedule, such as 'update applier×3 first'")
	flags.StringSliceVar(&f.profiles, "profile", nil, "profiles to use, instead of the file's: "+strings.Join(wlm.Profiles(), ", "))
	flags.StringArrayVar(&f.set, "set", nil, "PATH=VALUE: change a value of the files, such as switches.acquire=rollback (repeatable)")
	addObsoleteExploreFlags(flags)
	f.work.add(c, "explorations", "folder for index.html, a page that shows the results, and for the result of each exploration")
	return c
}

// options checks all flags and returns the options that all explorations share.
func (f *exploreFlags) options(replayed bool) (explore.Options, error) {
	o := explore.Options{Schedules: f.schedules}
	var faults []error
	if f.preemptions != "" {
		n, err := strconv.Atoi(f.preemptions)
		switch {
		case f.preemptions == "all":
			n = explore.AllPreemptions
		case err != nil || n < 0:
			faults = append(faults, fmt.Errorf("--preemptions %s: want 0 or more, or all", f.preemptions))
		}
		o.Preemptions = &n
	}
	faults = append(faults, o.Check(), f.work.check(), checkProfiles(f.profiles))
	if replayed {
		var err error
		if o.Schedule, err = explore.ParseSchedule(f.schedule); o.Schedule == nil {
			o.Schedule = explore.Schedule{}
		}
		faults = append(faults, err, f.alone())
	}
	return o, errors.Join(faults...)
}

// alone returns an error if --schedule is combined with flags that choose schedules.
func (f *exploreFlags) alone() error {
	if f.schedules != 0 || f.preemptions != "" {
		return errors.New("--schedule excludes --schedules and --preemptions")
	}
	return nil
}

// readExplorations reads all files that have an explore: block.
func readExplorations(s streams, paths []string, flags *exploreFlags) ([]scenarioFile, error) {
	files, err := readFiles(s, paths, flags.set)
	if err != nil {
		return nil, err
	}
	var kept []scenarioFile
	var faults []error
	for _, f := range files {
		switch {
		case f.named && flags.preemptions != "" && explore.Whole(f.parsed):
			faults = append(faults, fmt.Errorf("%s explores a whole cluster, whose orders are drawn at random: --preemptions is for those of one node", f.path))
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
	}
	return all
}
