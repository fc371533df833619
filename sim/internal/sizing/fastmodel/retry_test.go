package fastmodel_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// The percentages are those of real senders; see testdata/senders/README.md.
func TestRetriesWhileOneNodeIsFull(t *testing.T) {
	testenv.Slow(t)
	rows := []struct {
		name, sender       string
		percent, tolerance float64
	}{
		{"an application behind nginx", "via: balancer, retry: {attempts: 2, wait: 1s}", 25, 6},
		{"nginx with http_429 and max_fails=0", "via: balancer, retry: {attempts: 2}", 0, 0},
		{"threads of opensearch-py", "via: coordinators, retry: {attempts: 2, wait: 1s}", 0, 0},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			results := inBothEngines(t, `
cluster: {managers: 1, data: 1, coordinators: 2}
groups: {shop: {node_limit: 6}}
load:
  export: {group: shop, burst: 6, takes: 40s, via: c1}
  web: {group: shop, rate: 10/s, takes: 50ms, from: 1s, for: 30s, `+row.sender+`}`)

			for engine, r := range results {
				web := r.Loads["web"]
				require.InDelta(t, row.percent, 100*web.Share(web.Refused), row.tolerance, engine)
			}
		})
	}
}
