package fastmodel_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Ten minutes of 3 managers and 12 data nodes, with 61,000 searches on 12 shards.
func BenchmarkTenMinutes(b *testing.B) {
	f, err := scenario.Parse("week.yaml", []byte(`
cluster: {data: 12, indices: {logs: {shards: 12, takes: {p50: 30ms, p99: 300ms}}}}
groups: {dashboards: {node_limit: 2, by: username}}
load: {dashboards: {users: 40, group: dashboards, rate: 102/s, for: 10m}}
`))
	require.NoError(b, err)
	for b.Loop() {
		_, err := fastmodel.Run(f, 1)
		require.NoError(b, err)
	}
}
