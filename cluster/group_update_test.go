package cluster_test

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

// Guards against a partial update that overwrites other fields.
func TestAPartialUpdateChangesOnlyTheGivenFields(t *testing.T) {
	start := throttledGroup("a", "a", cluster.ByUsername, 5)
	start.ResourceLimits = map[string]float64{"cpu": 0.3}
	start.Settings = map[string]string{"search.max_buckets": "9"}
	by, limit := cluster.Give(cluster.ByRole), cluster.Give[int64](7)
	noBy, noLimit := cluster.Null[cluster.Attribute](), cluster.Null[int64]()
	throttle := func(a cluster.Attribute, n int64) func(*cluster.Group) {
		return func(g *cluster.Group) { g.Throttling = &cluster.Throttling{Attribute: a, NodeLimit: &n} }
	}
	rows := []struct {
		name   string
		update cluster.UpdateGroup
		want   func(*cluster.Group)
		err    string
	}{
		{"nothing", cluster.UpdateGroup{}, func(*cluster.Group) {}, ""},
		{"a limit is added, the other stays", cluster.UpdateGroup{ResourceLimits: map[string]float64{"memory": 0.4}}, func(g *cluster.Group) { g.ResourceLimits["memory"] = 0.4 }, ""},
		{"a limit is overwritten", cluster.UpdateGroup{ResourceLimits: map[string]float64{"cpu": 1}}, func(g *cluster.Group) { g.ResourceLimits["cpu"] = 1 }, ""},
		{"mode", cluster.UpdateGroup{ResiliencyMode: cluster.Monitor}, func(g *cluster.Group) { g.ResiliencyMode = cluster.Monitor }, ""},
		{"node_limit alone", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{NodeLimit: limit}}, throttle(cluster.ByUsername, 7), ""},
		{"attribute alone", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{Attribute: by}}, throttle(cluster.ByRole, 5), ""},
		{"both", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{Attribute: by, NodeLimit: limit}}, throttle(cluster.ByRole, 7), ""},
		{"throttling null or {}", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{Clear: true}}, func(g *cluster.Group) { g.Throttling = nil }, ""},
		{"both null", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{Attribute: noBy, NodeLimit: noLimit}}, func(g *cluster.Group) { g.Throttling = nil }, ""},
		{"node_limit null", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{NodeLimit: noLimit}}, nil, needsLimit},
		{"attribute null", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{Attribute: noBy}}, nil, "throttling.attribute is required when a throttle limit is set"},
		{"node_limit 0", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](0)}}, nil, ceiling},
		{"a setting is added and one removed", cluster.UpdateGroup{Settings: cluster.SettingsPatch{Set: map[string]*string{"search.max_buckets": nil, "override_request_values": new("true")}}}, func(g *cluster.Group) { g.Settings = map[string]string{"override_request_values": "true"} }, ""},
		{"settings null or {}", cluster.UpdateGroup{Settings: cluster.SettingsPatch{Clear: true}}, func(g *cluster.Group) { g.Settings = nil }, ""},
		{"the old limit does not count in the sum", cluster.UpdateGroup{ResourceLimits: map[string]float64{"cpu": 0.99}}, func(g *cluster.Group) { g.ResourceLimits["cpu"] = 0.99 }, ""},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := apply(t, cluster.Empty(), create(start))
			row.update.Name, row.update.UpdatedAt = "a", 99

			next, err := cluster.Apply(s, &row.update)
			if row.err != "" {
				require.EqualError(t, err, row.err)
				require.Nil(t, next)
				return
			}
			require.NoError(t, err)

			want := deepCopy(reflect.ValueOf(start)).Interface().(cluster.Group)
			want.UpdatedAt = 99
			row.want(&want)
			require.Equal(t, &want, next.Group("a"))
			require.Equal(t, contents(next), contents(decodeState(t, encodeState(t, next))), "the same after a restart")
		})
	}
}

// Guards against a partial update that overwrites other fields.
func TestTwoPartialUpdatesGiveTheSameResultInEitherOrder(t *testing.T) {
	limit := &cluster.UpdateGroup{Name: "a", Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](7)}, UpdatedAt: 2}
	cpu := &cluster.UpdateGroup{Name: "a", ResourceLimits: map[string]float64{"cpu": 0.4}, UpdatedAt: 2}
	s := apply(t, cluster.Empty(), create(throttledGroup("a", "a", cluster.ByUsername, 5)))

	require.Equal(t, contents(apply(t, s, limit, cpu)), contents(apply(t, s, cpu, limit)))
	g := apply(t, s, limit, cpu).Group("a")
	require.EqualValues(t, 7, *g.Throttling.NodeLimit)
	require.Equal(t, 0.4, g.ResourceLimits["cpu"])
}

func TestInvalidUpdatesAreRejectedInAnyState(t *testing.T) {
	rows := []struct {
		name    string
		update  cluster.UpdateGroup
		message string
	}{
		{"unknown mode", cluster.UpdateGroup{ResiliencyMode: "hard"}, "Invalid value for WorkloadGroupMode: hard"},
		{"unknown resource", cluster.UpdateGroup{ResourceLimits: map[string]float64{"disk": 0.1}}, "Unknown resource type: [disk]"},
		{"resource limit over one", cluster.UpdateGroup{ResourceLimits: map[string]float64{"cpu": 1.5}}, "resource value should be greater than 0 and less or equal to 1.0"},
		{"unknown attribute", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{Attribute: cluster.Give[cluster.Attribute]("x")}}, "throttling.attribute must be one of [group, username, role] but was 'x'"},
		{"negative node_limit", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](-1)}}, "throttling.node_limit must be non-negative but was -1"},
		{"node_limit 0", cluster.UpdateGroup{Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](0)}}, ceiling},
		{"negative setting", cluster.UpdateGroup{Settings: cluster.SettingsPatch{Set: map[string]*string{"search.max_buckets": new("-1")}}}, "Invalid value '-1' for search.max_buckets: Failed to parse value [-1] for setting [search.max_buckets] must be >= 0"},
	}

	for _, row := range rows {
		require.EqualError(t, row.update.Validate(), row.message, row.name)
	}

	require.NoError(t, (&cluster.UpdateGroup{Settings: cluster.SettingsPatch{Set: map[string]*string{"gone": nil}}}).Validate())
}

func TestARecreatedGroupIsAnotherGroup(t *testing.T) {
	s := apply(t, cluster.Empty(), create(group("z", "a")))
	next := apply(t, s, &cluster.DeleteGroup{Name: "a"}, create(group("b", "a")))
	require.Equal(t, []string{"group b", "group z"}, cluster.Diff(s, next))
}
