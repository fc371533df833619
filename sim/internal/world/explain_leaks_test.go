package world_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// neverReleased is a limiter of one bucket, whose permits never return.
type neverReleased struct{ requests atomic.Int64 }

func (l *neverReleased) Acquire(_ context.Context, _ wlm.Bucket, limit int) (func(), bool) {
	return func() {}, l.requests.Add(1) <= int64(limit)
}

// A bug can skip the whole release, and with it the step that reports the release.
func TestPermitOfASkippedReleaseIsNotCreditedToItsSearch(t *testing.T) {
	f, err := scenario.Parse("test.yaml", []byte(`cluster: {nodes: 1}
groups: {g: {node_limit: 1}}
steps: [{at: 0s, search: lost, group: g, takes: 500ms}]
load: {web: {group: g, from: 1s, every: 100ms, for: 1s}}`))
	require.NoError(t, err)
	seed := testenv.Seed(t)
	r, err := world.RunTampered(f, world.Options{Seed: &seed}, nil, func(c *node.Config) {
		recorder := c.Hooks[0]
		c.Hooks[0] = probe.Observer(func(e probe.Event) {
			if e.Step == probe.Rejected {
				e.Held = e.Limit // The built-in limiter reports its count, which a plugin's does not.
			}
			if e.Step != probe.Released {
				recorder.Reach(e)
			}
		})
		c.Plugin = func(context.Context) (node.Plugin, error) { return node.Plugin{Limiter: &neverReleased{}}, nil }
	})
	require.NoError(t, err)

	require.Equal(t, []string{`Group "g" reached its limit on m1. Yet some permits were free. ` +
		`The throttle still counted them, although their searches had ended.`}, descriptions(r))
}
