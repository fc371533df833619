package groupstats_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/groupstats"
)

type onNode struct {
	ID       string  `json:"id"`
	Always   uint64  `stats:"total_always"`
	Optional *uint64 `json:",omitempty" stats:"total_optional"`
}

func TestOfListsCountersInFieldOrder(t *testing.T) {
	want := []groupstats.Counter{{Name: "total_always", Value: 3}, {Name: "total_optional", Absent: true}}
	require.Equal(t, want, groupstats.Of(onNode{ID: "g", Always: 3}))
}

func TestAddMatchesCountersByName(t *testing.T) {
	var sum struct {
		First  int    `expr:"total_optional"`
		Second uint64 `json:"total_always,omitempty"`
	}
	groupstats.Add(&sum, onNode{Always: 1})
	groupstats.Add(&sum, &onNode{Always: 2, Optional: new(uint64(10))})
	groupstats.Add(&sum, sum)
	require.Equal(t, 20, sum.First)
	require.EqualValues(t, 6, sum.Second)
}

func TestAddNamesAMissingCounter(t *testing.T) {
	type short struct {
		Always int `expr:"total_always"`
	}
	const want = "groupstats: groupstats_test.short has no field for the counter total_optional of groupstats_test.onNode"
	require.PanicsWithValue(t, want, func() { groupstats.Add(new(short), onNode{}) })
}
