package fastmodel_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestEachCoordinatorAdmitsTheNodeLimit(t *testing.T) {
	f, err := scenario.Parse("coordinators.yaml", []byte(`
cluster: {managers: 1, data: 2, coordinators: 3, indices: {logs: {shards: 5}}}
groups: {g: {node_limit: 4}}
load: {l: {group: g, burst: 60, takes: 1s}}`))
	require.NoError(t, err)
	for down, served := range map[string]int{"": 3 * 4, "c1": 2 * 4} {
		r, err := fastmodel.RunContext(t.Context(), f, 1, fastmodel.Options{Down: down})
		require.NoError(t, err)
		require.Equal(t, served, r.Searches.Served)
		require.Zero(t, r.Searches.Partial, "coordinators hold no shards")
	}
	requireAgreement(t, f)
}
