package deadlock_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/preempt/sync"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
	"github.com/wlmsim/wlmsim/wlm"
)

// blockingLimiter calls itself for each search, and then admits it.
type blockingLimiter func(context.Context)

func (block blockingLimiter) Acquire(ctx context.Context, _ wlm.Bucket, _ int) (func(), bool) {
	block(ctx)
	return func() {}, true
}

func TestRunFailsWithTheWaitersOfItsDeadlock(t *testing.T) {
	f, err := scenario.Parse("x.yaml", []byte("cluster: {managers: 1, data: 1}\ngroups: {g: {node_limit: 1}}\nsteps: [{at: 1s, search: a, group: g}]"))
	require.NoError(t, err)
	const here = `\S+ at \S*run_test.go:\d+`
	for want, block := range map[string]blockingLimiter{
		"deadlock: a mutex .*\nwaiting for a mutex: " + here + ", locked by " + here: func(context.Context) {
			var m sync.Mutex
			m.Lock()
			m.Lock()
		},
		"requests without a response .*\nwaiting in chan receive: " + here: func(ctx context.Context) { <-ctx.Done() },
	} {
		r, err := world.Run(f, world.Options{Plugin: func(context.Context, string) node.Plugin { return node.Plugin{Limiter: block} }})
		require.NoError(t, err)
		require.Equal(t, check.Failed, r.Verdict)
		require.NotNil(t, r.History)
		messages := ""
		for _, c := range r.Checks {
			if c.Verdict == check.Failed {
				messages += c.Name + ": " + c.Message + "\n"
			}
		}
		require.Regexp(t, want, messages)
	}
}
