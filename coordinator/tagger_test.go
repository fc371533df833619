package coordinator_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rulemodel"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/wlm"
)

// rule creates a rule from a text such as "user=alice,bob role=admin
// index=logs*,test".
func (w *world) rule(id, group, text string) {
	r := cluster.Rule{ID: id, Description: id, WorkloadGroup: "id-" + group}
	for part := range strings.FieldsSeq(text) {
		attribute, values, _ := strings.Cut(part, "=")
		switch list := strings.Split(values, ","); attribute {
		case "user":
			r.Usernames = list
		case "role":
			r.Roles = list
		case "index":
			r.IndexPatterns = list
		default:
			w.t.Fatalf("unknown attribute %q", attribute)
		}
	}
	w.apply(&cluster.CreateRule{Rule: r})
}

// tagWorld has groups a, b and c without throttling.
func tagWorld(t testing.TB) *world {
	return tagWorldWith(t, wlm.Switches{IndexMatch: wlm.IndexWildcard, PrincipalMatch: wlm.PrincipalWildcard})
}

func tagWorldWith(t testing.TB, switches wlm.Switches) *world {
	w := newWorld(t, options{quiet: true, wlm: wlm.Config{Switches: switches}})
	for _, name := range []string{"a", "b", "c"} {
		w.apply(&cluster.CreateGroup{Group: cluster.Group{ID: "id-" + name, Name: name, ResiliencyMode: cluster.Soft}})
	}
	return w
}

// tagged runs a search and returns the name of its group, or "" for the default
// group.
func (w *world) tagged(ctx context.Context, r coordinator.Request) string {
	before := map[string]uint64{}
	for _, o := range w.c.Outcomes() {
		before[o.Group] = o.Completed + o.Failed
	}
	w.search(ctx, r)
	for _, o := range w.c.Outcomes() {
		if o.Completed+o.Failed == before[o.Group] {
			continue
		}
		if o.Group == cluster.DefaultGroupID {
			return ""
		}
		return strings.TrimPrefix(o.Group, "id-")
	}
	w.t.Fatal("the search has no outcome")
	return ""
}

