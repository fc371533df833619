package cluster_test

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
)

// Invariant 4.
func TestDiffAgreesWithANaiveModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		old, next := drawState(t), drawState(t)
		if rapid.Bool().Draw(t, "copy") {
			next = decodeState(t, encodeState(t, next)) // without shared pointers
		}

		var want []string
		if !reflect.DeepEqual(old.Settings(), next.Settings()) {
			want = append(want, "settings")
		}
		want = append(want, naiveDiff("group ", old.Groups(), next.Groups(), func(g *cluster.Group) string { return g.ID })...)
		want = append(want, naiveDiff("rule ", old.Rules(), next.Rules(), func(r *cluster.Rule) string { return r.ID })...)
		want = append(want, naiveDiff("index ", old.Indices(), next.Indices(), func(x *cluster.Index) string { return x.Name })...)
		want = append(want, naiveDiff("node ", old.Nodes(), next.Nodes(), func(n *cluster.Node) string { return n.Name })...)

		require.Equal(t, want, cluster.Diff(old, next))
		require.Equal(t, reflect.DeepEqual(contents(old), contents(next)), want == nil)
	})
}

// naiveDiff compares two lists by their keys.
func naiveDiff[T any](kind string, old, next []*T, key func(*T) string) (names []string) {
	type change struct{ old, next *T }
	byKey := map[string]change{}
	for _, e := range old {
		byKey[key(e)] = change{old: e}
	}
	for _, e := range next {
		byKey[key(e)] = change{byKey[key(e)].old, e}
	}
	for _, k := range slices.Sorted(maps.Keys(byKey)) {
		if !reflect.DeepEqual(byKey[k].old, byKey[k].next) {
			names = append(names, kind+k)
		}
	}
	return names
}
