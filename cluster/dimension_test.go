package cluster_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
)

const (
	byNeedsLimit        = "throttling.node_limit or throttling.shared_limit is required when throttling.by is set; set throttling as null to disable throttling instead"
	attributeNeedsLimit = "throttling.node_limit is required when throttling.attribute is set; set throttling as null to disable throttling instead"
)

// zeroCeilingMessage is the error of release 3.10 for limits that add up to 0.
func zeroCeilingMessage(node, shared string) string {
	return "Effective throttle ceiling is 0 (node_limit=" + node + ", shared_limit=" + shared + "); this would reject all requests. Set at least one limit to a positive value, or set throttling as null to disable throttling"
}

func invalidByMessage(value string) string {
	return fmt.Sprintf("Invalid value '%s' for throttling.by: throttling.by must be one of [username, role] when set but was '%s'", value, value)
}

// throttlingBy returns a throttling in the form of KeyBy, without a limit if it is -1.
func throttlingBy(dimension cluster.Attribute, limit int64) *cluster.Throttling {
	t := &cluster.Throttling{By: dimension}
	if limit != -1 {
		t.NodeLimit = &limit
	}
	return t
}

func createBy(t *cluster.Throttling) *cluster.CreateGroup {
	g := group("g", "g")
	g.Throttling = t
	return &cluster.CreateGroup{Group: g, Form: cluster.KeyBy}
}

func TestCreatesWithTheKeyBy(t *testing.T) {
	rows := []struct {
		name       string
		throttling *cluster.Throttling
		err        string
	}{
		{"none", nil, ""},
		{"by user", throttlingBy("username", 5), ""},
		{"by role", throttlingBy("role", 1), ""},
		{"a limit without by is the whole group's", throttlingBy("", 5), ""},
		{"at the greatest limit", throttlingBy("username", math.MaxInt32), ""},
		{"over the greatest limit", throttlingBy("username", math.MaxInt32+1), "Invalid value '2147483648' for throttling.node_limit: Failed to parse value [2147483648] for setting [node_limit]"},
		{"a limit of 0", throttlingBy("username", 0), zeroCeilingMessage("0", "unset")},
		{"a group's limit of 0", throttlingBy("", 0), zeroCeilingMessage("0", "unset")},
		{"both limits", &cluster.Throttling{By: "role", NodeLimit: ptr[int64](5), SharedLimit: ptr[int64](20)}, ""},
		{"a shared limit alone", &cluster.Throttling{SharedLimit: ptr[int64](5)}, ""},
		{"a shared limit, and a node limit of 0", &cluster.Throttling{NodeLimit: ptr[int64](0), SharedLimit: ptr[int64](5)}, ""},
		{"both limits 0", &cluster.Throttling{NodeLimit: ptr[int64](0), SharedLimit: ptr[int64](0)}, zeroCeilingMessage("0", "0")},
		{"a shared limit of 0", &cluster.Throttling{SharedLimit: ptr[int64](0)}, zeroCeilingMessage("unset", "0")},
		{"a negative shared limit", &cluster.Throttling{SharedLimit: ptr[int64](-3)}, "Invalid value '-3' for throttling.shared_limit: throttling.shared_limit must be non-negative but was -3"},
		{"a negative limit", throttlingBy("role", -5), "Invalid value '-5' for throttling.node_limit: throttling.node_limit must be non-negative but was -5"},
		{"by without a limit", throttlingBy("username", -1), byNeedsLimit},
		{"by group", throttlingBy("group", 5), invalidByMessage("group")},
		{"by in capitals", throttlingBy("Username", 5), invalidByMessage("Username")},
		{"by with blanks", throttlingBy(" username ", 5), invalidByMessage(" username ")},
		{"by something else, and no limit", throttlingBy("tenant", -1), invalidByMessage("tenant")},
		{"the key of the other form", &cluster.Throttling{Attribute: "username", NodeLimit: ptr[int64](5)}, "Unknown throttle setting: attribute"},
		{"both keys", &cluster.Throttling{Attribute: "group", By: "role", NodeLimit: ptr[int64](5)}, "Unknown throttle setting: attribute"},
		{"nothing", &cluster.Throttling{}, byNeedsLimit},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			err := createBy(row.throttling).Validate()
			if row.err == "" {
				require.NoError(t, err)
				require.Empty(t, createBy(row.throttling).Group.Faults(cluster.KeyBy))
				return
			}
			require.EqualError(t, err, row.err)
			require.Equal(t, cluster.IllegalArgument, cluster.KindOf(err))
			require.NotContains(t, err.Error(), "-1", "the message must not contain the internal value for no limit")
		})
	}

	err := (&cluster.CreateGroup{Group: group("g", "g"), Form: "per"}).Validate()
	require.EqualError(t, err, "unknown throttling form [per]: must be one of [either, attribute, by, by_or_attribute]")
}

