package campaign

import (
	"context"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// repeats is how often a failed run is repeated in the normal build. Unlike in the deterministic build, the same
// seed may give a different run there each time.
const repeats = 10

// earlierRunsAdvice explains why a seed can give a different run in a process of its own, even in the deterministic
// build. It names the two ways in which a patch to the node can cause that.
const earlierRunsAdvice = "it depends on earlier runs in its worker, as through a global variable in the node, " +
	"or else the node is not deterministic; --twice runs each seed alone, and tells which"

// needsRepeat reports whether r, the result of a batch's first run, is a failure that should be repeated. A
// campaign can have thousands of failures, so only a few are. The normal build repeats one failure per task.
//
// The deterministic build repeats a run to verify the replay command that the report will print. The report groups
// equal failures into entries, and prints the command of each entry's lowest seed. So a run is repeated if it has
// the lowest seed of an entry so far (see [triage.Earliest]), unless it was the first run in its process and so has
// in effect already run alone.
func (c *campaign) needsRepeat(b batch, r *result.Result) bool {
	if c.NoRepeats || b.explores() || r.Verdict != check.Failed {
		return false
	}
	if !exact.Enabled {
		_, done := c.repeated.LoadOrStore(b.Task, true)
		return !done
	}
	// Set Compared before adding r, because failures under different --set values belong to different entries.
	r.Compared = b.Compared
	c.mu.Lock()
	defer c.mu.Unlock()
	beginsEntry := c.earliest.Add(r)
	return beginsEntry && b.followsRuns
}

// repeat runs the batch's first seed again, whose failed result is r. It appends the finding, such as "reproduced 7
// of 10 times", to the message of each failed check in r.
func (c *campaign) repeat(ctx context.Context, b batch, r *result.Result) error {
	findRemark := c.countRecurrences
	if exact.Enabled {
		findRemark = c.compareAlone
	}
	remarkOn := findRemark(ctx, b, r)
	if remarkOn == nil || ctx.Err() != nil {
		return nil
	}
	for i := range r.Checks {
		if f := &r.Checks[i]; f.Verdict == check.Failed {
			f.Message += "\n" + remarkOn(f)
		}
	}
	if b.Out == "" {
		return nil
	}
	return KeepResult(Folder(b.Out, r), r)
}

// A remark returns a line for the message of a failed check.
type remark func(failed *result.Check) string

// countRecurrences repeats the batch's first run several times, and returns a [remark] that says how often a check
// has failed again.
func (c *campaign) countRecurrences(ctx context.Context, b batch, _ *result.Result) remark {
	var again []*result.Result
	for i := 0; i < repeats && ctx.Err() == nil; i++ {
		if next, _ := c.alone(ctx, b, "", ""); next != nil {
			again = append(again, next)
		}
	}
	return func(failed *result.Check) string {
		recurred := 0
		for _, next := range again {
			if failsToo(next, failed) {
				recurred++
			}
		}
		return fmt.Sprintf("reproduced %d of %d times", recurred, repeats)
	}
}

// compareAlone repeats the batch's first run in a process of its own, and returns a [remark] that says how the
// repeat differs from r. It returns nil if there is no difference.
func (c *campaign) compareAlone(ctx context.Context, b batch, r *result.Result) remark {
	alone, _ := c.alone(ctx, b, "", "")
	if alone == nil {
		return func(*result.Check) string { return "this seed did not finish when it was repeated alone" }
	}
	isGone := func(f result.Check) bool { return f.Verdict == check.Failed && !failsToo(alone, &f) }
	if alone.TraceHash == r.TraceHash && !slices.ContainsFunc(r.Checks, isGone) {
		return nil
	}
	return func(failed *result.Check) string {
		if failsToo(alone, failed) {
			return "alone, this seed fails this check too, but its run differs: " + earlierRunsAdvice
		}
		return "alone, this seed does not fail this check: " + earlierRunsAdvice
	}
}

// failsToo reports whether a run has failed the same check as another.
func failsToo(r *result.Result, failed *result.Check) bool {
	return slices.ContainsFunc(r.Checks, func(c result.Check) bool {
		return c.Verdict == check.Failed && c.Name == failed.Name && c.Line == failed.Line
	})
}
