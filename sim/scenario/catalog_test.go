package scenario_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Invariant 7: each example in the catalog has valid steps, and one of them is its item.
func TestEveryExampleParses(t *testing.T) {
	for _, item := range scenario.Catalog() {
		require.NotEmpty(t, item.Means)
		if item.Kind == scenario.InvariantKind {
			continue
		}
		f := parse(t, base+"steps:\n"+item.Example)
		require.Contains(t, item.Example, item.Name)
		if item.Kind != scenario.NodeStep {
			require.Equal(t, item.Name, f.Steps[len(f.Steps)-1].Name())
		}
	}
}

// Invariant 7: the catalog has every action, named step and invariant once.
func TestTheCatalogIsComplete(t *testing.T) {
	var want, got []string
	action := reflect.TypeFor[scenario.Action]()
	for field := range action.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if name != "allow_no_effect" { // it qualifies an action
			want = append(want, name)
		}
	}
	for _, s := range probe.Steps() {
		want = append(want, string(s))
	}
	for _, m := range scenario.Invariants() {
		want = append(want, string(m.Invariant))
	}
	for _, item := range scenario.Catalog() {
		got = append(got, item.Name)
	}
	require.ElementsMatch(t, want, got, "give each action one entry in catalog.go")
}
