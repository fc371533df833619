package fuzz_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestSomeRacesHaveAShortStall(t *testing.T) {
	clusters, nodes := 0, 0
	for seed := uint64(1); seed < 600; seed += 2 {
		test := fuzz.Generate(seed, nil)
		if !bytes.Contains(test.Text, []byte("stall:")) {
			continue
		}
		f, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
		require.LessOrEqual(t, time.Duration(f.Explore.Stall), 300*time.Millisecond, test.Name)
		if f.Explore.Node == "" {
			clusters++
			continue
		}
		nodes++
		require.Contains(t, string(test.Text), "cancel_after_time_interval", "the stall has no timer to reach")
	}
	require.Positive(t, clusters)
	require.Positive(t, nodes)
}
