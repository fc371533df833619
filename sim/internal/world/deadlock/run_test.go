package deadlock_test

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/preempt/sync"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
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
		"deadlock: a mutex .*search a, sent to m1 at 1s\nwaiting for a mutex: " + here + ", locked by " + here: func(context.Context) {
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

// The search waits inside a library, so no goroutine stands out.
func TestIdleGoroutinesAreOnlyInTheVerboseReport(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("x.yaml", []byte("groups: {g: {node_limit: 1}}\nsteps: [{at: 1s, search: a, group: g}]"))
	require.NoError(t, err)
	block := blockingLimiter(func(ctx context.Context) {
		reader, writer := io.Pipe()
		context.AfterFunc(ctx, func() { _ = writer.Close() })
		_, _ = io.ReadAll(reader)
	})
	plugin := func(context.Context, string) node.Plugin { return node.Plugin{Limiter: block} }
	r, err := world.Run(f, world.Options{Plugin: plugin})
	require.NoError(t, err)
	for _, verbose := range []bool{false, true} {
		var text strings.Builder
		require.NoError(t, report.Write(&text, "text", []*result.Result{r}, report.Options{Verbose: verbose}))
		require.Regexp(t, `search\s+a,\s+sent`, text.String())
		for _, idle := range []string{"raft.", "memberlist."} {
			require.Equal(t, verbose, strings.Contains(text.String(), idle), text.String())
		}
	}
}
