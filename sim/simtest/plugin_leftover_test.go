package simtest_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// sweep stands for the goroutine of a cache that removes expired entries.
func sweep(stop <-chan struct{}) {
	for {
		select {
		case <-time.After(time.Minute):
		case <-stop:
			return
		}
	}
}

func TestOnlyALeftoverGoroutineIsReportedAsOne(t *testing.T) {
	const leftover = "the nodes have stopped, but these goroutines have not ended"
	limiter := func(block func()) func(context.Context) simtest.Plugin {
		acquire := func(context.Context, wlm.Bucket, int) (func(), bool) { block(); return nil, false }
		return func(context.Context) simtest.Plugin { return simtest.Plugin{Limiter: limiterFunc(acquire)} }
	}
	search := func(c *simtest.Cluster) { c.Search(slow) }
	for _, row := range []struct {
		name       string
		plugin     func(context.Context) simtest.Plugin
		body       func(*simtest.Cluster)
		want       string
		isLeftover bool
	}{
		{"a goroutine of the plugin", func(context.Context) simtest.Plugin { go sweep(nil); return simtest.Plugin{} }, nil,
			`deadlock failed: .*must end with the plugin's context.*\.sweep at \S*plugin_leftover_test.go`, true},
		{"a goroutine of the test", func(context.Context) simtest.Plugin { return simtest.Plugin{} },
			func(*simtest.Cluster) { go sweep(nil) },
			`deadlock failed: .*must end with the function passed to Run.*\.sweep at \S*plugin_leftover_test.go`, true},
		{"a goroutine that ends with the context",
			func(ctx context.Context) simtest.Plugin { go sweep(ctx.Done()); return simtest.Plugin{} }, nil, `^PASS\n`, false},
		{"an Acquire that never returns", limiter(func() { select {} }), search,
			`deadlock failed: .*Acquire has not returned 1m0s after its context ended`, false},
		{"a mutex that is locked twice", limiter(func() {
			var mu sync.Mutex
			for {
				mu.Lock()
			}
		}), search, `deadlock failed: .*waiting for a mutex`, false},
		{"a listener that blocks", func(context.Context) simtest.Plugin {
			change := func(_, next *cluster.State) error {
				if next.GroupNamed("late") != nil {
					select {}
				}
				return nil
			}
			return simtest.Plugin{Listeners: []applier.Listener{{Name: "mine", Change: change}}}
		}, func(c *simtest.Cluster) { c.PutGroup("m1", simtest.Group{Name: "late", NodeLimit: 1}) },
			`deadlock failed: the nodes do not close`, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			if inChildProcess() { // The goroutines of a failed run stay behind.
				plugin := func(ctx context.Context, _ string) simtest.Plugin { return row.plugin(ctx) }
				// With fast detection, an update returns although a listener blocks, so only the end of the run finds that.
				fast := []string{"cluster.failure_detection=fast"}
				simtest.Run(t, simtest.Options{Scenario: small + limitOfOne, Set: fast, Plugin: plugin}, row.body)
				return
			}
			out := outputOfChildProcess(t)
			require.Regexp(t, "(?s)"+row.want, out)
			if row.isLeftover {
				require.Contains(t, out, leftover)
				require.NotContains(t, out, "nothing is left to wake them")
			} else {
				require.NotContains(t, out, leftover)
			}
		})
	}
}