func TestUpdatesWithTheKeyBy(t *testing.T) {
	role, limit := cluster.Give(cluster.ByRole), cluster.Give[int64](7)
	noBy, noLimit := cluster.Null[cluster.Attribute](), cluster.Null[int64]()
	rows := []struct {
		name  string
		old   *cluster.Throttling
		patch cluster.ThrottlingPatch
		want  *cluster.Throttling
		err   string
	}{
		{"absent keeps", throttlingBy("username", 5), cluster.ThrottlingPatch{}, throttlingBy("username", 5), ""},
		{"a limit overwrites, by stays", throttlingBy("username", 5), cluster.ThrottlingPatch{NodeLimit: limit}, throttlingBy("username", 7), ""},
		{"by overwrites, the limit stays", throttlingBy("username", 5), cluster.ThrottlingPatch{By: role}, throttlingBy("role", 5), ""},
		{"by is added to a group's limit", throttlingBy("", 5), cluster.ThrottlingPatch{By: role}, throttlingBy("role", 5), ""},
		{"null by returns to the group's limit", throttlingBy("role", 5), cluster.ThrottlingPatch{By: noBy}, throttlingBy("", 5), ""},
		{"null limit of a group's limit ends throttling", throttlingBy("", 5), cluster.ThrottlingPatch{NodeLimit: noLimit}, nil, ""},
		{"null limit under by", throttlingBy("role", 5), cluster.ThrottlingPatch{NodeLimit: noLimit}, nil, byNeedsLimit},
		{"both null", throttlingBy("role", 5), cluster.ThrottlingPatch{By: noBy, NodeLimit: noLimit}, nil, ""},
		{"null or {} clears", throttlingBy("role", 5), cluster.ThrottlingPatch{Clear: true}, nil, ""},
		{"by without any limit", nil, cluster.ThrottlingPatch{By: role}, nil, byNeedsLimit},
		{"a limit where there was none", nil, cluster.ThrottlingPatch{NodeLimit: limit}, throttlingBy("", 7), ""},
		{"a limit of 0", throttlingBy("", 5), cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](0)}, nil, zeroCeilingMessage("0", "unset")},
		{"the limit that stays is 0", &cluster.Throttling{NodeLimit: ptr[int64](0), SharedLimit: ptr[int64](5)}, cluster.ThrottlingPatch{SharedLimit: noLimit}, nil, zeroCeilingMessage("0", "unset")},
		{"a shared limit is added", throttlingBy("", 5), cluster.ThrottlingPatch{SharedLimit: limit}, &cluster.Throttling{NodeLimit: ptr[int64](5), SharedLimit: ptr[int64](7)}, ""},
		{"by group", throttlingBy("", 5), cluster.ThrottlingPatch{By: cluster.Give(cluster.ByGroup)}, nil, invalidByMessage("group")},
		{"empty by", throttlingBy("", 5), cluster.ThrottlingPatch{By: cluster.Give[cluster.Attribute]("")}, nil, invalidByMessage("")},
		{"the key of the other form", throttlingBy("", 5), cluster.ThrottlingPatch{Attribute: role}, nil, "Unknown throttle setting: attribute"},
		{"the key of the other form as null", throttlingBy("", 5), cluster.ThrottlingPatch{Attribute: noBy}, nil, "Unknown throttle setting: attribute"},
		{"a limit, where the other form is stored", &cluster.Throttling{Attribute: "role", NodeLimit: ptr[int64](5)}, cluster.ThrottlingPatch{NodeLimit: limit}, nil, "Unknown throttle setting: attribute"},
		{"the other form is cleared", &cluster.Throttling{Attribute: "role", NodeLimit: ptr[int64](5)}, cluster.ThrottlingPatch{Clear: true}, nil, ""},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := apply(t, cluster.Empty(), createBy(row.old))
			update := &cluster.UpdateGroup{Name: "g", Throttling: row.patch, Form: cluster.KeyBy}

			err := update.Validate()
			if err == nil {
				var next *cluster.State
				if next, err = cluster.Apply(s, update); err == nil {
					require.Equal(t, row.want, next.Group("g").Throttling)
				}
			}

			if row.err == "" {
				require.NoError(t, err)
			} else {
				require.EqualError(t, err, row.err)
			}
		})
	}
}

