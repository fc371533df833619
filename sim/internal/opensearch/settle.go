package opensearch

import (
	"context"
	"fmt"
	"time"
)

// The nodes may take settleTimeout to recover from a run's faults. They are asked every settlePollInterval.
const (
	settleTimeout      = 2 * time.Minute
	settlePollInterval = 100 * time.Millisecond
)

// Settle waits until all nodes have applied the same cluster state, which has a leader and all of them as members.
// It first waits for the messages in flight, such as the release of a shared permit.
func (b *backend) Settle() {
	ctx, cancel := context.WithTimeout(b.player.Context(), settleTimeout)
	defer cancel()
	interval := settlePollInterval
	if latency := b.cluster.latency; latency != nil {
		interval += time.Duration(latency.Max)
	}
	if !poll(ctx, interval, b.hasSettled) {
		b.cluster.doubt(fmt.Sprintf("the real nodes did not form one cluster again within %v of the last fault's end", settleTimeout))
	}
}

func (b *backend) hasSettled() bool {
	_, newest := b.Newest()
	if newest.Members != len(b.cluster.nodes) {
		return false
	}
	stateOf := b.HTTP.Observe().State
	for node := range b.cluster.nodes {
		if state, err := stateOf(node); err != nil || state.Version != newest.Version || state.Leader != newest.Leader {
			return false
		}
	}
	return true
}

// poll calls isDone after each interval, until it returns true. poll returns false if ctx ends first.
func poll(ctx context.Context, interval time.Duration, isDone func() bool) bool {
	for {
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return false
		}
		if isDone() {
			return true
		}
	}
}
