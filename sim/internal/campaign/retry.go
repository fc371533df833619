package campaign

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// alone does the first run of a batch in a process of its own.
func (c *campaign) alone(ctx context.Context, b batch, out, journal string) (r *result.Result, end *ending) {
	b.count = 1
	end = c.process(ctx, b, out, journal, func(got *result.Result) bool { r = got; return true })
	return r, end
}

// again retries a run or an exploration whose process ended without a complete result. The crash or timeout is
// reported in the result even if the retry succeeds. If ctx ends, the result is what the run has found until then,
// or nil.
//
// A run that was merely too slow is not retried, since it would only time out again. Nor is a run in which a check
// had already failed. An exploration in which a check had failed is retried only after a panic, to find the
// schedule that causes the panic.
func (c *campaign) again(ctx context.Context, b batch, out string, end *ending) (*result.Result, error) {
	if ctx.Err() != nil && (end.timeout == nil || end.partial == nil) {
		return end.partial, nil
	}
	if why := end.refusal(); why != "" {
		if _, known := c.invalid.LoadOrStore(b.Task, true); known {
			return nil, nil
		}
		return nil, &RefusedError{b.Path, why}
	}

	journal := ""
	if b.explores() {
		dir, err := os.MkdirTemp("", "wlmsim-explore-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)
		journal = filepath.Join(dir, "schedule")
	}

	var r *result.Result
	second := end
	hadFailed := end.partial != nil && end.partial.Verdict == check.Failed
	worthRetrying := !hadFailed && !end.tooSlow()
	if b.explores() {
		worthRetrying = !hadFailed || end.check().Verdict == check.Failed
	}
	if ctx.Err() == nil && worthRetrying {
		b.retried = true
		r, second = c.alone(ctx, b, out, journal)
		if r == nil && ctx.Err() != nil {
			return cmp.Or(second.partial, end.partial), nil
		}
	}

	found := result.Check{Result: end.check()}
	noise := end.noise.String()
	if r != nil {
		found.Message += "\ndid not recur when retried in isolation"
		if exact.Enabled && b.followsRuns && found.Verdict == check.Failed {
			found.Message += ": " + earlierRunsAdvice
		}
	} else {
		r = cmp.Or(second.partial, end.partial, b.blank(b.first))
		// Drop the worker's own check, which says only that it was stopped. The check that is added below says why.
		r.Checks = slices.DeleteFunc(r.Checks, func(c result.Check) bool { return c.Name == ProcessCheck })
		if second.timeout != nil {
			r.Incomplete = true
			r.WallSeconds = second.timeout.after.Seconds()
		}

		if found.Verdict != check.Failed {
			found.Result = second.check()
			if second != end { // Save all of the retry's standard error, since the check quotes at most an excerpt.
				noise += "\nretried in isolation:\n" + second.noise.String()
			}
		}

		if schedule, err := os.ReadFile(journal); err == nil {
			found.Schedule = string(schedule)
			command := b.command(b.first)
			r.StartedAs = command.String()
			command.Flags = replaycmd.Schedules{Only: &found.Schedule}.Flags()
			r.Repeat = command.String()
		}
	}
	r.Add(found)

	if out == "" {
		return r, nil
	}
	folder := Folder(out, r)
	noiseFile := outfile.At(filepath.Join(folder, NoiseFile)) // Keep removes the earlier one.
	keepErr := Keep(folder, r, b.File)
	// The worker's standard error is the only evidence of a crash, so it is saved even if Keep failed.
	noiseErr := noiseFile.NoWiderThan(InputsOf(r.File, b.File)...).Write([]byte(noise))
	return r, errors.Join(keepErr, noiseErr)
}
