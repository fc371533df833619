package fuzz_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// losesMessage reports whether a message of a search never arrives, in a run of a test's loads alone.
// The steps are left out, since their partitions lose messages too.
func losesMessage(t *testing.T, test fuzz.Test) bool {
	f, err := scenario.Parse(test.Name, test.Text)
	require.NoError(t, err)
	f.Steps = nil
	r, err := world.Run(f, world.Options{Keep: 100_000})
	require.NoError(t, err)
	return slices.ContainsFunc(r.History.Events(), func(e history.Event) bool {
		// A message that was given up sooner may only be late. After 10 s, its stream has timed out.
		return e.Kind == history.MessageLost && e.At-e.Sent > 10*time.Second
	})
}

// Tours avoid such a loss, so other tests must have it.
func TestSomeGeneratedTestsLoseAMessageForGood(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	highLoss := []byte("  loss: 0.4\n")
	for seed := range uint64(20_000) {
		test := fuzz.Generate(seed, nil)
		if !bytes.Contains(test.Text, highLoss) || !losesMessage(t, test) {
			continue
		}
		test.Text = bytes.ReplaceAll(test.Text, highLoss, nil)
		if !losesMessage(t, test) {
			t.Log(test.Name)
			return
		}
	}
	t.Fatal("no test loses a message because of its network")
}
