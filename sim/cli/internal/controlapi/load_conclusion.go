package controlapi

import (
	"fmt"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// conclude describes a load's result so far. Failed searches are among the outcomes that a load is meant to show, so
// it fails only if it has run to its end, and no search has got 200 or 429.
func (l *loadRun) conclude(r LoadResult, ranToEnd bool) Concluded {
	c := &Conclusion{Lines: []string{r.Searches.String()}}
	warn := func(format string, args ...any) { c.Warnings = append(c.Warnings, fmt.Sprintf(format, args...)) }
	if r.Failure != "" {
		warn("the load's first error came from %s", r.Failure)
	}
	c.Warnings = append(c.Warnings, nonEmpty(r.Warning, l.watch.firstInjection(), r.Stalled)...)
	if r.Skipped > 0 {
		warn("skipped %s in all, because wlmsim up was suspended, lacked CPU time or had too many in flight",
			english.Count(int(r.Skipped), "search"))
	}
	if abandoned := l.abandoned.Load(); abandoned > 0 && r.InFlight == 0 {
		warn("the load canceled %s that still had no response %v after its end, so the latencies omit the slowest searches",
			english.Count(int(abandoned), "search"), l.finalWait())
	}

	switch sentNothing := r.Searches == (control.Searches{}); {
	case !ranToEnd:
	case sentNothing && r.Skipped == 0:
		c.Failure = "no search was sent, because none of the random send times fell within the load: raise --rate or --for"
	case sentNothing:
		c.Failure = "no search was sent, because all were skipped"
	case r.Served+r.Partial+r.Throttled+r.Rejected == 0:
		c.Failure = "no search got 200 or 429"
	}
	return Concluded{c}
}
