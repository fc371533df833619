package fuzz_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The deadline is an ordinary expectation, so it binds no file that does not state it.
func TestLivenessIsRequiredWhileOneManagerIsAway(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	deadlines := 0
	for seed := uint64(14); seed < 200; seed += 20 { // These test replication.
		test := fuzz.Generate(seed, nil)
		f, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
		i := slices.IndexFunc(f.Steps, func(s scenario.Step) bool { return len(s.Expect) == 2 })
		if i < 0 {
			continue
		}
		deadlines++
		deadline := f.Steps[i].At
		core := slices.DeleteFunc([]string{"m1", "m2", "m3", "d1"}, func(node string) bool {
			return faultsInForce(f.Steps, node, deadline) > 0
		})
		require.Len(t, core, 3, "seed %d", seed)
		require.Contains(t, core, "d1", "seed %d", seed)
		for _, node := range core {
			want := fmt.Sprintf(`{at: %v, expect: ['state.%s.leader in [%q, %q]', state.%[2]s.members >= 3]}`,
				time.Duration(deadline), node, core[0], core[1])
			require.Contains(t, string(test.Text), want, "seed %d", seed)
		}
	}
	require.Positive(t, deadlines)
}
