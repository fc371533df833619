package fuzz_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestStaggeredClustersCombineDelaysLatencyAndLinkFaults(t *testing.T) {
	testenv.Slow(t)
	combined := 0
	for seed := uint64(1000); seed < 1300; seed += 2 {
		test := fuzz.Generate(seed, nil)
		if !bytes.Contains(test.Text, []byte("\n  delays:")) {
			continue
		}
		f, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
		if f.Cluster.Network.Latency != nil && bytes.Count(test.Text, []byte("link:")) > 1 {
			combined++
		}
	}
	require.Positive(t, combined)
}
