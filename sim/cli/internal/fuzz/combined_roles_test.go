package fuzz_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestClustersWithCombinedRolesAreValid(t *testing.T) {
	testenv.Slow(t)
	sizes := map[int]bool{}
	for i := range uint64(testenv.Iterations(60, 1000)) {
		test := fuzz.Generate(3000+i, nil)
		f, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
		sizes[f.Cluster.Nodes] = true
	}
	require.True(t, sizes[1] && sizes[3], "values of cluster.nodes: %v", sizes)
}

func TestRacesWithCombinedRolesDisturbLeaderAndFollower(t *testing.T) {
	var texts strings.Builder
	for seed := uint64(3001); seed < 4000; seed += 2 {
		texts.Write(fuzz.Generate(seed, nil).Text)
	}

	for _, node := range []string{"m1", "m2"} {
		disturbed := strings.Contains(texts.String(), "crash: "+node) || strings.Contains(texts.String(), "link: ["+node)
		require.True(t, disturbed, node)
	}
}
