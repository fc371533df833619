package world_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/world"
)

// taggedScenario generates rules, and searches that reach them in every way. Each rule has a group of its
// own, and only the search "named" has a header, so the group of any other shows which rule has matched.
func taggedScenario(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	pattern := func() string { return "indices: [" + pick("logs", `"lo*"`, "orders", "both", "away") + "]" }
	rule := func() string { return pick(pattern(), pattern(), "users: [ann]", "roles: [staff], "+pattern()) }
	index := func() string {
		return pick("", ", index: logs", ", index: both", `, index: "*s"`, `, index: "far:logs"`, `, index: "orders,f*:away"`)
	}
	user := func() string { return pick("", ", user: ann", ", user: bob") }
	second := pick(
		"open_pit: p, keep_alive: 1m"+index()+"}\n  - {at: 13s, search: b, pit: p",
		"search: p, scroll: 1m"+index()+"}\n  - {at: 13s, search: b, page_of: p",
		"search: b, lookups: [orders]"+index(),
		"search: b, searches: 2"+index())
	return `profile: "` + pick("3.10", "submitted", "reviewed") + `"
cluster: {managers: 1, data: 1, indices: {logs: {}, orders: {}}, aliases: {both: [logs, orders]}}
remotes: {far: {cluster: {indices: {logs: {}, away: {}}}, groups: {g: {node_limit: 1}}}}
users: {ann: [staff]}
groups: {g: {node_limit: 1, by: ` + pick("username", "role") + `}, h: {node_limit: 1}}
rules: {r: {group: g, ` + rule() + `}}
load: {web: {burst: 1, from: 12s, via: ` + pick("m1", "far-m1") + `, index: "` + pick("aw*", "or*", "none*") + `"}}
steps:
  - {at: 1s, put_rule: far-r, group: far-g, via: far-m1, ` + pattern() + `}
  - {at: ` + pick("1s", "14s") + `, put_rule: s, group: h, ` + rule() + `}
  - {at: 10s, search: named, group: g}
  - {at: 11s, search: a` + index() + user() + `}
  - {at: 12s, ` + second + user() + "}\n"
}

func TestWarningsThatNothingMatchesAgreeWithTheHistory(t *testing.T) {
	seeds := testenv.Iterations(150, 1500)
	if testing.Short() || testenv.Quick() {
		seeds = 5
	}
	// Each warning denies that a search reaches a step, in the group that it names or from the load.
	claims := []struct {
		warning *regexp.Regexp
		denied  probe.Step
		seen    int
	}{
		{warning: regexp.MustCompile(`of group "(.*)" matches no search`), denied: probe.CoordinatorRead},
		{warning: regexp.MustCompile(`of group "(.*)" throttles nothing`), denied: probe.AcquireBegin},
		{warning: regexp.MustCompile(`matches no index`), denied: probe.DataNodeAnswer},
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			text := taggedScenario(rand.New(rand.NewPCG(uint64(seed), 0)))
			r := run(t, text, func(o *world.Options) { o.Keep = 1 << 20 })
			for _, w := range r.Warnings {
				for i, claim := range claims {
					match := claim.warning.FindStringSubmatch(w.Message)
					if match == nil {
						continue
					}
					claims[i].seen++
					contradicts := func(e history.Event) bool {
						concerned := strings.HasPrefix(e.Search, "web")
						if len(match) > 1 {
							concerned = r.Names[e.Group] == match[1] && e.Search != "named"
						}
						return concerned && e.Kind == string(claim.denied)
					}
					require.False(t, slices.ContainsFunc(r.History.Events(), contradicts), "%s\n%s", w.Message, text)
				}
			}
		})
	}
	for _, claim := range claims {
		require.Greater(t, claim.seen, seeds/10, "too few scenarios had the warning %s", claim.warning)
	}
}