// The default form allows OpenSearch 3.10's `by` and the pull request's
// `attribute`. A group keeps the key that was written last.
func TestThrottlingWithEitherKey(t *testing.T) {
	username, role, null := cluster.Give(cluster.ByUsername), cluster.Give(cluster.ByRole), cluster.Null[cluster.Attribute]()
	attribute := func(a cluster.Attribute) *cluster.Throttling {
		return &cluster.Throttling{Attribute: a, NodeLimit: ptr[int64](5)}
	}
	const both = "throttling has both [by] and [attribute]: set only one; [by] is the OpenSearch 3.10 name for the older [attribute]"
	rows := []struct {
		name  string
		old   *cluster.Throttling
		patch cluster.ThrottlingPatch
		want  *cluster.Throttling
		err   string
	}{
		{"by stays", throttlingBy("username", 5), cluster.ThrottlingPatch{}, throttlingBy("username", 5), ""},
		{"attribute stays", attribute("group"), cluster.ThrottlingPatch{}, attribute("group"), ""},
		{"a limit alone is the whole group's", throttlingBy("", 5), cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](7)}, throttlingBy("", 7), ""},
		{"by replaces attribute", attribute("username"), cluster.ThrottlingPatch{By: role}, throttlingBy("role", 5), ""},
		{"attribute replaces by", throttlingBy("role", 5), cluster.ThrottlingPatch{Attribute: username}, attribute("username"), ""},
		{"null by returns to the group's limit", attribute("role"), cluster.ThrottlingPatch{By: null}, throttlingBy("", 5), ""},
		{"null attribute does, too", throttlingBy("role", 5), cluster.ThrottlingPatch{Attribute: null}, throttlingBy("", 5), ""},
		{"both", throttlingBy("role", 5), cluster.ThrottlingPatch{Attribute: username, By: role}, nil, both},
		{"by group", throttlingBy("role", 5), cluster.ThrottlingPatch{By: cluster.Give(cluster.ByGroup)}, nil, invalidByMessage("group")},
		{"no limit left", attribute("role"), cluster.ThrottlingPatch{NodeLimit: cluster.Null[int64]()}, nil, attributeNeedsLimit},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			g := group("g", "g")
			g.Throttling = row.old
			create := cluster.KeyEither.Create(g)
			require.NoError(t, create.Validate())
			update := cluster.KeyEither.Update(cluster.UpdateGroup{Name: "g", Throttling: row.patch})

			err := update.Validate()
			if err == nil {
				var next *cluster.State
				if next, err = cluster.Apply(apply(t, cluster.Empty(), create), update); err == nil {
					require.Equal(t, row.want, next.Group("g").Throttling)
				}
			}

			if row.err == "" {
				require.NoError(t, err)
			} else {
				require.EqualError(t, err, row.err)
			}
		})
	}

	require.EqualError(t, cluster.KeyEither.Check(&cluster.Throttling{Attribute: "role", By: "role", NodeLimit: ptr[int64](5)}), both)
}

func TestAttributeSyntaxRejectsKeyBy(t *testing.T) {
	g := group("g", "g")
	g.Throttling = throttlingBy("username", 5)
	require.EqualError(t, create(g).Validate(), "Unknown throttle setting: by")

	update := &cluster.UpdateGroup{Name: "g", Throttling: cluster.ThrottlingPatch{By: cluster.Null[cluster.Attribute]()}}
	require.EqualError(t, update.Validate(), "Unknown throttle setting: by")
}

