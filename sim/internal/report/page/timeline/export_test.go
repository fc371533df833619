package timeline

import (
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// OfRun is like [ReadRun], for events that need not be a valid history.
func OfRun(r *result.Result, events []history.Event) *Run {
	var shown history.List
	for _, e := range events {
		shown.Append(asShown(e, r))
	}
	return ofRun(r, &shown)
}
