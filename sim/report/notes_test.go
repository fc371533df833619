package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

func TestNoteOfAStepIsShownOnceForManySeeds(t *testing.T) {
	var runs []*result.Result
	for seed, count := range []string{"4", "3"} {
		r := &result.Result{File: "a.yaml", Profile: "3.10", Seed: uint64(seed)}
		r.Notes = []result.Warning{{Line: 3, Message: "failed: " + count + " of 5"}}
		r.Add()
		runs = append(runs, r)
	}
	text := narrowText(t, runs...)
	require.Contains(t, text, "a.yaml:3: note: failed: 4 of 5 (in 2 of 2 runs, first with seed 0 under 3.10)")
	require.Equal(t, 1, strings.Count(text, "note:"))
}
