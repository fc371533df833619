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
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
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
	testenv.Slow(t)
	seeds := testenv.Iterations(150, 1500)
	if testing.Short() {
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

// chargedScenario generates a per-user or per-role limit, steps that change who joins its group or how it
// is limited, a load, and a fault on the owner of a bucket.
func chargedScenario(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	user := func() string { return pick("", "", ", user: ann", ", user: bob") }
	target := func() string { return pick("group: g", "index: logs", "index: logs", "index: orders", "index: both") }
	change := func() string {
		return pick("get_stats: g", "delete_rule: r", "put_rule: s, group: h, indices: [logs]", "put_group: g, by: role",
			"put_rule: s, group: g, indices: [orders]", "put_group: g, by: group", "put_group: g, by: username",
			"delete_group: g}\n  - {at: 7s, put_group: g, shared_limit: 1", "delay: applier.apply, node: c1, for: 20s")
	}
	by, last := pick("username", "username", "role", "group"), "get_stats: g"
	if by != "group" {
		last = "pause: owner of g for " + pick("ann", "bob", "staff") + ", for: 1ms"
	}
	return `cluster: {managers: 1, data: 2, coordinators: 1, indices: {logs: {}, orders: {}}, aliases: {both: [logs, orders]}}
users: {ann: [staff]}
groups: {g: {shared_limit: 1, by: ` + by + `}, h: {` + pick("node_limit: 1", "node_limit: 1", "") + `}}
rules: {r: {group: g, indices: [` + pick("logs", "logs", `"lo*"`, "both") + `]}, q: {group: h, indices: [` + pick("orders", `"l*"`) + `]}}
load: {web: {clients: 2, think: 1s, takes: 1s, from: ` + pick("1s", "10s") + `, for: 5s, ` + target() + user() + `}}
steps:
  - {at: 2s, ` + change() + `}
  - {at: 4s, ` + change() + `}
  - {at: ` + pick("1s", "9s") + `, search: a, ` + target() + pick(user(), ", user: ann") + pick("", ", lookups: [logs]") + `}
  - {at: 1500ms, ` + last + `}
`
}

// permitRequests returns the events in which a search has asked for a permit.
func permitRequests(r *result.Result) []history.Event {
	return slices.DeleteFunc(slices.Clone(r.History.Events()), func(e history.Event) bool {
		return e.Kind != string(probe.SharedAsk) && e.Kind != string(probe.AcquireBegin)
	})
}

// chargedName returns the user or role in whose bucket a search has asked for a permit, or "".
func chargedName(r *result.Result, ask history.Event) string {
	request, _, _ := strings.Cut(ask.Search, "/")
	events := r.History.Events()
	sent := slices.IndexFunc(events, func(e history.Event) bool { return e.Kind == history.RequestSent && e.Search == request })
	user, role, _ := history.SplitPrincipal(events[sent].Detail)
	return r.Names[map[string]string{"username": user, "role": role}[ask.Detail]]
}

func TestWarningsOnPrincipalsAgreeWithTheHistory(t *testing.T) {
	testenv.Slow(t)
	seeds := testenv.Iterations(200, 3000)
	if testing.Short() {
		seeds = 5
	}
	ofG := func(r *result.Result, ask history.Event) bool { return strings.HasPrefix(r.Names[ask.Group], "g") } // also g#2
	// A warning about a step speaks only of the time in which the limit has that step's attribute.
	// One that ends with a deletion does not speak of the next group of that name.
	const attribute = `( once .*?)?( until delete_group g)?: \w+ is per (\w+)`
	inForce := func(r *result.Result, ask history.Event, match []string) bool {
		replaced := match[2] != "" && strings.HasPrefix(r.Names[ask.Group], "g#")
		return !replaced && (match[1] == "" || ask.Detail == match[3])
	}
	// Each warning denies that some searches ask for a permit.
	claims := []struct {
		warning *regexp.Regexp
		denies  func(r *result.Result, ask history.Event, match []string) bool
		seen    int
	}{
		{
			warning: regexp.MustCompile(`no search is charged to "(\w+)"`),
			denies: func(r *result.Result, ask history.Event, match []string) bool {
				return ofG(r, ask) && chargedName(r, ask) == match[1]
			},
		},
		{
			warning: regexp.MustCompile(`load web is never throttled by its group's limit` + attribute),
			denies: func(r *result.Result, ask history.Event, match []string) bool {
				return strings.HasPrefix(ask.Search, "web") && inForce(r, ask, match)
			},
		},
		{
			warning: regexp.MustCompile(`throttles nothing` + attribute),
			denies: func(r *result.Result, ask history.Event, match []string) bool {
				return ofG(r, ask) && inForce(r, ask, match)
			},
		},
	}
	named := 0
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			text := chargedScenario(rand.New(rand.NewPCG(uint64(seed), 0)))
			r := run(t, text, func(o *world.Options) { o.Keep = 1 << 20 })
			asks := permitRequests(r)
			if slices.ContainsFunc(asks, func(ask history.Event) bool { return chargedName(r, ask) != "" }) {
				named++
			}
			for _, w := range r.Warnings {
				for i, claim := range claims {
					match := claim.warning.FindStringSubmatch(w.Message)
					if match == nil {
						continue
					}
					claims[i].seen++
					denied := func(ask history.Event) bool { return claim.denies(r, ask, match) }
					require.False(t, slices.ContainsFunc(asks, denied), "%s\n%s", w.Message, text)
				}
			}
		})
	}
	if seeds > 100 {
		require.Greater(t, named, seeds/10, "too few scenarios charged a user or role")
		for _, claim := range claims {
			require.Greater(t, claim.seen, seeds/50, "too few scenarios had the warning %s", claim.warning)
		}
	}
}
