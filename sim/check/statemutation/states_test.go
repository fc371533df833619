package statemutation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check/statemutation"
)

// An entry is recorded once for all versions that share it, but each check must read it again.
func TestStatesFindALateWriteAnywhereInALongList(t *testing.T) {
	const length = 150
	writes := []struct {
		name  string
		write func(nodes []*cluster.Node, i int)
	}{
		{"entry", func(nodes []*cluster.Node, i int) { nodes[i].Roles[0] = "changed" }},
		{"list", func(nodes []*cluster.Node, i int) { nodes[i] = nodes[(i+1)%length] }},
	}
	for _, w := range writes {
		for _, place := range []int{0, length / 2, length - 1} {
			t.Run(fmt.Sprint(w.name, place), func(t *testing.T) {
				var states statemutation.States
				state := cluster.Empty()
				for i := range length {
					var err error
					node := cluster.Node{Name: fmt.Sprint("n", i), Roles: []cluster.Role{cluster.Data}}
					state, err = cluster.Apply(state, &cluster.PutNode{Node: node})
					require.NoError(t, err)
					states.Add(state)
				}
				require.Empty(t, states.Change())
				name := state.Nodes()[place].Name
				w.write(state.Nodes(), place)
				require.Contains(t, states.Change(), "field nodes: it was {Name:"+name+" ")
			})
		}
	}
}

func TestStatesNameTheVersionAndThePartThatChanged(t *testing.T) {
	long := strings.Repeat("x", 200)
	for name, c := range map[string]struct {
		write func(*cluster.State)
		want  string
	}{
		"nothing":  {func(*cluster.State) {}, `^$`},
		"an entry": {func(s *cluster.State) { s.Nodes()[0] = &cluster.Node{Name: "other"} }, `^version 2, field nodes: it was \{Name:x+\.\.\., and is now \{Name:other\}$`},
		"a field":  {func(s *cluster.State) { s.Nodes()[0].Left = true }, `^version 2, field nodes: it was \.\.\.x+ Roles:\{data\}\}, and is now \.\.\.x+ Roles:\{data\} Left:true\}$`},
		"a map":    {func(s *cluster.State) { s.Settings().Persistent["a"] = "b" }, `^version 1, field settings: .*, and is now \{Persistent:\{a:b `},
	} {
		for _, later := range []int{0, 300} { // 300 versions push the changed one out of memory
			var states statemutation.States
			state := cluster.Empty()
			apply := func(command cluster.Command) {
				var err error
				state, err = cluster.Apply(state, command)
				require.NoError(t, err)
				states.Add(state)
			}
			apply(&cluster.PutSettings{Persistent: map[string]*string{cluster.SettingMode: new("enabled")}})
			apply(&cluster.PutNode{Node: cluster.Node{Name: long, Roles: []cluster.Role{cluster.Data}}})
			c.write(state)
			for i := range later {
				apply(&cluster.PutNode{Node: cluster.Node{Name: fmt.Sprint("y", i), Roles: []cluster.Role{cluster.Data}}})
			}
			require.Regexp(t, c.want, states.Change(), "%s, %d later versions", name, later)
		}
	}
}

// A state with thousands of entries is not reread whole each time that old states are forgotten.
func TestStatesFindAWriteIntoAHugeListBeforeTheyForgetIt(t *testing.T) {
	var many cluster.PutNodes
	for i := range 3000 {
		many.Nodes = append(many.Nodes, cluster.Node{Name: fmt.Sprintf("n%04d", i), Roles: []cluster.Role{cluster.Data}})
	}
	for _, c := range []struct {
		name  string
		write func(old *cluster.State)
	}{
		{"an entry that is replaced at once", func(old *cluster.State) { old.Nodes()[0].Left = true }},
		{"an entry that stays", func(old *cluster.State) { old.Nodes()[7].Left = true }},
		{"the list of an old state", func(old *cluster.State) { old.Nodes()[7] = old.Nodes()[8] }},
	} {
		t.Run(c.name, func(t *testing.T) {
			var states statemutation.States
			state, err := cluster.Apply(cluster.Empty(), &many)
			require.NoError(t, err)
			states.Add(state)
			old := state
			for i := range 130 {
				state, err = cluster.Apply(state, &cluster.PutNode{Node: many.Nodes[0]})
				require.NoError(t, err)
				states.Add(state)
				if i == 0 {
					c.write(old)
				}
			}
			require.Contains(t, states.Change(), "field nodes: it was {Name:n000")
		})
	}
}
