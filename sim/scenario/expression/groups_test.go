package expression_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

func TestExpressionsReadAGroupsThrottling(t *testing.T) {
	f := parse(t, "groups: {a-b: {node_limit: 1}, by: {}, late: {}}\nsteps: [{at: 0s, search: groups}]")
	env := world()
	env.Group = func(_, name string) (*cluster.Group, error) {
		return map[string]*cluster.Group{
			"a-b": {Throttling: &cluster.Throttling{NodeLimit: new(int64(2)), SharedLimit: new(int64(3)), Attribute: cluster.ByUsername}},
			"by":  {},
		}[name], nil
	}
	vars := f.Vars(scenario.InRun, env)
	for _, e := range []scenario.Expression{
		`state.m1.groups.a-b.node_limit == 2 and state.m1.groups.a-b.shared_limit == 3 and state.m1.groups.a-b.by == "username"`,
		`state.m1.groups.by.node_limit == 0 and state.m1.groups.by.by == "group" and groups.status == 0`,
		`1 < state[state.m1.leader].groups["a-b"].node_limit < 3`,
		`all([m1, d1], state[#].groups.a-b.shared_limit == 3)`,
	} {
		require.True(t, holds(t, f, e, vars), e)
	}

	p, err := f.Compile("state.m1.groups.a-b.node_limit == 5", scenario.InRun)
	require.NoError(t, err)
	require.Equal(t, "state.m1.groups.a-b.node_limit is 2, expected 5", p.Found(vars, true))
	_, err = p.Holds(f.Vars(scenario.InRun, world()))
	require.ErrorContains(t, err, "cannot be read here", "an Env of a released program has no Group")

	p, err = f.Compile("state.m1.groups.late.node_limit == 0", scenario.InRun)
	require.NoError(t, err)
	_, err = p.Holds(vars)
	require.ErrorIs(t, err, expression.Absent{Reason: "node m1 has no group late"})

	for e, want := range map[scenario.Expression]string{
		"state.m1.groups.lates.node_limit == 1": `unknown group "lates": did you mean "late"?`,
		"state.m1.groups.late.limit == 1":       `unknown field "limit": want one of node_limit, `,
		"state.m1.group.late.node_limit == 1":   `did you mean "groups"?`,
		"len(state.m1.groups) == 1":             "write state.NODE.groups.NAME.node_limit",
		"state.m1.groups.late == 1":             "a result (with node_limit, ",
		"state.groups.late.node_limit == 1":     `unknown node "groups"`,
		"xyz == 1":                              "permits, state, stats",
	} {
		_, err := f.Compile(e, scenario.InRun)
		require.ErrorContains(t, err, want, e)
	}
}
