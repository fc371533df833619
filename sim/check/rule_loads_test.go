package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// windowsOfRules has the windows that [TestRuleBugIsExcusedOnlyAsModelled] shows.
var windowsOfRules = []check.Window{
	check.SeveralRules, check.RuleUnloaded, check.RulesOverlap, check.NoRulesYet, check.RulesFrozen, check.TooManyRules,
}

// ruleRun plays the part of one process, which has the groups a, b and c. Their IDs stand in that order in a hash map.
type ruleRun struct {
	t       *testing.T
	set     *check.Set
	witness *check.Witness
	state   *cluster.State
}

func ruleGroupID(name string) string { return strings.Repeat("5", 21) + name }

func (r *ruleRun) apply(c cluster.Command) {
	var err error
	r.state, err = cluster.Apply(r.state, c)
	require.NoError(r.t, err)
	r.witness.Applying(r.state)
	r.witness.Acknowledged(r.state.Version())
}

func (r *ruleRun) setMode(mode string) {
	r.apply(&cluster.PutSettings{Persistent: map[string]*string{cluster.SettingMode: &mode}})
}

func (r *ruleRun) rule(group string, users, indices []string) (id string) {
	id = fmt.Sprint(r.state.Version())
	r.apply(&cluster.CreateRule{Rule: cluster.Rule{
		ID: id, Description: "d", WorkloadGroup: ruleGroupID(group), Usernames: users, IndexPatterns: indices,
		UpdatedAt: int64(r.state.Version()),
	}})
	return id
}

func (r *ruleRun) refresh() {
	r.witness.RulesRefreshing(r.state, false)
	r.witness.RulesRefreshed(r.state.Version())
}

func (r *ruleRun) restart() {
	r.witness = r.set.Witness("m1", 1)
	r.witness.Applying(r.state)
	r.witness.Acknowledged(r.state.Version())
	r.witness.Ready()
}

// judge lets the node put alice's search of logs into a group, or into the default group for "".
func (r *ruleRun) judge(group string) check.Result {
	id := cluster.DefaultGroupID
	if group != "" {
		id = ruleGroupID(group)
	}
	r.witness.Searching(wlm.WithPrincipal(r.t.Context(), wlm.Principal{User: "alice"}), coordinator.Request{ID: "s", Index: "logs"})
	r.set.Observe(history.Event{Kind: string(probe.CoordinatorRead), Node: "m1", Incarnation: 1, Search: "s", Group: id, Version: r.state.Version()})
	results := r.set.Finish(&check.Facts{})
	return results[slices.IndexFunc(results, func(r check.Result) bool { return r.Name == string(scenario.AdmissionMatches) })]
}

func TestRuleBugIsExcusedOnlyAsModelled(t *testing.T) {
	const none = "no group is right"
	alice, bob := []string{"alice"}, []string{"bob"}
	frozen := func(r *ruleRun) {
		r.setMode("monitor_only")
		r.rule("a", alice, nil)
		r.refresh()
	}
	rows := []struct {
		name    string
		prepare func(r *ruleRun)
		group   string       // the only group that does not fail the check
		window  check.Window // "" if the check passes
	}{
		{"one rule", func(r *ruleRun) { r.rule("a", alice, nil); r.refresh() }, "a", ""},
		{"a rule since the last refresh", func(r *ruleRun) { r.refresh(); r.rule("a", alice, nil) }, "", ""},
		{"two kinds of rule", func(r *ruleRun) {
			r.rule("a", bob, nil)
			r.rule("a", nil, []string{"shop"})
			r.refresh()
		}, "a", check.SeveralRules},
		{"a deleted sibling", func(r *ruleRun) {
			r.rule("a", alice, nil)
			sibling := r.rule("a", bob, nil)
			r.refresh()
			r.apply(&cluster.DeleteRule{ID: sibling})
			r.refresh()
		}, "", check.RuleUnloaded},
		{"a bystander", func(r *ruleRun) {
			r.rule("a", nil, []string{"*"})
			r.rule("b", nil, []string{"shop"})
			r.rule("c", nil, []string{"logs"})
			r.refresh()
		}, "a", check.RulesOverlap},
		{"51 rules", func(r *ruleRun) {
			for i := range 50 {
				r.rule("b", []string{fmt.Sprint("user", i)}, nil)
			}
			r.rule("a", alice, nil)
			r.refresh()
		}, "", check.TooManyRules},
		{"a restart", func(r *ruleRun) { r.rule("a", alice, nil); r.restart(); time.Sleep(5 * time.Second) }, "", check.NoRulesYet},
		{"an overdue first refresh", func(r *ruleRun) { r.rule("a", alice, nil); r.restart(); time.Sleep(6 * time.Second) }, none, ""},
		{"monitor_only", frozen, "", check.RulesFrozen},
		{"a restart under monitor_only", func(r *ruleRun) { frozen(r); r.restart() }, "", check.RulesFrozen},
		{"enabled since the last refresh", func(r *ruleRun) { frozen(r); r.setMode("enabled") }, "", check.RulesFrozen},
		{"enabled, but no refresh follows", func(r *ruleRun) { frozen(r); r.setMode("enabled"); time.Sleep(6 * time.Second) }, none, ""},
		{"enabled and refreshed", func(r *ruleRun) { frozen(r); r.setMode("enabled"); r.refresh() }, "a", ""},
	}

	switches, err := wlm.SwitchesOf(wlm.Profile310)
	require.NoError(t, err)
	shown := map[check.Window]bool{"": true}
	for _, row := range rows {
		shown[row.window] = true
		for _, group := range []string{"", "a", "b", "c"} {
			t.Run(row.name+"/"+group, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := &ruleRun{t: t, set: check.NewSet(switches), state: cluster.Empty()}
					r.witness = r.set.Witness("m1", 1)
					r.setMode("enabled")
					for _, name := range []string{"a", "b", "c"} {
						r.apply(switches.DimensionKey.Create(cluster.Group{
							ID: ruleGroupID(name), Name: name, ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1},
						}))
					}
					row.prepare(r)

					result := r.judge(group)
					switch {
					case group != row.group:
						require.Equal(t, check.Failed, result.Verdict, result.Message)
					case row.window == "":
						require.Equal(t, check.Passed, result.Verdict, result.Message)
					default:
						bugs := check.KnownBugs(switches)
						bug := bugs[slices.IndexFunc(bugs, func(b check.KnownBug) bool { return b.Window == row.window })]
						require.Equal(t, check.ExpectedFailure, result.Verdict, result.Message)
						require.Equal(t, []string{bug.Why}, result.KnownBugs.Items())
					}
				})
			})
		}
	}
	require.Len(t, shown, len(windowsOfRules)+1)
}
