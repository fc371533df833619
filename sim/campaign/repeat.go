package campaign

import (
	"context"
	"fmt"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/result"
)

// repeats is how often a failed run is repeated in the normal build, where a seed may
// give another run next time.
const repeats = 10

// repeat repeats the first run of a batch if it failed, and adds to each failed check how
// often it failed again. Of each task one failure is repeated, since there may be
// thousands.
func (c *campaign) repeat(ctx context.Context, b batch, r *result.Result) error {
	if exact.Enabled || c.NoRepeats || b.explores() || r.Verdict != check.Failed {
		return nil
	}
	if _, done := c.repeated.LoadOrStore(b.Task, true); done {
		return nil
	}
	again := map[string]int{} // by the name and the line of the check
	key := func(f *result.Check) string { return fmt.Sprint(f.Name, f.Line) }
	for range repeats {
		next, _ := c.alone(ctx, b, "", "")
		if ctx.Err() != nil {
			return nil
		}
		if next == nil {
			continue
		}
		for i := range next.Checks {
			if f := &next.Checks[i]; f.Verdict == check.Failed {
				again[key(f)]++
			}
		}
	}
	for i := range r.Checks {
		if f := &r.Checks[i]; f.Verdict == check.Failed {
			f.Message += fmt.Sprintf("\nreproduced %d of %d times", again[key(f)], repeats)
		}
	}
	if b.Out == "" {
		return nil
	}
	return keepResult(Folder(b.Out, r), r)
}
