package cluster_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

const deletedAt = 10_000

func createRuleAt(at int64, id, groupID, user string) *cluster.CreateRule {
	r := cluster.Rule{ID: id, Description: id, WorkloadGroup: groupID, Usernames: []string{user}, UpdatedAt: at}
	return &cluster.CreateRule{Rule: r, Strict: true}
}

func stateWithDeletedRule(t *testing.T) *cluster.State {
	return apply(t, cluster.Empty(), create(group("g", "g")), create(group("h", "h")),
		createRuleAt(1, "r", "g", "alice"), &cluster.DeleteRule{ID: "r", At: deletedAt})
}

func TestDeletedRuleIsListedUntilTheIndexRefreshes(t *testing.T) {
	s := stateWithDeletedRule(t)
	var snapshot bytes.Buffer
	require.NoError(t, cluster.EncodeState(&snapshot, s))
	restored, err := cluster.DecodeState(&snapshot)
	require.NoError(t, err)

	end := deletedAt + cluster.DeletedRuleListedFor.Milliseconds()
	for _, row := range []struct {
		name   string
		at     int64
		listed bool
	}{
		{"at once", deletedAt, true},
		{"just before the refresh", end - 1, true},
		{"at the refresh", end, false},
		{"on a clock that is a little behind", deletedAt - 100, true},
		{"on a clock that is far behind", deletedAt - 5000, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			for _, s := range []*cluster.State{s, restored} {
				require.Empty(t, s.Rules())
				require.Equal(t, row.listed, len(s.ListedRules(row.at)) == 1)
				_, err := cluster.Apply(s, &cluster.DeleteGroup{Name: "g", At: row.at})
				require.Equal(t, row.listed, cluster.KindOf(err) == cluster.IllegalState, err)
				_, err = cluster.Apply(s, createRuleAt(row.at, "overlapping", "h", "alice"))
				require.Equal(t, row.listed, cluster.KindOf(err) == cluster.IllegalArgument, err)
			}
		})
	}
}

func TestWriteOfARuleHidesTheDeletedOnes(t *testing.T) {
	s := stateWithDeletedRule(t)
	apply(t, s, createRuleAt(deletedAt, "other", "h", "bob"), &cluster.DeleteGroup{Name: "g", At: deletedAt})

	same := apply(t, s, createRuleAt(deletedAt, "r", "g", "alice"))
	require.Len(t, same.ListedRules(deletedAt), 1, "a rule with the same ID is no duplicate")
	require.Len(t, s.ListedRules(deletedAt), 1, "the earlier state must not change")
}

// Guards against replicas that diverge after an upgrade, because one replays a stored log and another restores a
// stored snapshot.
func TestDeletionFromAnOldLogLeavesNoTrace(t *testing.T) {
	s := apply(t, cluster.Empty(), create(group("g", "g")), createRuleAt(1, "r", "g", "alice"), &cluster.DeleteRule{ID: "r"})
	var snapshot bytes.Buffer
	require.NoError(t, cluster.EncodeState(&snapshot, s))
	require.NotContains(t, snapshot.String(), "rule")
}

func TestRuleBeyondTheMaximumIsStoredOnlyOnRequest(t *testing.T) {
	most := cluster.SettingsChange{Persistent: map[string]*string{cluster.SettingMaxRules: new("10")}}
	s := apply(t, cluster.Empty(), create(group("g", "g")), &cluster.PutSettings{SettingsChange: most})
	for i := range 10 {
		s = apply(t, s, createRuleAt(1, fmt.Sprint(i), "g", fmt.Sprint("user", i)))
	}
	eleventh := createRuleAt(1, "eleventh", "g", "alice")
	_, err := cluster.Apply(s, eleventh)
	require.True(t, cluster.IsTooManyRules(err), err)
	require.False(t, cluster.IsTooManyRules(cluster.Errorf(cluster.TooMany, "the leader is busy")))

	eleventh.BeyondMaximum = true
	require.Len(t, apply(t, s, eleventh).Rules(), 11)
}
