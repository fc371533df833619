package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
)

// The user "o" also occurs in the name of the index and of the search.
func TestPrincipalIsCheckedDespiteRulesAndOwnClients(t *testing.T) {
	const cluster = "cluster: {managers: 1, data: 1}\nrules: {r: {group: g, users: [o]}}\n"
	for _, row := range []struct {
		setup, message string
		want           check.Verdict
	}{
		{"groups: {g: {node_limit: 1, by: username}}", "", check.Passed},
		{"groups: {g: {shared_limit: 1}}", "", check.Passed},
		{"groups: {g: {shared_limit: 1, by: username}}", "o in the key of a shared bucket, from m1 to d1", check.ExpectedFailure},
		{"groups: {g: {}}\nswitches: {principal_carrier: header}", "o in header workloadGroupPrincipal, from m1 to d1", check.ExpectedFailure},
	} {
		byStep := run(t, cluster+row.setup+"\nsteps: [{at: 0s, search: one, user: o, index: logs, expect: 200}]")
		byClient, err := drive(t, cluster+row.setup, func(c *world.Cluster) {
			status, body := ask(t, c, "m1", "POST", "/logs/_search", `{"query": {"term": {"user": "o"}}}`, "Authorization", "Basic bzp4")
			require.Equal(t, 200, status, body)
		}, func(o *world.Options) { o.HTTP = true })
		require.NoError(t, err)
		for _, c := range []check.Result{found(t, byStep, "principal_stays").Result, found(t, byClient, "principal_stays").Result} {
			require.Equal(t, row.want, c.Verdict, "%s: %s", row.setup, c.Message)
			require.Contains(t, c.Message, row.message)
		}
	}
}

func TestMergedUsersAreNamed(t *testing.T) {
	r := run(t, `profile: submitted
cluster: {coordinators: 1}
groups: {g: {node_limit: 3, attribute: username}}
load:
  ann: {user: "Lee, Ann", group: g, burst: 3, takes: 1s, via: c1}
  bo: {user: "Lee, Bo", group: g, burst: 3, takes: 1s, via: c1, from: 200ms}`)
	require.Regexp(t, "^known bug reproduced: a user or role name leaves its node, .*; also reproduced: .* at a comma$", r.Summary)
	var messages string
	for _, c := range r.Checks {
		messages += c.Message
	}
	require.Contains(t, messages, `has the username "Lee, Bo", but counted against the limit of "Lee, Ann"`)
}

func TestALongNameInABucketKeyIsTheKnownLeakAtTheFilesTime(t *testing.T) {
	r := run(t, `cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 1, by: username}}
steps: [{at: 3s, search: one, group: g, user: 'CN="Search <Service>",OU=Platform Engineering,DC=example,DC=com'}]`)
	c := found(t, r, "principal_stays")
	require.Equal(t, check.ExpectedFailure, c.Verdict, c.Message)
	require.Regexp(t, `sent a name to d1 .* at 3(\.0\d+)?s `, c.Message)
}
