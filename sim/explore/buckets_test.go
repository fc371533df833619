package explore_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/explore"
)

func TestScheduleTellsItsBucketsApart(t *testing.T) {
	const file = `cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1, by: username}, s: {shared_limit: 1, by: username}}
explore:
  %s
  actors:
    client: [%s]
`
	const node = "node: m1"
	rows := []struct {
		name, scope, actions string
		want                 []string
	}{
		{"one bucket", node, "{search: b, user: alice, group: g}", []string{"wlm.acquired 1/1", "acquires permit 1 of 1"}},
		{"two users", node, "{search: b, user: alice, group: g}, {search: c, user: bobby, group: g}", []string{
			"wlm.acquired 1/1 (bucket 1)", "wlm.acquired 1/1 (bucket 2)", "coordinator.released", "releases its permit (bucket 2)"}},
		{"a change of by", node, "{search: b, user: alice, group: g}, {put_group: g, by: group}, {search: c, user: alice, group: g}", []string{
			"wlm.acquire_begin (bucket 1: g by username)", "wlm.acquire_begin (bucket 2: g by group)"}},
		{"two nodes", "", "{search: b, user: alice, group: g, via: m1}, {search: c, user: alice, group: g, via: d1}", []string{
			"wlm.acquire_begin (bucket 1: g by username, on m1)", "wlm.acquire_begin (bucket 2: g by username, on d1)"}},
		{"a shared bucket", "", "{search: b, user: alice, group: g, via: m1}, {search: c, user: alice, group: s, via: m1}", []string{
			"requests a shared permit (bucket 2: s by username, shared)", "releases its permit (bucket 2)"}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, parse(t, fmt.Sprintf(file, row.scope, row.actions)), explore.Options{Schedule: explore.Schedule{}})

			var said []string
			for _, s := range r.Exploration.Outcomes[0].Steps {
				said = append(said, s.Text, s.Words)
				require.NotRegexp(t, "alice|bobby|bucket 3", fmt.Sprint(s))
			}
			require.Subset(t, said, row.want)
		})
	}
}