func TestARuleTagsASearch(t *testing.T) {
	tests := []struct {
		name   string
		rules  [][3]string // id, group, rule
		user   string      // and roles, separated by spaces
		index  string
		header string
		want   string
	}{
		{"no rule", nil, "alice", "logs", "", ""},
		{"user", [][3]string{{"1", "a", "user=alice"}}, "alice", "logs", "", "a"},
		{"any of its users", [][3]string{{"1", "a", "user=bob,alice"}}, "alice", "logs", "", "a"},
		{"another user", [][3]string{{"1", "a", "user=alice"}}, "bob", "logs", "", ""},
		{"users are compared exactly", [][3]string{{"1", "a", "user=alice,al*"}}, "Alice", "logs", "", ""},
		{"user prefix", [][3]string{{"1", "a", "user=al*"}}, "alice", "logs", "", "a"},
		{"role prefix", [][3]string{{"1", "a", "role=ana*"}}, "alice analyst", "logs", "", "a"},
		{"a star needs a user", [][3]string{{"1", "a", "user=*"}}, "", "logs", "", ""},
		{"user or role: the user", [][3]string{{"1", "a", "user=alice role=x"}}, "alice", "logs", "", "a"},
		{"user or role: the role", [][3]string{{"1", "a", "user=alice role=x"}}, "bob x", "logs", "", "a"},
		{"two roles beat one", [][3]string{{"1", "a", "role=x,y"}, {"2", "b", "role=z"}}, "alice x y z", "logs", "", "a"},
		{"the label counts: 9/14 beats 0.09", [][3]string{{"1", "a", "user=*"}, {"2", "b", "role=x"}}, "alice x", "logs", "", "a"},
		{"10/14 + 11/14 beats an exact user", [][3]string{{"1", "a", "user=a*,al*"}, {"2", "b", "user=alice"}}, "alice", "logs", "", "a"},
		{"no principal", [][3]string{{"1", "a", "user=alice"}, {"2", "b", "role=x"}}, "", "logs", "", ""},
		{"role", [][3]string{{"1", "a", "role=analyst"}}, "alice analyst", "logs", "", "a"},
		{"any of the user's roles", [][3]string{{"1", "a", "role=analyst"}}, "alice x y analyst", "logs", "", "a"},
		{"a role is not a user", [][3]string{{"1", "a", "role=alice"}, {"2", "b", "user=analyst"}}, "alice analyst", "logs", "", ""},
		{"index", [][3]string{{"1", "a", "index=logs"}}, "alice", "logs", "", "a"},
		{"prefix with a star", [][3]string{{"1", "a", "index=lo*"}}, "alice", "logs", "", "a"},
		{"exact without a star", [][3]string{{"1", "a", "index=lo"}}, "alice", "logs", "", ""},
		{"a star alone", [][3]string{{"1", "a", "index=*"}}, "alice", "logs", "", "a"},
		{"a stored star in the middle is literal", [][3]string{{"1", "a", "index=l*gs"}, {"2", "b", "index=l*ogs"}}, "alice", "logs", "", ""},
		{"longer than the index", [][3]string{{"1", "a", "index=logs-2026"}}, "alice", "logs", "", ""},
		{"expressions of the request are not expanded", [][3]string{{"1", "a", "index=test_1"}, {"2", "b", "index=test_2"}}, "alice", "test_*", "", ""},
		{"test_* over two groups tags neither", [][3]string{{"1", "a", "index=test_* role=x"}, {"2", "b", "index=test_* role=y"}}, "alice x y", "test_*", "", ""},
		{"all requested indices agree", [][3]string{{"1", "a", "index=logs,metrics"}}, "alice", "logs,metrics-1", "", "a"},
		{"one matching index is enough", [][3]string{{"1", "a", "index=logs"}}, "alice", "logs,metrics", "", "a"},
		{"two requested indices of two groups", [][3]string{{"1", "a", "index=logs"}, {"2", "b", "index=metrics"}}, "alice", "logs,metrics", "", ""},
		{"a request without an index", [][3]string{{"1", "a", "index=*"}}, "alice", "", "", ""},
		{"every attribute of a rule must match", [][3]string{{"1", "a", "user=alice index=logs"}}, "bob", "logs", "", ""},
		{"every attribute matches", [][3]string{{"1", "a", "user=alice role=x index=logs"}}, "alice x", "logs", "", "a"},
		{"the longest prefix", [][3]string{{"1", "a", "index=lo*"}, {"2", "b", "index=logs*"}, {"3", "c", "index=log*"}}, "alice", "logs-1", "", "b"},
		{"index scores are summed", [][3]string{{"1", "a", "index=logs-1"}, {"2", "b", "index=logs*"}}, "alice", "logs-1,logs-2", "", "b"},
		{"a value counts once per group", [][3]string{{"1", "a", "user=alice"}, {"2", "a", "user=alice index=lo*"}, {"3", "b", "user=alice index=logs"}}, "alice", "logs", "", "b"},
		{"attributes meet within a rule", [][3]string{{"1", "a", "user=alice index=m*"}, {"2", "a", "user=bob index=l*"}}, "alice", "logs", "", ""},
		{"user before index", [][3]string{{"1", "a", "index=logs-1"}, {"2", "b", "user=alice"}}, "alice", "logs-1", "", "b"},
		{"user before role", [][3]string{{"1", "a", "role=x"}, {"2", "b", "user=alice"}}, "alice x", "logs", "", "b"},
		{"role before index", [][3]string{{"1", "a", "index=logs"}, {"2", "b", "role=x"}}, "alice x", "logs", "", "b"},
		{"the group that all attributes agree on", [][3]string{{"1", "a", "user=alice"}, {"2", "b", "user=alice index=logs"}}, "alice", "logs", "", "b"},
		{"agreement of two rules of a group", [][3]string{{"1", "a", "user=alice role=y"}, {"2", "b", "user=alice"}, {"3", "b", "index=logs"}, {"4", "a", "index=metrics"}}, "alice y", "logs", "", "a"},
		{"two roles of two groups", [][3]string{{"1", "a", "role=x"}, {"2", "b", "role=y"}}, "alice x y", "logs", "", ""},
		{"two rules of one group", [][3]string{{"1", "a", "role=x"}, {"2", "a", "role=y"}}, "alice x y", "logs", "", "a"},
		{"a tie of roles broken by the index", [][3]string{{"1", "a", "role=x"}, {"2", "b", "role=y index=logs"}}, "alice x y", "logs", "", "b"},
		{"header", nil, "alice", "logs", "id-a", "a"},
		{"header of a group that does not exist", nil, "alice", "logs", "id-gone", ""},
		{"header where no rule matches", [][3]string{{"1", "a", "user=bob"}}, "alice", "logs", "id-b", "b"},
		{"header where rules tie", [][3]string{{"1", "a", "role=x"}, {"2", "b", "role=y"}}, "alice x y", "logs", "id-c", "c"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			w := tagWorld(t)
			for _, r := range test.rules {
				w.rule(r[0], r[1], r[2])
			}
			ctx := t.Context()
			if names := strings.Fields(test.user); len(names) > 0 {
				ctx = asUser(ctx, names[0], names[1:]...)
			}

			require.Equal(t, test.want, w.tagged(ctx, coordinator.Request{Index: test.index, GroupHeader: test.header}))
		})
	}
}