// Invariant 2. In each form, the key of the other one is a fault.
func TestStoredThrottlingOfAnyFormIsAccepted(t *testing.T) {
	type faults map[cluster.DimensionKey]string
	rows := []struct {
		name       string
		throttling *cluster.Throttling
		faults     faults
	}{
		{"attribute", &cluster.Throttling{Attribute: "username", NodeLimit: ptr[int64](5)}, faults{cluster.KeyAttribute: "", cluster.KeyBy: "Unknown throttle setting: attribute"}},
		{"by", throttlingBy("username", 5), faults{cluster.KeyAttribute: "Unknown throttle setting: by", cluster.KeyBy: ""}},
		{"a limit alone", throttlingBy("", 5), faults{cluster.KeyAttribute: "throttling.attribute is required when a throttle limit is set", cluster.KeyBy: ""}},
		{"a limit of 0", throttlingBy("", 0), faults{cluster.KeyAttribute: ceiling, cluster.KeyBy: zeroCeilingMessage("0", "unset")}},
		{"a shared limit", &cluster.Throttling{SharedLimit: ptr[int64](5)}, faults{cluster.KeyAttribute: "Unknown throttle setting: shared_limit", cluster.KeyEither: "Unknown throttle setting: shared_limit", cluster.KeyBy: ""}},
		{"by group", throttlingBy("group", 5), faults{cluster.KeyAttribute: "Unknown throttle setting: by", cluster.KeyBy: invalidByMessage("group")}},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			g := group("g", "g")
			g.Throttling = row.throttling

			s := decodeState(t, encodeState(t, apply(t, cluster.Empty(), create(g))))

			require.Equal(t, row.throttling, s.Group("g").Throttling)
			for key, fault := range row.faults {
				if fault == "" {
					require.Empty(t, s.Group("g").Faults(key), "%s", key)
				} else {
					require.Equal(t, []string{fault}, s.Group("g").Faults(key), "%s", key)
				}
			}
		})
	}
}

// They have no form, or no throttling at all.
func TestCommandsOfOlderVersions(t *testing.T) {
	s := apply(t, cluster.Empty(), create(throttledGroup("g", "g", cluster.ByRole, 5)))
	rows := []struct {
		name, text string
		wantLimit  int64
	}{
		{"resource limits", `{"format":1,"kind":"update_group","body":{"name":"g","resource_limits":{"cpu":0.2},"updated_at":2}}`, 5},
		{"node limit", `{"format":1,"kind":"update_group","body":{"name":"g","throttling":{"node_limit":{"given":true,"value":9}},"updated_at":2}}`, 9},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			c, err := cluster.DecodeCommand([]byte(row.text))
			require.NoError(t, err)

			g := apply(t, s, c).Group("g")
			require.Equal(t, cluster.ByRole, g.Throttling.Attribute)
			require.Equal(t, row.wantLimit, *g.Throttling.NodeLimit)
		})
	}

	text, err := cluster.EncodeCommand(cluster.KeyAttribute.Create(throttledGroup("g", "g", cluster.ByRole, 5)))
	require.NoError(t, err)
	require.NotContains(t, string(text), "form\":\"", "older versions can read it")
	require.False(t, strings.Contains(string(text), `"by"`))
}

// Patches have the same effect in both forms.
func TestThrottlingIsConvertedToTheOtherForm(t *testing.T) {
	dimensions := rapid.SampledFrom([]cluster.Attribute{cluster.ByGroup, cluster.ByUsername, cluster.ByRole})
	limits := rapid.Int64Range(1, 9)
	rapid.Check(t, func(t *rapid.T) {
		limit := limits.Draw(t, "limit")
		old := &cluster.Throttling{Attribute: dimensions.Draw(t, "dimension"), NodeLimit: &limit}
		patch := cluster.ThrottlingPatch{Clear: rapid.Bool().Draw(t, "clear"), Attribute: optional(dimensions).Draw(t, "attribute"), NodeLimit: optional(limits).Draw(t, "node_limit")}

		want := patch.Merge(old)
		if cluster.KeyAttribute.Check(want) != nil {
			return // valid only in the other form
		}

		got := cluster.KeyBy.WritePatch(patch).Merge(cluster.KeyBy.Write(old))

		require.NoError(t, cluster.KeyBy.Check(got))
		require.Equal(t, want == nil, got == nil)
		if want == nil {
			return
		}
		require.Equal(t, *want.NodeLimit, *got.NodeLimit)
		require.Equal(t, want.Attribute, got.Dimension())
		require.Equal(t, want.Attribute, want.Dimension())
		require.Equal(t, want, cluster.KeyAttribute.Write(want))
	})
}
