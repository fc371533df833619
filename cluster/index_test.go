package cluster_test

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestInvalidIndicesAndNodesAreRejected(t *testing.T) {
	index := func(name string, shards int) *cluster.CreateIndex {
		return &cluster.CreateIndex{Name: name, Shards: shards}
	}
	rows := []struct {
		name    string
		command cluster.Command
		message string
	}{
		{"empty name", index("", 1), "Invalid index name [], must not be empty, '.' or '..'"},
		{"two dots", index("..", 1), "Invalid index name [..], must not be empty, '.' or '..'"},
		{"uppercase", index("Logs", 1), "Invalid index name [Logs], must be lowercase"},
		{"leading underscore", index("_logs", 1), "Invalid index name [_logs], must not start with '_', '-', or '+'"},
		{"wildcard", index("lo*gs", 1), `Invalid index name [lo*gs], must not contain the following characters [ , ", *, \, <, |, ,, >, /, ?, #, :]`},
		{"long name", index(strings.Repeat("l", 256), 1), "Invalid index name [" + strings.Repeat("l", 256) + "], index name is too long, (256 > 255)"},
		{"no shards", index("logs", 0), "Failed to parse value [0] for setting [index.number_of_shards] must be >= 1"},
		{"too many shards", index("logs", 1025), "Failed to parse value [1025] for setting [index.number_of_shards] must be <= 1024"},
		{"unknown distribution", &cluster.CreateIndex{Name: "logs", Shards: 1, ServiceTime: cluster.ServiceTime{Distribution: "zipf"}}, `index.wlmsim.service_time: unknown service time distribution "zipf": want one of constant, exponential, lognormal, uniform, pareto`},
		{"negative mean", &cluster.CreateIndex{Name: "logs", Shards: 1, ServiceTime: cluster.ServiceTime{Mean: -1}}, "index.wlmsim.service_time: service time -1ns is out of range: want 0s to 24h0m0s"},
		{"p50 above p99", &cluster.CreateIndex{Name: "logs", Shards: 1, ServiceTime: cluster.ServiceTime{Distribution: cluster.LogNormal, P50: 2, P99: 1}}, "index.wlmsim.service_time: a lognormal service time needs 0s < p50 <= p99 but p50 was 2ns and p99 was 1ns"},
		{"min above max", &cluster.CreateIndex{Name: "logs", Shards: 1, ServiceTime: cluster.ServiceTime{Distribution: cluster.Uniform, Min: 2, Max: 1}}, "index.wlmsim.service_time: a uniform service time needs min <= max but min was 2ns and max was 1ns"},
		{"infinite mean", &cluster.CreateIndex{Name: "logs", Shards: 1, ServiceTime: cluster.ServiceTime{Distribution: cluster.Pareto, Min: 1, Alpha: 1}}, "index.wlmsim.service_time: a pareto service time needs min > 0s and alpha > 1 (for a finite mean) but min was 1ns and alpha was 1"},
		{"node without an ID", &cluster.PutNode{Node: cluster.Node{Name: "n"}}, "a node needs a name and an id but had [n] and []"},
		{"unknown role", &cluster.PutNode{Node: cluster.Node{Name: "n", ID: "i", Roles: []cluster.Role{"ingest"}}}, "unknown role [ingest]: must be one of [cluster_manager, data]"},
	}

	for _, row := range rows {
		err := row.command.Validate()
		require.EqualError(t, err, row.message, row.name)
		kind := cluster.IllegalArgument
		if strings.HasPrefix(row.message, "Invalid index name") {
			kind = cluster.InvalidIndexName
		}
		require.Equal(t, kind, cluster.KindOf(err), row.name)
	}

	require.NoError(t, index("logs-2026.11", 1024).Validate())

	// Apply limits the number of shards, too, which protects the memory.
	s := apply(t, cluster.Empty(), &cluster.PutNode{Node: cluster.Node{Name: "d", ID: "i", Roles: []cluster.Role{cluster.Data}}})
	_, err := cluster.Apply(s, index("logs", math.MaxInt))
	require.Error(t, err)

	s = apply(t, s, index("logs", 2))
	_, err = cluster.Apply(s, &cluster.CreateIndex{Name: "logs", Shards: 1})
	require.EqualError(t, err, "index [logs/] already exists")
	require.Equal(t, cluster.ResourceExists, cluster.KindOf(err))
}
