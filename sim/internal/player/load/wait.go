package load

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// Wait is how long an attempt has waited in a request queue. The zero value is that of an attempt that its coordinator
// admitted at once. An attempt that was turned away instead has no Wait, or a full queue would lower the percentiles.
type Wait struct {
	Took   time.Duration
	Queued bool
}

// waits collects the waits of many attempts. Most attempts do not wait, so those are only counted.
type waits struct {
	queued         []time.Duration
	admittedAtOnce int
}

func (all *waits) add(w Wait) {
	if w.Queued {
		all.queued = append(all.queued, w.Took)
	} else {
		all.admittedAtOnce++
	}
}

// summary summarizes the waits together with some further ones, which it does not keep. It returns nil if there are none.
func (all *waits) summary(further []Wait) *expression.Latency {
	sortAppended(all.queued) // The next call then has less to sort.
	both := waits{slices.Clip(all.queued), all.admittedAtOnce}
	for _, w := range further {
		both.add(w)
	}
	return latencyWithZeros(both.queued, both.admittedAtOnce)
}
