package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/size"
)

// sizeFlags are the flags of `size`.
type sizeFlags struct {
	size.Options
	seeds, format, out string
}

// sizeFormats are the formats of `size`, the default first.
var sizeFormats = []string{"text", "json", "csv"}

func newSize(s streams) *cobra.Command {
	var f sizeFlags
	c := &cobra.Command{
		Use:   "size FILE",
		Short: "Find the limit that a group needs: compare values of a scenario by many fast runs",
		Long: `Find the limit that a group needs. With only a --goal, size searches for the smallest node_limit
that meets it, or the largest if all goals are about latency. With --set it compares the values
given, separated by commas. Each combination has a line with the percentage throttled, the latency
and the most throttled user; one more line has no limit. The choice is tried again with a node
down. Where users or durations are assumed, size also gives a range.

A goal has the name of a load or a group, a metric and a bound. Metrics are throttled (or refused),
gave_up, failed and served, as percentages of the searches sent, and median, p90, p95 and p99 of
those served. The exit code is 1 if no value meets the goals, and 2 if no limit could apply.

Runs use a model of the nodes with the real throttle, a hundred times as fast as wlmsim run.
It leaves out steps, faults, races, lag, and limits on processors and memory.`,
		Example: `  wlmsim size dashboards.yaml --set groups.dashboards.node_limit=1,2,5,none --goal 'dashboards.throttled < 2%'
  wlmsim size dashboards.yaml --goal 'dashboards.throttled < 2%'
  wlmsim size dashboards.yaml --set groups.dashboards.node_limit=1,2 --set groups.dashboards.by=username,role
  wlmsim size dashboards.yaml --set groups.dashboards.node_limit=1,2 --set groups.dashboards.shared_limit=none,5
  wlmsim size dashboards.yaml --set 'load.dashboards.retry={attempts: 2},{attempts: 5, wait: 1s}'
  wlmsim size dashboards.yaml --set groups.dashboards.node_limit=1,2,5 --out sizes   # see it: sizes/index.html`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("want one scenario file: %s", c.UseLine())
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			f.Sample = !c.Flags().Changed("seeds")
			return f.run(c.Context(), s, args[0])
		},
	}
	flags := c.Flags()
	flags.StringArrayVar(&f.Set, "set", nil, "PATH=VALUE,VALUE...: compare values of the file, such as groups.analytics.node_limit=1,2,none (repeatable)")
	flags.StringArrayVar(&f.Goals, "goal", nil, "what the values have to reach, such as 'dashboards.throttled < 2%' (repeatable)")
	flags.StringVar(&f.seeds, "seeds", "1..10", "run each line with every seed from A to B, inclusive, as A..B; unless it is given, a long trace is sampled")
	flags.StringVar(&f.Down, "down", "", "data node or coordinator that is down, such as d1: the others get its clients, and replicas the searches of its shards")
	flags.StringVar(&f.Profile, "profile", "", "profile to use, instead of the file's")
	flags.StringVar(&f.format, "format", sizeFormats[0], strings.Join(sizeFormats, ", "))
	flags.StringVar(&f.out, "out", "", "directory for index.html, a page that shows the answer")
	return c
}

func (f *sizeFlags) run(ctx context.Context, s streams, path string) error {
	q, err := f.question(s, path)
	if err != nil {
		return usageError{err}
	}
	if !q.Long() {
		defer collectLess()()
	}
	progress := newProgress(s.err, "run", q.Runs())
	r, err := q.Answer(ctx, runtime.GOMAXPROCS(0), func() {
		progress.total = max(progress.total, progress.ended+1)
		progress.done(&result.Result{Verdict: check.Passed})
	})
	progress.end()
	if err != nil {
		return err
	}
	results := []*result.Result{r}
	switch f.format {
	case "json":
		err = report.JSON(s.out, results)
	case "csv":
		err = report.SizingCSV(s.out, r)
	default:
		err = report.Sizing(s.out, r, styleOf(s.out))
	}
	if err != nil {
		return err
	}
	if f.out != "" {
		page, err := writePage(f.out, results)
		if err != nil {
			return err
		}
		fmt.Fprintf(s.err, "open %s in a browser to see the answer\n", page)
	}
	if r.Verdict != check.Passed {
		return verdictError{r.Verdict, "no value meets the goals"}
	}
	return nil
}

// question checks all flags and the file, and reports all mistakes at once.
func (f *sizeFlags) question(s streams, path string) (*size.Question, error) {
	if _, err := findScenarios([]string{path}); err != nil {
		return nil, err
	}
	seeds, err := parseSeeds(f.seeds, "")
	if !slices.Contains(sizeFormats, f.format) {
		err = errors.Join(err, fmt.Errorf("--format %q: want one of %s", f.format, strings.Join(sizeFormats, ", ")))
	}
	if f.Profile != "" {
		err = errors.Join(err, checkProfiles([]string{f.Profile}))
	}
	f.Seed, f.Runs = seeds.From, int(seeds.Count)
	q, wrong := size.Read(path, f.Options)
	if err = errors.Join(err, wrong, makeFolder(f.out)); err != nil {
		err = errors.New(harmless(err.Error())) // which can have lines of the file
	}
	return q, err
}
