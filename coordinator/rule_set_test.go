package coordinator_test

import (
	"encoding/json/v2"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rulemodel"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/wlm"
)

func releasedSwitches(t testing.TB) *wlm.Switches {
	switches, err := wlm.SwitchesOf(wlm.Profile310)
	require.NoError(t, err)
	return &switches
}

// The trials were recorded on OpenSearch 3.10.1. Each tenant has a rule for its indices, and one group has a rule for
// every index. The order within one slot of a hash map cannot be predicted, so a tenant is compared only if neither
// its ID nor that of the catch-all group shares a slot in a way that matters.
func TestRecordedIDsDecideBetweenOverlappingRules(t *testing.T) {
	data, err := os.ReadFile("testdata/catch_all_trials.json")
	require.NoError(t, err)
	var trials []struct {
		CatchAll   string   `json:"catch_all"`
		Tenants    []string `json:"tenants"`
		InCatchAll []int    `json:"in_catch_all"`
	}
	require.NoError(t, json.Unmarshal(data, &trials))
	slot := func(id string) (h uint32) {
		for _, c := range id {
			h = 31*h + uint32(c)
		}
		return (h ^ h>>16) % 16
	}

	compared := 0
	for _, trial := range trials {
		rules := []*cluster.Rule{{ID: "all", WorkloadGroup: trial.CatchAll, IndexPatterns: []string{"*"}}}
		for i, id := range trial.Tenants {
			rules = append(rules, &cluster.Rule{ID: id, WorkloadGroup: id, IndexPatterns: []string{fmt.Sprintf("t%d-*", i)}})
		}
		set := coordinator.RuleSet{}.Refreshed(rules, releasedSwitches(t))

		for i, id := range trial.Tenants {
			index, alice := fmt.Sprintf("t%d-1", i), wlm.Principal{User: "alice"}
			require.Equal(t, id, set.Group(wlm.Principal{}, index), "without the security plugin, no tenant strayed")
			require.Equal(t, []string{trial.CatchAll}, set.OtherGroups(alice, index))

			from, to := slot(trial.CatchAll), slot(id)
			between := func(other string) bool { return from < slot(other) && slot(other) < to }
			collides := func(other string) bool { return other != id && (slot(other) == from || slot(other) == to) }
			if from == to || from < to && !slices.ContainsFunc(trial.Tenants, between) && slices.ContainsFunc(trial.Tenants, collides) {
				continue
			}
			compared++
			require.Equal(t, slices.Contains(trial.InCatchAll, i), set.Group(alice, index) == trial.CatchAll, "tenant %s", id)
		}
	}
	require.Equal(t, 75, compared, "of 90 tenants")
}

func randomRule(random *rand.Rand, id, group string) *cluster.Rule {
	some := func(values ...string) []string {
		return slices.DeleteFunc(values, func(string) bool { return random.IntN(4) > 0 })
	}
	return &cluster.Rule{
		ID: id, WorkloadGroup: group,
		Usernames: some("ann", "a*"), Roles: some("ops"), IndexPatterns: some("logs", "logs*", "*", "shop"),
	}
}

func TestRuleSetAgreesWithTheModelThroughChanges(t *testing.T) {
	switches := releasedSwitches(t)
	random := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	for round := range testenv.Iterations(20, 500) {
		switches.IndexMatch = []wlm.IndexMatch{wlm.IndexWildcard, wlm.IndexPrefix}[round%2]
		groups := make([]string, 2+random.IntN(25))
		for i := range groups {
			groups[i] = fmt.Sprintf("%x", random.Uint64())
		}
		ruleIDs := 2 + random.IntN(100) // Some clusters get over 50 rules.
		stored := map[string]*cluster.Rule{}
		var set coordinator.RuleSet
		var tables rulemodel.Tables

		for step := range 160 {
			id := fmt.Sprint(random.IntN(ruleIDs))
			delete(stored, id)
			if random.IntN(8) > 0 {
				stored[id] = randomRule(random, id, groups[random.IntN(len(groups))])
				stored[id].UpdatedAt = int64(step / 3)
			}
			if random.IntN(4) > 0 {
				continue // One refresh may find several changes.
			}
			var rules []*cluster.Rule
			for _, id := range slices.Sorted(maps.Keys(stored)) {
				rules = append(rules, new(*stored[id])) // A Raft snapshot also copies the rules.
			}
			set, tables = set.Refreshed(rules, switches), tables.After(rulemodel.FirstPage(rules), *switches)

			for _, p := range []wlm.Principal{{}, {User: "ann"}, {User: "al", Roles: []string{"ops"}}, {User: "bo"}} {
				for _, index := range []string{"logs", "logs-1,shop", "other"} {
					require.Equal(t, tables.Tag(p, index, true), set.Group(p, index), "%v on %s", p, index)
					require.Equal(t, tables.Tag(p, index, false), set.BestGroup(p, index), "%v on %s", p, index)
				}
			}
		}
	}
}

