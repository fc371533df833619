package world_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// skewedLimiter is a limiter for one bucket that admits skew searches more than its limit.
type skewedLimiter struct {
	skew int

	mu   sync.Mutex
	held int
}

func (l *skewedLimiter) Acquire(_ context.Context, _ wlm.Bucket, limit int) (release func(), ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held >= limit+l.skew {
		return nil, false
	}
	l.held++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.held--
	}, true
}

// All searches are sent during the fault, so a check that the fault had weakened would miss the bug.
func TestFaultExcusesNoViolationOfANodeLimit(t *testing.T) {
	testenv.Slow(t)
	for _, fault := range []string{"crash: m2", "pause: m2", "link: [m1, rest], loss: 1"} {
		f, err := scenario.Parse("test.yaml", fmt.Appendf(nil, `cluster: {nodes: 3}
groups: {g: {node_limit: 2}}
load: {web: {group: g, via: m1, burst: 5, from: 2s, takes: 1s, allow_no_effect: true}}
steps: [{at: 1s, %s, for: 5s}]`, fault))
		require.NoError(t, err)

		for _, row := range []struct {
			skew int
			want []string
		}{
			{+1, []string{string(scenario.PermitsBounded)}},
			{-1, []string{string(scenario.RejectionJustified)}},
			{0, nil},
		} {
			t.Run(fmt.Sprintf("%s, skew %d", fault, row.skew), func(t *testing.T) {
				r, err := world.RunTampered(f, world.Options{}, nil, func(config *node.Config) {
					config.Plugin = func(context.Context) (node.Plugin, error) {
						return node.Plugin{Limiter: &skewedLimiter{skew: row.skew}}, nil
					}
				})
				require.NoError(t, err)
				var failed []string
				for _, c := range r.Checks {
					if c.Verdict == check.Failed {
						failed = append(failed, c.Name)
					}
				}
				require.Equal(t, row.want, failed)
			})
		}
	}
}
