package fuzz_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Each cluster uses only some kinds of steps, so one of the first hundred must follow each rule.
func TestClustersFollowTheirRules(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	missing := map[string]func(steps []scenario.Step, i int) bool{
		"a scroll is abandoned in mid-use":               abandonsScroll,
		"one of two equal searches is disconnected":      disconnectsTwin,
		"a leader with overlapping faults gets a search": overlapsFaultsOnLeader,
		"concurrent searches have one X-Opaque-Id":       repeatsOpaqueID,
		"a data node is hot":                             slowsShards,
		"only one pair of nodes is partitioned":          partitionsOnePair,
	}
	for seed := uint64(2); seed <= 200 && len(missing) > 0; seed += 2 {
		if seed%20 == 14 { // These test replication, with overlapping faults of their own.
			continue
		}
		test := fuzz.Generate(seed, nil)
		if isTour(test) {
			continue
		}
		f, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
		require.True(t, f.Generated)
		for i := range len(f.Steps) - 1 {
			for rule, beginsAt := range missing {
				if beginsAt(f.Steps, i) {
					delete(missing, rule)
				}
			}
		}
	}
	require.Empty(t, missing)
}

// isDisconnected reports whether one of the steps ends a search during its service time.
func isDisconnected(steps []scenario.Step, search *scenario.Step) bool {
	takes := search.Search.Takes
	return takes != nil && slices.ContainsFunc(steps, func(s scenario.Step) bool {
		return s.End != nil && s.End.Of == search.ID() && s.At < search.At+takes.Fixed
	})
}

func abandonsScroll(steps []scenario.Step, i int) bool {
	s := &steps[i]
	return s.Search != nil && s.Search.Scroll > 0 && isDisconnected(steps, s)
}

// areTwins reports whether two steps send the same search to the same node at the same time.
func areTwins(a, b *scenario.Step) bool {
	if a.Search == nil || b.Search == nil || a.At != b.At {
		return false
	}
	renamed := *b.Search
	renamed.ID = a.ID()
	return reflect.DeepEqual(*a.Search, renamed)
}

func disconnectsTwin(steps []scenario.Step, i int) bool {
	a, b := &steps[i], &steps[i+1]
	return areTwins(a, b) && isDisconnected(steps, a) != isDisconnected(steps, b)
}

func repeatsOpaqueID(steps []scenario.Step, i int) bool {
	const prefix = player.CommonOpaqueID + "-"
	a, b := &steps[i], &steps[i+1]
	return a.At == b.At && strings.HasPrefix(a.ID(), prefix) && strings.HasPrefix(b.ID(), prefix)
}

func slowsShards(steps []scenario.Step, i int) bool {
	return steps[i].Delay != nil && steps[i].Delay.Step == scenario.ShardSearches
}

func partitionsOnePair(steps []scenario.Step, i int) bool {
	link := steps[i].Link
	return link != nil && len(link.Sides[0].Nodes) == 1 && len(link.Sides[1].Nodes) == 1
}

// overlapsFaultsOnLeader reports whether step i makes a node the leader, which then gets a search
// while it has at least two faults.
func overlapsFaultsOnLeader(steps []scenario.Step, i int) bool {
	if steps[i].Lead == nil {
		return false
	}
	leader := steps[i].Lead.Node
	return slices.ContainsFunc(steps[i:], func(s scenario.Step) bool {
		return s.Search != nil && s.Search.Via == leader && faultsInForce(steps[i:], leader, s.At) >= 2
	})
}

// faultsInForce counts the faults that a node has at a given time.
func faultsInForce(steps []scenario.Step, node string, at scenario.Duration) (count int) {
	for _, s := range steps {
		if faultyNode(&s.Action) == node && s.At <= at && at < s.At+s.Lasting().For {
			count++
		}
	}
	return count
}

// faultyNode returns the node on which an action injects a fault, or "".
func faultyNode(a *scenario.Action) string {
	switch {
	case a.Crash != nil:
		return a.Crash.Node
	case a.Pause != nil:
		return a.Pause.Node
	case a.Link != nil:
		return a.Link.Sides[0].Word
	case a.Delay != nil:
		return a.Delay.Node
	case a.Fail != nil:
		return a.Fail.Node
	}
	return ""
}