func TestOtherGroupsAreThoseThatSomeIDsGive(t *testing.T) {
	switches := releasedSwitches(t)
	random := rand.New(rand.NewPCG(testenv.Seed(t), 2))
	for range testenv.Iterations(60, 2000) {
		var rules []*cluster.Rule
		for i := range 3 + random.IntN(3) {
			rules = append(rules, randomRule(random, fmt.Sprint(i), fmt.Sprint(random.IntN(4))))
		}
		p := []wlm.Principal{{User: "ann"}, {User: "bo"}}[random.IntN(2)]
		index := []string{"logs", "logs-1,shop"}[random.IntN(2)]
		set := coordinator.RuleSet{}.Refreshed(rules, switches)

		// The IDs a to d fall into the slots 1 to 4, so each permutation of them is one order of the groups.
		given := map[string]bool{}
		for n := range 4 * 4 * 4 * 4 {
			ids := []int{n & 3, n >> 2 & 3, n >> 4 & 3, n >> 6}
			if len(slices.Compact(slices.Sorted(slices.Values(ids)))) < 4 {
				continue
			}
			names := map[string]string{}
			var renamed []*cluster.Rule
			for _, r := range rules {
				r = new(*r)
				id := string(rune('a' + ids[r.WorkloadGroup[0]-'0']))
				names[id], r.WorkloadGroup = r.WorkloadGroup, id
				renamed = append(renamed, r)
			}
			given[names[coordinator.RuleSet{}.Refreshed(renamed, switches).Group(p, index)]] = true
		}
		delete(given, set.BestGroup(p, index))
		require.ElementsMatch(t, slices.Collect(maps.Keys(given)), set.OtherGroups(p, index), "%v on %s", p, index)
	}
}

func TestOvertakenRefreshLoadsNothing(t *testing.T) {
	w := tagWorld(t)
	older := w.State()
	w.rule("1", "a", "user=alice")
	w.c.RefreshRules()

	w.c.LoadRules(older, true)
	require.Equal(t, "a", w.tagged(asUser(t.Context(), "alice"), coordinator.Request{Index: "logs"}))
}

func TestSearchIsToldWhichBugMisassignedIt(t *testing.T) {
	monitorOnly := &cluster.PutSettings{Transient: map[string]*string{cluster.SettingMode: new("monitor_only")}}
	rows := []struct {
		name    string
		prepare func(w *world)
		want    coordinator.Misassignment
	}{
		{"a sound rule", func(w *world) {
			w.rule("1", "a", "user=alice")
			w.c.RefreshRules()
		}, coordinator.Misassignment{}},
		{"a rule that is not loaded yet", func(w *world) {
			w.c.RefreshRules()
			w.rule("1", "a", "user=alice")
		}, coordinator.Misassignment{}},
		{"a start", func(w *world) {
			w.rule("1", "a", "user=alice")
		}, coordinator.Misassignment{Bug: coordinator.NoRulesYet, Meant: "id-a"}},
		{"monitor_only", func(w *world) {
			w.apply(monitorOnly)
			w.rule("1", "a", "user=alice")
			w.c.LoadRules(w.State(), false)
		}, coordinator.Misassignment{Bug: coordinator.RulesFrozen, Meant: "id-a"}},
		{"51 rules", func(w *world) {
			for i := range coordinator.MaxLoadedRules {
				w.rule(fmt.Sprint(i), "b", fmt.Sprint("user=u", i))
			}
			w.rule("last", "a", "user=alice")
			w.c.RefreshRules()
		}, coordinator.Misassignment{Bug: coordinator.TooManyRules, Meant: "id-a"}},
		{"two kinds of rule", func(w *world) {
			w.rule("1", "a", "user=bob")
			w.rule("2", "a", "index=shop")
			w.c.RefreshRules()
		}, coordinator.Misassignment{Bug: coordinator.RulesPooled, Assigned: "id-a"}},
		{"a deleted sibling", func(w *world) {
			w.rule("1", "a", "user=alice")
			w.rule("2", "a", "user=bob")
			w.c.RefreshRules()
			w.apply(&cluster.DeleteRule{ID: "2"})
			w.c.RefreshRules()
		}, coordinator.Misassignment{Bug: coordinator.RuleUnloaded, Meant: "id-a"}},
		{"a bystander", func(w *world) {
			for id, rule := range map[string]string{"c": "index=*", "b": "index=shop", "a": "index=logs"} { // in hash order
				w.rule(id, id, rule)
			}
			w.c.RefreshRules()
		}, coordinator.Misassignment{Bug: coordinator.IDsDecide, Assigned: "id-c", Meant: "id-a"}},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			w := tagWorldWith(t, *releasedSwitches(t))
			row.prepare(w)

			var got coordinator.Misassignment
			w.tagged(coordinator.WithMisassignmentNote(asUser(t.Context(), "alice"), &got), coordinator.Request{Index: "logs"})
			require.Equal(t, row.want, got)
		})
	}
}
