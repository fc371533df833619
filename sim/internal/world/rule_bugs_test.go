package world_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// seedsWithRuleBug runs a file on some seeds, and counts the runs in which a search met a known bug of rules.
func seedsWithRuleBug(t *testing.T, text string, seeds uint64) (count uint64) {
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	for seed := range seeds {
		r, err := world.Run(f, world.Options{Seed: &seed})
		require.NoError(t, err)
		require.Equal(t, check.Passed, r.Verdict, "seed %d: %v", seed, r.Checks)
		if slices.ContainsFunc(r.Checks, func(c result.Check) bool {
			return c.Name == string(scenario.AdmissionMatches) && c.Verdict == check.ExpectedFailure
		}) {
			count++
		}
	}
	return count
}

// Each row has rules that OpenSearch 3.10 misapplies, and the mitigation that docs/findings.md gives.
func TestMitigationsOfRuleBugsWork(t *testing.T) {
	if testing.Short() {
		t.Skip("plays hundreds of runs")
	}
	const base = `
cluster: {managers: 1, data: 1, indices: {t0-1: {}, t1-1: {}, other: {}}}
groups: {a: {}, b: {}, c: {}}
load:
  t0: {user: ann, index: t0-1, every: 4s, for: 12s}
  t1: {user: ann, index: t1-1, every: 4s, for: 12s}
  other: {user: bob, index: other, every: 4s, for: 12s}
`
	tenants := func(users, rest string) string {
		return fmt.Sprintf("rules: {t0: {group: a, indices: ['t0-*']%s}, t1: {group: b, indices: ['t1-*']%[1]s}, rest: {group: c, indices: [%s]}}", users, rest)
	}
	var single, merged []string
	for i := range 50 {
		single = append(single, fmt.Sprintf("r%d: {group: a, users: [u%[1]d]}", i))
	}
	for i := range 5 {
		merged = append(merged, fmt.Sprintf("r%d: {group: a, users: [u%[1]d0, u%[1]d1, u%[1]d2, u%[1]d3, u%[1]d4, u%[1]d5, u%[1]d6, u%[1]d7, u%[1]d8, u%[1]d9]}", i))
	}
	withBob := func(rules []string) string {
		return "rules: {" + strings.Join(rules, ", ") + ", bob: {group: b, users: [bob]}}"
	}

	rows := []struct {
		name, bug, mitigation string
		seeds                 uint64
	}{
		{"one rule for each group",
			"rules: {x: {group: a, users: [ann], indices: [t0-1]}, y: {group: a, users: [bob], indices: [t1-1]}}",
			"rules: {x: {group: a, users: [ann], indices: [t0-1]}, y: {group: b, users: [bob], indices: [t1-1]}}", 1},
		{"one rule with all users",
			"rules: {x: {group: a, users: [ann]}, y: {group: a, users: [eve]}}\nsteps: [{at: 1s, delete_rule: y}]",
			"rules: {x: {group: a, users: [ann, eve]}}\nsteps: [{at: 1s, put_rule: x, group: a, users: [ann]}]", 1},
		{"no overlap", tenants("", "'*'"), tenants("", "other"), 60},
		{"any user in the specific rules", tenants("", "'*'"), tenants(", users: ['*']", "'*'"), 60},
		{"merged rules", withBob(single), withBob(merged), 1},
		{"the former rules", tenants("", "'*'"), tenants("", "'*'") + "\nswitches: {rule_match: separate}", 60},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			require.Positive(t, seedsWithRuleBug(t, base+row.bug, row.seeds))
			require.Zero(t, seedsWithRuleBug(t, base+row.mitigation, row.seeds))
		})
	}
}

// A lag, a pause or a partition around a restart must neither make the check fail, nor keep the rules away.
func TestRestartedNodeLoadsItsRulesBesideOtherFaults(t *testing.T) {
	testenv.Slow(t)
	for _, fault := range []string{
		"{at: 7s, pause: c1, for: 6s}",
		"{at: 5s, link: [c1, rest], loss: 1, for: 8s}",
		"{at: 7s, delay: applier.published, node: c1, for: 9s}\n  - {at: 8s, put_group: g, node_limit: 60}",
		"{at: 8s, crash: c1, for: 1s}",
	} {
		passesWithSeeds(t, `
cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 50}}
rules: {r: {group: g, indices: [logs]}}
load: {web: {user: ann, index: logs, every: 200ms, for: 40s}}
steps:
  - {at: 1s, crash: c1, for: 5s}
  - `+fault+`
  - {at: 40s, search: last, user: ann, index: logs, expect: permit}`)
	}
}
