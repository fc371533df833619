package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/campaign"
	"github.com/wlmsim/wlmsim/sim/cli/internal/runner"
	"github.com/wlmsim/wlmsim/sim/real"
	"github.com/wlmsim/wlmsim/sim/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// withReal are the flags of `run` that --opensearch allows.
var withReal = []string{"opensearch", "seed", "profile", "set", "format", "fail-on-warning"}

// runReal runs each file in the simulator and on real nodes, and shows both results.
func runReal(ctx context.Context, s streams, f *runFlags, seed *uint64, given *pflag.FlagSet, paths []string) error {
	build, err := checkReal(f, given)
	if err != nil {
		return usageError{err}
	}
	files, err := f.readCompared(s, paths, seed != nil)
	if err != nil {
		return err
	}
	playable, err := selectPlayable(s, files, build, &f.strict)
	if err != nil {
		return err
	}
	if notRun := len(files) - len(playable); notRun > 0 {
		defer fmt.Fprintf(s.err, "not run: %d of %d files, named above\n", notRun, len(files))
	}
	var all []*result.Result
	var failures []error
	tasks := tasksOf(playable, f.profiles, campaign.Task{})
	compared := runner.Compared(tasks)
	for i, t := range tasks {
		o := world.Options{Seed: seed, Profile: t.Profile, Path: t.Path, Set: t.Set}
		simulated, err := world.Run(t.File, o)
		if err != nil {
			return err
		}
		played, err := real.Play(ctx, t.File, f.openSearch, o, s.err)
		if ctx.Err() != nil {
			return fmt.Errorf("interrupted before the end of %s: %w", t.Path, ctx.Err())
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("run %s on OpenSearch: %w", t.Path, err))
			continue
		}
		simulated.Compared, played.Compared = compared[i], compared[i]
		all = append(all, simulated, played)
		if f.Format == "text" {
			if err := report.Beside(s.out, simulated, played, f.Style); err != nil {
				return err
			}
		}
	}
	if f.Format != "text" {
		f.Style.FailOnWarning = f.strict.enabled
		if err := report.Write(s.out, f.Format, all, f.Style); err != nil {
			return err
		}
	}
	if len(failures) > 0 {
		return errors.Join(failures...)
	}
	return f.strict.verdictOf(all, "")
}

// selectPlayable returns the files that a build can play, and names the others with their first
// obstacle, which counts as a warning. It fails if none is left, or if the command line names one
// that cannot be played.
func selectPlayable(s streams, files []scenarioFile, build *real.Build, strict *failOnWarning) (playable []scenarioFile, err error) {
	named := slices.DeleteFunc(slices.Clone(files), func(f scenarioFile) bool { return !f.named })
	if bad := countUnplayable(s, named, build.Playable); bad > 0 {
		return nil, usageError{fmt.Errorf("scenario files that cannot run on OpenSearch %s: %d of %d", build.Version, bad, len(named))}
	}
	for _, file := range files {
		if obstacles, found := errors.AsType[scenario.Faults](build.Playable(file.parsed)); found {
			fmt.Fprintln(s.err, safetext.Line(fmt.Sprintf("not run      %s:%d: %s", file.path, obstacles[0].Line, obstacles[0].Message)))
			strict.count(file.path)
			continue
		}
		playable = append(playable, file)
	}
	if len(playable) == 0 {
		return nil, usageError{fmt.Errorf("scenario files that cannot run on OpenSearch %s: %d of %[2]d", build.Version, len(files))}
	}
	return playable, nil
}

// checkReal checks the flags and returns the build of --opensearch.
func checkReal(f *runFlags, given *pflag.FlagSet) (*real.Build, error) {
	errs := []error{report.CheckFormat(f.Format), checkProfiles(f.profiles)}
	given.Visit(func(flag *pflag.Flag) {
		if !slices.Contains(withReal, flag.Name) {
			errs = append(errs, fmt.Errorf("--opensearch cannot be combined with --%s", flag.Name))
		}
	})
	build, err := real.Open(f.openSearch)
	if err != nil {
		errs = append(errs, fmt.Errorf("--opensearch: %w", err))
	}
	if _, err := real.FindJDK(); err != nil {
		errs = append(errs, err)
	}
	return build, errors.Join(errs...)
}

// countUnplayable prints why files cannot be played, and returns their number.
func countUnplayable(s streams, files []scenarioFile, playable func(*scenario.File) error) (bad int) {
	for _, file := range files {
		if err := playable(file.parsed); err != nil {
			fmt.Fprintln(s.err, harmless(err.Error()))
			bad++
		}
	}
	return bad
}