func TestRulesApplyAfterTheNextRefresh(t *testing.T) {
	w := tagWorld(t)
	alice := asUser(t.Context(), "alice")

	require.Zero(t, w.c.RulesVersion())
	require.Equal(t, "", w.tagged(alice, coordinator.Request{Index: "logs"}), "the first search reads the rules")
	before := w.State().Version()
	require.Equal(t, before, w.c.RulesVersion())

	w.rule("1", "a", "user=alice")
	require.Equal(t, "", w.tagged(alice, coordinator.Request{Index: "logs"}), "not refreshed yet")
	require.Equal(t, before, w.c.RulesVersion())

	w.c.RefreshRules()
	require.Equal(t, w.State().Version(), w.c.RulesVersion())
	require.Equal(t, "a", w.tagged(alice, coordinator.Request{Index: "logs"}))

	w.apply(&cluster.DeleteGroup{Name: "b"})
	w.c.RefreshRules()
	require.Equal(t, w.State().Version(), w.c.RulesVersion(), "the same rules, a newer version")
	require.Equal(t, "a", w.tagged(alice, coordinator.Request{Index: "logs"}))

	w.apply(&cluster.DeleteRule{ID: "1"}, &cluster.DeleteGroup{Name: "a"})
	require.Equal(t, "", w.tagged(alice, coordinator.Request{Index: "logs"}), "a rule whose group was deleted has no effect")

	w.c.RefreshRules()
	require.Equal(t, "c", w.tagged(alice, coordinator.Request{Index: "logs", GroupHeader: "id-c"}))
}

func TestTagsFollowTheClustersMode(t *testing.T) {
	rows := []struct {
		mode cluster.Mode
		want string
	}{
		{cluster.Enabled, "a"},
		{cluster.MonitorOnly, "a"},
		{cluster.Disabled, ""},
	}

	for _, row := range rows {
		t.Run(string(row.mode), func(t *testing.T) {
			w := tagWorld(t)
			w.rule("1", "a", "user=alice")
			w.apply(&cluster.PutSettings{Transient: map[string]*string{cluster.SettingMode: new(string(row.mode))}})

			require.Equal(t, row.want, w.tagged(asUser(t.Context(), "alice"), coordinator.Request{Index: "logs"}))
		})
	}
}

// The switch group_header selects the result. An error comes before the admission.
func TestASearchWithAGroupHeaderAndAMatchingRule(t *testing.T) {
	rows := []struct {
		value, header string
		mode          cluster.Mode
		want          string // group, or "" for an error
	}{
		{"put_once", "id-b", cluster.Enabled, ""},
		{"put_once", "id-a", cluster.Enabled, ""},
		{"put_once", "id-b", cluster.Disabled, "b"},
		{"keeps_outer", "id-b", cluster.Enabled, "b"},
		{"keeps_outer", "id-a", cluster.MonitorOnly, "a"},
	}

	for _, row := range rows {
		t.Run(row.value+" "+row.header+" "+string(row.mode), func(t *testing.T) {
			w := newWorld(t, options{wlm: reviewedWith(t, "group_header", row.value)})
			for _, name := range []string{"a", "b"} {
				w.createGroup(name, cluster.ByGroup, 100)
			}
			w.rule("1", "a", "user=alice")
			w.apply(&cluster.PutSettings{Transient: map[string]*string{cluster.SettingMode: new(string(row.mode))}})
			w.c.RefreshRules()

			a := w.search(asUser(t.Context(), "alice"), coordinator.Request{Index: "logs", GroupHeader: row.header})

			if row.want != "" {
				require.Equal(t, "id-"+row.want, requireCompleted(t, a).Group)
				return
			}
			require.Equal(t, cluster.IllegalArgument, cluster.KindOf(a.err))
			require.EqualError(t, a.err, "value for key [workloadGroupId] already present")
			require.Zero(t, w.asked.Load(), "requests to data nodes")
			require.Equal(t, uint64(1), w.outcomesOf(cluster.DefaultGroupID).Failed)
			w.requireIdle()
		})
	}
}

