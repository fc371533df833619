package fuzz_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// plannedEnd returns when the request of step i is meant to end, by its service time or by the delay
// that the step before it injects.
func plannedEnd(steps []scenario.Step, i int) scenario.Duration {
	s, previous := &steps[i], &steps[i-1]
	switch d := previous.Delay; {
	case s.Search != nil && s.Search.Takes != nil:
		return s.At + s.Search.Takes.Fixed
	case d != nil && previous.At == s.At && (d.Only == s.ID() || d.Step == probe.ClusterProposed):
		return s.At + d.For
	}
	return s.At
}

// requestsInFlight returns the kinds of the requests that are in flight when a fault begins.
func requestsInFlight(steps []scenario.Step, fault *scenario.Step) (kinds []string) {
	for i := 1; i < len(steps); i++ {
		s := &steps[i]
		cancels := func(end scenario.Step) bool {
			return end.End != nil && end.End.Of == s.ID() && fault.At < end.At && end.At < fault.At+fault.Lasting().For
		}
		var kind string
		switch {
		case s.At > fault.At || plannedEnd(steps, i) <= fault.At || s.ID() == "doomed":
			continue
		case s.Changes():
			kind = "write"
		case s.Search == nil:
			continue
		case s.Search.Scroll > 0:
			kind = "first page"
		case s.Search.PageOf != "":
			kind = "later page"
		case fault.At-s.At > scenario.Duration(wlm.SharedTTL):
			kind = "search with an old permit"
		default:
			kind = "search"
		}
		if slices.ContainsFunc(steps, cancels) {
			kind = "cancelled " + kind
		}
		kinds = append(kinds, kind)
	}
	return kinds
}

// sparseSeed returns the ith seed that gives a sparse cluster. Of every 40 seeds, those are 24, 28, 32 and 36.
func sparseSeed(i uint64) uint64 {
	block, position := i/4, i%4
	return 40*block + 24 + 4*position
}

func TestSparseClustersHaveWorkInFlightAtEachFault(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	var seen []string
	for i := range uint64(20) {
		test := fuzz.Generate(sparseSeed(i), nil)
		f, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
		require.NotContains(t, string(test.Text), "\nload:")
		for _, step := range f.Steps {
			if step.Link != nil || step.Pause != nil || step.Crash != nil {
				kinds := requestsInFlight(f.Steps, &step)
				require.NotEmpty(t, kinds, "%s, at %v", test.Name, step.At)
				seen = append(seen, kinds...)
			}
		}
	}
	slices.Sort(seen)
	seen = slices.Compact(seen)
	for _, kind := range []string{"search", "search with an old permit", "first page", "later page", "write"} {
		require.Subset(t, seen, []string{kind, "cancelled " + kind})
	}
}
