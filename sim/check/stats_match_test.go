package check_test

import (
	"cmp"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/groupstats"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// A counter that the check does not compare could have any value.
func TestStatsMatchComparesEveryCounter(t *testing.T) {
	for _, c := range groupstats.Of(wlm.GroupStats{}) {
		counter, stats := c.Name, wlm.GroupStats{ID: cluster.DefaultGroupID}
		setCounter(reflect.ValueOf(&stats).Elem(), counter, 7)

		set := check.NewSet(wlm.Switches{}, scenario.StatsMatch)
		set.Witness("m1", 1)
		r := set.Finish(facts(countersOf(0, 0, 0, stats)))[0]
		require.Equal(t, check.Failed, r.Verdict,
			"%s of an idle node is 7, so give it a range in rangeOf in stats_match.go that excludes this: %s", counter, r.Message)
		require.Contains(t, r.Message, counter+" is 7, want 0")
	}
}

func TestStatsMatchExpectsACoordinatorToCountItsResourceRejections(t *testing.T) {
	self := cluster.Node{Name: "m1", ID: "id", Roles: []cluster.Role{cluster.Data}}
	state, err := cluster.Apply(cluster.Empty(), &cluster.PutNode{Node: self})
	require.NoError(t, err)
	state, err = cluster.Apply(state, &cluster.CreateIndex{Name: "costly", Shards: 1, CPU: 1})
	require.NoError(t, err)
	for rejections, want := range []check.Verdict{check.Failed, check.Passed, check.Passed} {
		set := check.NewSet(wlm.Switches{}, scenario.StatsMatch)
		node := set.Witness("m1", 1)
		node.Applying(state)
		done := node.Searching(t.Context(), coordinator.Request{ID: "s"})
		set.Observe(at(probe.CoordinatorRead, "s", ofGroup(cluster.DefaultGroupID)))
		done(nil, cluster.Errorf(cluster.TooMany, "WorkloadGroup g is already contended. CPU limit is breaching"))
		set.Observe(answered("s", 429))
		stats := wlm.GroupStats{ID: cluster.DefaultGroupID, Rejections: uint64(rejections)}
		r := set.Finish(facts(countersOf(0, 0, 0, stats)))[0]
		require.Equal(t, want, r.Verdict, "%d rejections: %s", rejections, r.Message)
	}
}

func TestOnlyCancellationsOfTheSamePassExcuseACount(t *testing.T) {
	const g = cluster.DefaultGroupID
	miscounted := wlm.Switches{ResourceCancellation: wlm.CancellationMiscounted}
	for _, row := range []struct {
		name     string
		switches wlm.Switches
		passes   [][]string
		counted  uint64
		want     check.Verdict
	}{
		{"its own", miscounted, [][]string{{g, "h"}}, 1, check.Passed},
		{"also the other group's", miscounted, [][]string{{g, "h"}}, 2, check.ExpectedFailure},
		{"without the bug", wlm.Switches{}, [][]string{{g, "h"}}, 2, check.Failed},
		{"too many", miscounted, [][]string{{g, "h"}}, 3, check.Failed},
		{"too few", miscounted, [][]string{{g, "h"}}, 0, check.Failed},
		{"from another pass", miscounted, [][]string{{g}, {"h"}}, 2, check.Failed},
	} {
		set := check.NewSet(row.switches, scenario.StatsMatch)
		node := set.Witness("m1", 1)
		node.Searching(t.Context(), coordinator.Request{ID: "s"})
		set.Observe(at(probe.CoordinatorRead, "s", ofGroup(g)))
		set.Observe(answered("s", 500))
		for _, pass := range row.passes {
			node.ShardsCancelled(pass)
		}
		r := set.Finish(facts(countersOf(0, 0, 0, wlm.GroupStats{ID: g, Cancellations: row.counted})))[0]
		require.Equal(t, row.want, r.Verdict, "%s: %s", row.name, r.Message)
	}
}

// setCounter sets a counter such as "total_throttled" or "queue.current" in a struct.
func setCounter(stats reflect.Value, name string, n uint64) {
	key, rest, isNested := strings.Cut(name, ".")
	for field, value := range stats.Fields() {
		if cmp.Or(field.Tag.Get("stats"), field.Tag.Get("json")) != key {
			continue
		}
		if value.Kind() == reflect.Pointer {
			value.Set(reflect.New(field.Type.Elem()))
		}
		if isNested {
			setCounter(value.Elem(), rest, n)
		} else {
			reflect.Indirect(value).SetUint(n)
		}
	}
}