func TestTheRulesAgreeWithANaiveModel(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		switches := wlm.Switches{
			IndexMatch:     rapid.SampledFrom([]wlm.IndexMatch{wlm.IndexWildcard, wlm.IndexPrefix}).Draw(rt, "index_match"),
			PrincipalMatch: rapid.SampledFrom([]wlm.PrincipalMatch{wlm.PrincipalWildcard, wlm.PrincipalExact}).Draw(rt, "principal_match"),
		}
		w := tagWorldWith(t, switches)

		subset := func(label string, of ...string) []string {
			var list []string
			for _, v := range of {
				if rapid.IntRange(0, 3).Draw(rt, label) == 0 {
					list = append(list, v)
				}
			}
			return list
		}
		for i := range rapid.IntRange(0, 8).Draw(rt, "rules") {
			r := cluster.Rule{
				ID: fmt.Sprint(i), Description: "d", WorkloadGroup: "id-" + rapid.SampledFrom([]string{"a", "b", "c"}).Draw(rt, "group"),
				Usernames: subset("user", "u", "u*", "uv", "*"), Roles: subset("role", "x", "x*", "y", "u"),
				IndexPatterns: subset("pattern", "l", "lo", "lo*", "l*g", "m*", "*"),
			}
			if next, err := cluster.Apply(w.State(), &cluster.CreateRule{Rule: r}); err == nil {
				w.state = next
			}
		}

		for range 20 {
			user := rapid.SampledFrom([]string{"", "u", "uv", "u*", "w"}).Draw(rt, "as")
			roles := subset("with", "x", "xé", "y", "z", "x")
			index := strings.Join(subset("index", "l", "lo", "logs", "l*g", "mé", "m😀", "lo"), ",")
			want := rulemodel.Tag(w.State().Rules(), switches, wlm.Principal{User: user, Roles: roles}, index)
			got := w.tagged(asUser(t.Context(), user, roles...), coordinator.Request{Index: index})
			require.Equal(rt, strings.TrimPrefix(want, "id-"), got, "user %q, roles %q, index %q", user, roles, index)
		}
	})
}

func TestMessagesToDataNodesHaveOnlyTheDocumentedHeaders(t *testing.T) {
	var got []wire.Header
	var search string
	w := newWorld(t, options{dataNodes: 1, shards: 1, peers: func(next coordinator.Peers) coordinator.Peers {
		return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
			got, search = r.Headers, r.Search
			return next.Search(ctx, node, r)
		})
	}})
	w.createGroup("g", cluster.ByUsername, 1)
	alice := asUser(t.Context(), "alice", "admin")

	requireCompleted(t, w.search(alice, searchIn("one", "g")))
	require.Equal(t, []wire.Header{{Name: "X-Opaque-Id", Value: "one"}, {Name: "workloadGroupId", Value: "id-g"}}, got)
	require.Equal(t, "one", search)

	requireCompleted(t, w.search(alice, coordinator.Request{Index: "logs"}))
	require.Empty(t, got)
	require.Equal(t, "n1:1", search, "a search without an id is numbered")

	withHeader := newWorld(t, options{dataNodes: 1, shards: 1, wlm: headerCarrierConfig(t), peers: func(next coordinator.Peers) coordinator.Peers {
		return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
			got = r.Headers
			return next.Search(ctx, node, r)
		})
	}})

	requireCompleted(t, withHeader.search(alice, coordinator.Request{Index: "logs"}))
	require.Len(t, got, 1, "principal_carrier: header adds the principal")
	require.Contains(t, got[0].Value, "alice")
}

func TestHeaderAloneDecidesWhereRulesAreIgnored(t *testing.T) {
	w := tagWorld(t)
	w.rule("1", "a", "index=logs")
	require.Equal(t, "b", w.tagged(dispatch.WithoutRules(t.Context()), searchIn("one", "b")))
}
