package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestDataInALinkMeansTheDataNodes(t *testing.T) {
	testenv.Slow(t)
	const cluster = "cluster: {managers: 1, data: 2, coordinators: 1}\n"
	const remote = "{cluster: {managers: 1, data: 1}}"
	for _, row := range []struct{ file, word, names string }{
		{cluster, "[c1, data]", "[c1, [d1, d2]]"},
		{cluster, "[[m1, data], rest]", "[[m1, d1, d2], c1]"},
		{cluster + "remotes: {far: " + remote + "}\n", "[data, c1]", "[[d1, d2], c1]"},
		{cluster + "remotes: {data: " + remote + "}\n", "[d1, data]", "[d1, [data-m1, data-d1]]"},
	} {
		changes := func(sides string) []string {
			return changesOf(run(t, row.file+"steps: [{at: 0s, link: "+sides+", loss: 1, for: 100ms}, {at: 1s, search: s}]"))
		}
		require.NotEmpty(t, changes(row.names))
		require.Equal(t, changes(row.names), changes(row.word), row.word)
	}

	for step, want := range map[string]string{
		"link: [d2, data], loss: 1":   "d2 is on two sides",
		"link: [data, data], loss: 1": "data is on two sides",
		"crash: data":                 `unknown node "data"`,
	} {
		_, err := scenario.Parse("test.yaml", []byte(cluster+"steps: [{at: 0s, "+step+"}]"))
		require.ErrorContains(t, err, want)
	}
}

func TestARemoteOwnerCanFaceItsOwnCluster(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1}
remotes: {far: {cluster: {managers: 1, data: 3}, groups: {a: {shared_limit: 1}, b: {shared_limit: 1}, c: {shared_limit: 1}}}}
steps:
  - {at: 0s, link: [owner of far-a, far], latency: 5ms, for: 2s}
`)
	holds(t, r)
}
