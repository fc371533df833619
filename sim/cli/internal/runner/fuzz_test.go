package runner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestEarlierFuzzTestHidesNoOtherFailure(t *testing.T) {
	invariant := func(name string, verdict check.Verdict) check.Result {
		return check.Result{Name: name, Verdict: verdict}
	}
	leak := invariant("permits_return", check.Failed)
	tests := [][]check.Result{
		{invariant("permits_return", check.Inconclusive)},
		{invariant("permits_return", check.Passed)},
		{leak}, // Seed 2 fails the check that was only inconclusive.
		{leak},
		{leak, {Name: "expect search a: 200", Verdict: check.Failed, Line: 7}},
		{leak, invariant("no_panic", check.Failed)}, // Seed 5 breaks a further invariant.
		{invariant("no_panic", check.Failed)},
	}
	var o outcome
	for seed, checks := range tests {
		r := &result.Result{Seed: uint64(seed)}
		r.Add(result.Of(checks)...)
		o.add(fuzzed{result: r})
	}

	var kept []uint64
	for _, r := range o.kept {
		kept = append(kept, r.Seed)
	}
	require.Equal(t, []uint64{2, 5, 0}, kept)
	require.Len(t, o.results, len(tests))
}
