package fastmodel_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

// An item takes 100 ms on an idle cluster with two data nodes, so 20 run concurrently by default.
func TestMultiSearchItemsNeedPermits(t *testing.T) {
	for _, row := range []struct {
		name, group, load, rest string
		want                    result.Searches
		slowestMS               float64
		fastOnly                bool
	}{
		{name: "items over the limit are throttled", group: "node_limit: 4", load: "group: g",
			want: result.Searches{Served: 4, Refused: 26}, slowestMS: 100},
		{name: "the default concurrency fits the limit", group: "node_limit: 20", load: "group: g",
			want: result.Searches{Served: 30}, slowestMS: 200},
		{name: "it is one too many", group: "node_limit: 19", load: "group: g",
			want: result.Searches{Served: 19, Refused: 11}, slowestMS: 100},
		{name: "a release precedes the next acquire", group: "node_limit: 4", load: "group: g, max_concurrent: 4",
			want: result.Searches{Served: 30}, slowestMS: 800},
		// memberlist can swap two packets of one instant, so the full simulation rarely throttles an item here.
		{name: "also at the owner", group: "shared_limit: 1", load: "group: g, max_concurrent: 1",
			want: result.Searches{Served: 30}, slowestMS: 3000, fastOnly: true},
		{name: "a retry resends the throttled items", group: "node_limit: 4", load: "group: g, retry: {attempts: 3, wait: 1s}",
			want: result.Searches{Served: 12, Refused: 18, Retried429: 26 + 22}, slowestMS: 2300},
		{name: "a client that gives up loses the items in flight", group: "node_limit: 4", load: "group: g, retry: {attempts: 3, wait: 1s}, cancel_after: 1150ms",
			want: result.Searches{Served: 4, GaveUp: 26, Retried429: 26}, slowestMS: 100},
		{name: "or gives up during the backoff", group: "node_limit: 4", load: "group: g, retry: {attempts: 3, wait: 1s}, cancel_after: 500ms",
			want: result.Searches{Served: 4, GaveUp: 26, Retried429: 26}, slowestMS: 100},
		{name: "each item has the timeout", group: "node_limit: 30", load: "group: g, timeout: 50ms, allow_partial: false",
			want: result.Searches{Failed: 30, ErrorCauses: result.ErrorCauses{Status500: 30}}},
		{name: "an inherited header conflicts with a rule", group: "node_limit: 4", load: "max_concurrent: 1",
			rest: "rules: {r: {group: g, indices: [logs]}}\nswitches: {group_header: put_once}",
			want: result.Searches{Served: 15, Failed: 15, ErrorCauses: result.ErrorCauses{Status400: 15}}, slowestMS: 1500},
	} {
		for engine, r := range inBothEngines(t, `
cluster: {managers: 1, data: 2, latency: 0s, indices: {logs: {shards: 1, replicas: 0, takes: 100ms}}}
groups: {g: {`+row.group+`}}
load: {l: {index: logs, via: m1, from: 5s, burst: 1, searches: 30, `+row.load+`}}
`+row.rest) {
			if row.fastOnly && engine != "fast model" {
				continue
			}
			got := r.Loads["l"]
			require.Equal(t, 30, r.Searches.Sent, "%s, in the %s", row.name, engine)
			if row.want.Served > 0 {
				require.InDelta(t, row.slowestMS, got.Latency.Max, 0.01, "%s, in the %s", row.name, engine)
			}
			require.Equal(t, row.want.Errors() > 0, got.SlowestErrorMS > 0, "%s, in the %s", row.name, engine)
			got.SlowestErrorMS = 0
			got.Latency, row.want.Sent, row.want.Causes.NodeLimit = nil, 30, row.want.Refused
			require.Equal(t, row.want, got, "%s, in the %s", row.name, engine)
		}
	}
}

// The longest of n exponential times has the mean of one, times the nth harmonic number.
func TestMultiSearchWaitsForItsSlowestItem(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const harmonic = 1 + 1./2 + 1./3 + 1./4 + 1./5
	results := inBothEngines(t, `
cluster: {managers: 1, data: 1, latency: 0s, indices: {logs: {shards: 1, replicas: 0, takes: {mean: 10ms}}}}
load: {l: {via: d1, every: 200ms, for: 80s, searches: 5}}`)
	for engine, r := range results {
		require.InEpsilon(t, 10*harmonic, r.Loads["l"].Latency.Mean, 0.08, engine) // three standard errors
	}
	require.Equal(t, results["fast model"].Loads, results["full simulation"].Loads, "they have the same service times")
}
