package world_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// Real nodes of OpenSearch 3.10.1 pass these files too.
func TestRequestsThatOutliveTheirClientsKeepTheInvariants(t *testing.T) {
	const nodes = "cluster: {managers: 1, data: 1, indices: {logs: {takes: 4s}}}"
	for _, row := range []struct{ name, text string }{
		{"a page of a scroll", `
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: first, scroll: 1m, size: 1}
  - {at: 6s, search: page, page_of: first, group: g}
  - {at: 7s, end: page}
  - {at: 8s, search: next, group: g, takes: 1ms, expect: 429}`},
		{"the nested search of a search without a permit", `
groups: {g: {}}
steps:
  - {at: 1s, search: left, group: g, lookups: [logs]}
  - {at: 2s, end: left}
  - {at: 3s, get_stats: g, via: d1, expect: total_completions == 0}`},
	} {
		t.Run(row.name, func(t *testing.T) { requirePassed(t, nodes+row.text) })
	}
}

// The paused manager keeps the node from completing its leave.
func TestLeavingNodeDisconnectsTheClientOfAPage(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 2, indices: {logs: {takes: 10s}}}
steps:
  - {at: 1s, search: first, scroll: 10m, size: 1, via: d2}
  - {at: 20s, search: page, page_of: first, via: d2, expect: [status == 0, took < 2s]}
  - {at: 20500ms, pause: m1, for: 20s}
  - {at: 21s, leave: d2}`)
	require.Equal(t, check.Passed, r.Verdict, r.Summary)
}

// silentLimiter decides nothing, and returns only when its search is cancelled.
type silentLimiter struct{}

func (silentLimiter) Acquire(ctx context.Context, _ wlm.Bucket, _ int) (func(), bool) {
	<-ctx.Done()
	return nil, false
}

// Guards against a run that cannot end a request by disconnecting its client, and so reports a deadlock.
func TestHangIsReportedAlthoughTheRequestOutlivesItsClient(t *testing.T) {
	withLimiter := func(o *world.Options) {
		o.Plugin = func(context.Context, string) node.Plugin { return node.Plugin{Limiter: silentLimiter{}} }
	}
	const setup = `
cluster: {nodes: 1, indices: {logs: {}, terms: {}}}
groups: {g: {node_limit: 1}}
rules: {r: {group: g, indices: [terms]}}
steps:`
	for _, row := range []struct{ name, steps string }{
		{"a page of a scroll", `
  - {at: 1s, search: first, index: logs, scroll: 1m, size: 1}
  - {at: 3s, search: stuck, page_of: first, group: g}`},
		{"a nested search", `
  - {at: 3s, search: stuck, index: logs, lookups: [terms]}`},
	} {
		t.Run(row.name, func(t *testing.T) {
			settles := settlesOf(run(t, setup+row.steps, withLimiter))
			require.Equal(t, check.Failed, settles.Verdict)
			require.Regexp(t, "requests without a response .*: search stuck", settles.Message)
		})
	}
}
