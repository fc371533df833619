package size_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The tests in this file size generated scenarios, read the answer as its user would, and act on each claim in a
// simulation with other seeds. claims_log_test.go does the same for logs.

const (
	// claimedShare is the bound of the generated goals on throttled searches.
	claimedShare = 0.05
	// Other seeds give other percentages. So a limit counts as enough if it throttles at most twice the goal, and
	// as too low if it throttles at least a quarter of the goal.
	enoughShare, tooLowShare = 2 * claimedShare, claimedShare / 4
)

// claimCounts says how often each kind of claim was made and checked.
type claimCounts map[string]int

// reading is the text of an answer, in which a test looks for claims.
type reading struct {
	*result.Sizing
	text    string
	checked claimCounts
}

func read(s *result.Sizing, checked claimCounts) reading {
	return reading{s, strings.Join(slices.Concat(s.Answer, s.Brief), "\n"), checked}
}

// claims returns the submatches of a pattern in the answer, or nil. A match counts as a checked claim.
func (r reading) claims(pattern string) []string {
	match := regexp.MustCompile(pattern).FindStringSubmatch(r.text)
	r.checked[pattern] += min(1, len(match))
	return match
}

// forGeneratedCases runs a check on a few cases under -short, and otherwise on many. In the long form, every claim
// that the check looks for must have occurred.
func forGeneratedCases(t *testing.T, quick, full int, check func(t *testing.T, random *rand.Rand, checked claimCounts)) {
	cases := testenv.Iterations(full, 10*full)
	if testenv.Race() { // Each case runs the same goroutines, and takes ten times as long.
		cases = 1
	} else if testing.Short() {
		cases = quick
	}
	first, checked := testenv.Seed(t), claimCounts{}
	ran := 0
	for i := range cases {
		t.Run(fmt.Sprint("case ", i), func(t *testing.T) {
			ran++
			t.Logf("generator seed %d, %d", first, i)
			check(t, rand.New(rand.NewPCG(first, uint64(i))), checked)
		})
	}
	for pattern, count := range checked {
		t.Logf("%4d times: %s", count, pattern)
		if ran >= full && !testenv.Unseeded() {
			require.Positive(t, count, "no answer claimed %q, so the generator needs more variety", pattern)
		}
	}
}

// generatedFile is a scenario whose loads all search in group "shop", with a goal on throttled searches.
type generatedFile struct {
	path, text string
	loads      []string
	subject    string // The goal is about this load, or about the group.
	anonymous  bool   // The limit is per user or per role, but a load has no user.
}

func generateFile(t *testing.T, random *rand.Rand) generatedFile {
	by := pick(random, "group", "username", "username", "username", "role")
	f := generatedFile{loads: []string{"web", "app", "etl"}[:1+random.IntN(3)]}
	f.subject = pick(random, "shop", "shop", "web")
	f.text = fmt.Sprintf(`
cluster: {managers: 1, data: 2, coordinators: %d, workers: 500, indices: {logs: {replicas: 1}}}
users: {ann: [analyst], bob: [analyst], cy: [ops]}
groups: {shop: {by: %s, node_limit: none}}
load:
`, pick(random, 1, 2, 3, 3), by)

	for i, name := range f.loads {
		sender := pick(random, "user: ann", "user: bob", "user: cy")
		switch {
		case i == 2 && random.IntN(3) == 0:
			sender, f.anonymous = "size: 0", by != "group"
		case by != "role" && random.IntN(3) > 0:
			sender = fmt.Sprint("users: ", pick(random, 2, 5, 20))
		}
		arrivals := pick(random,
			fmt.Sprintf("rate: %d/s", 8+random.IntN(12)),
			fmt.Sprintf("burst: %d, every: 1s", 4+random.IntN(9)))
		via := pick(random, "", "", ", via: coordinators", ", via: c1")
		retry := pick(random, "", "", "", ", retry: {attempts: 3, wait: 200ms}")
		f.text += fmt.Sprintf("  %s: {group: shop, %s, %s, for: 10s, takes: %dms%s%s}\n",
			name, sender, arrivals, pick(random, 80, 150, 300), via, retry)
	}
	f.path = writeFile(t, f.text)
	return f
}

func (f generatedFile) size(t *testing.T, set ...string) *result.Sizing {
	goal := fmt.Sprintf("%s.throttled < %v%%", f.subject, 100*claimedShare)
	return answer(t, f.path, size.Options{Goals: []string{goal}, Set: set, Seed: 1, Runs: 10}).Sizing
}

func withLimit(t *testing.T, path string, limit int, set ...string) *scenario.File {
	f, err := scenario.Read(path, append(slices.Clip(set), fmt.Sprint("groups.shop.node_limit=", limit))...)
	require.NoError(t, err)
	return f
}

// simulateAgain returns the searches of a load, or of group "shop", with seeds that size has not used.
func simulateAgain(t *testing.T, f *scenario.File, name, down string) result.Searches {
	var runs []result.Searches
	for seed := range uint64(10) {
		r, err := fastmodel.RunContext(t.Context(), f, 1000+seed, fastmodel.Options{Down: down})
		require.NoError(t, err)
		if name == "shop" {
			runs = append(runs, r.Groups[name].Searches)
		} else {
			runs = append(runs, r.Loads[name])
		}
	}
	return result.Together(runs)
}

func (f generatedFile) throttled(t *testing.T, limit int, down string, set ...string) float64 {
	s := simulateAgain(t, withLimit(t, f.path, limit, set...), f.subject, down)
	return s.Share(s.Refused)
}

// loadsIn returns the loads that a phrase names, or all loads if it names none.
func (f generatedFile) loadsIn(phrase string) []string {
	named := slices.DeleteFunc(slices.Clone(f.loads), func(name string) bool { return !strings.Contains(phrase, `"`+name+`"`) })
	if len(named) == 0 {
		return f.loads
	}
	return named
}

// assumptionsIn returns the assignments that make the stated assumptions true.
func (f generatedFile) assumptionsIn(r reading) (set []string) {
	const loads = `(load "\w+"(?:(?:, | and )load "\w+")*)`
	if m := r.claims(`a single busy user for ` + loads); m != nil {
		for _, name := range f.loadsIn(m[1]) {
			set = append(set, "load."+name+".users=1")
		}
	} else if r.claims(`a single busy user`) != nil {
		set = append(set, "groups.shop.by=group")
	}

	sendTo := func(node, phrase string) {
		for _, name := range f.loadsIn(phrase) {
			set = append(set, "load."+name+".via="+node)
		}
	}
	if r.claims(`a single coordinating node that receives all searches`) != nil {
		sendTo("c1", "")
	}
	if m := r.claims(`(?:a single coordinating node for|node c1 as the only coordinator of) ` + loads); m != nil {
		sendTo("c1", m[1])
	}
	return set
}

func TestClaimsAboutGeneratedFilesHold(t *testing.T) {
	forGeneratedCases(t, 4, 60, func(t *testing.T, random *rand.Rand, checked claimCounts) {
		f := generateFile(t, random)
		r := read(f.size(t), checked)
		t.Log(f.text, "\n", r.text)
		limit := number(t, r.claims(`^Start with node_limit (\d+) `)[1])
		require.Less(t, f.throttled(t, limit, ""), enoughShare, "the recommended limit")
		require.Contains(t, string(r.Requests[1].Body), fmt.Sprintf(`"node_limit":%d,`, limit))
		require.NotRegexp(t, "probably|may not meet", r.text, "nothing is missing from a file")
		require.Equal(t, f.anonymous, r.claims(`have no \w+ and are never throttled`) != nil)

		assumed := f.assumptionsIn(r)
		require.Less(t, f.throttled(t, limit, "", assumed...), enoughShare, "under the assumptions %v", assumed)
		if strings.Contains(r.text, "The result is the same with") {
			assumed = nil
		}
		if r.claims(`the smallest limit`) != nil && limit > 1 {
			require.Greater(t, f.throttled(t, limit-1, "", assumed...), tooLowShare, "a lower limit under %v", assumed)
		}

		f.checkOtherLimits(t, r, limit)
		f.checkMonitorMode(t, r, limit)
	})
}

// checkOtherLimits acts on the claims for other senders, a node that is down, and a cluster without users.
func (f generatedFile) checkOtherLimits(t *testing.T, r reading, limit int) {
	if m := r.claims(`pick nodes independently, .* use (\d+)\.`); m != nil {
		var set []string
		for name, via := range r.IndependentSenders.Via {
			require.Contains(t, r.text, `"via: `+via+`"`)
			set = append(set, "load."+name+".via="+via)
		}
		require.Less(t, f.throttled(t, number(t, m[1]), "", set...), enoughShare, "independent senders")
	}
	if m := r.claims(`With node (c\d) down, the recommendation would be node_limit (\d+)`); m != nil {
		require.Less(t, f.throttled(t, number(t, m[2]), m[1]), enoughShare, "with a node down")
	}
	if m := r.claims(`run this again with --down (c\d)`); m != nil {
		o := size.Options{Goals: r.Goals, Seed: 1, Runs: 4, Down: m[1]}
		again := answer(t, f.path, o).Sizing
		require.Less(t, f.throttled(t, number(t, again.Recommended[0]), m[1]), enoughShare, "sized with a node down")
	}
	if r.claims(`omit "by"`) != nil {
		require.Less(t, f.throttled(t, limit, "", "groups.shop.by=group"), enoughShare, `without "by"`)
	}
	if m := r.claims(`size a limit for the whole group with --set=(\S+)`); m != nil {
		whole := f.size(t, m[1])
		require.NotContains(t, string(whole.Requests[2].Body), `"by"`)
		require.Less(t, f.throttled(t, number(t, whole.Recommended[0]), "", m[1]), enoughShare, "the whole group")
	}
}

// checkMonitorMode reads total_would_throttle from whole nodes. One run has few searches, so it only shows that
// the counter agrees with the searches that the enforced limit throttles in the same run.
func (f generatedFile) checkMonitorMode(t *testing.T, r reading, limit int) {
	if r.claims(`total_would_throttle can grow by far more`) != nil {
		require.True(t, strings.Contains(f.text, "retry") || f.subject != "shop", "the goal counts what the statistic does")
		return
	}
	require.NotNil(t, r.claims(`total_would_throttle should grow by under 5%`))
	if testing.Short() {
		return
	}
	monitored, err := world.Run(withLimit(t, f.path, limit, "groups.shop.resiliency_mode=monitor"), world.Options{Seed: new(uint64(1000))})
	require.NoError(t, err)
	enforced, err := fastmodel.Run(withLimit(t, f.path, limit), 1000)
	require.NoError(t, err)
	ofGoal, isLoad := enforced.Loads[f.subject]
	if !isLoad {
		ofGoal = enforced.Groups["shop"].Searches
	}
	counted := int(monitored.Groups["shop"].WouldThrottle)
	require.InDelta(t, ofGoal.Share(ofGoal.Refused), ofGoal.Share(counted), claimedShare, "total_would_throttle")
}

func TestClaimsAboutListedLimitsHold(t *testing.T) {
	forGeneratedCases(t, 1, 8, func(t *testing.T, random *rand.Rand, checked claimCounts) {
		f := generateFile(t, random)
		limits := []int{1, 3, 9, 99}
		r := read(f.size(t, "groups.shop.node_limit=1,3,9,99", "cluster.workers=500,600"), checked)
		t.Log(f.text, "\n", r.text)
		chosen := slices.Index(limits, number(t, r.claims(`^Start with node_limit (\d+),`)[1]))
		assumed := f.assumptionsIn(read(r.Sizing, claimCounts{}))
		if strings.Contains(r.text, "The result is the same with") {
			assumed = nil
		}
		require.NotNil(t, r.claims(`the first option`))
		require.Less(t, f.throttled(t, limits[chosen], "", assumed...), enoughShare)
		for _, earlier := range limits[:chosen] {
			require.Greater(t, f.throttled(t, earlier, "", assumed...), tooLowShare, "node_limit %d", earlier)
		}
	})
}

// Load "web" is slow only if the searches of group "shop" occupy every worker, so no result is near the goal's bound.
func TestClaimsAboutProtectingALoadHold(t *testing.T) {
	forGeneratedCases(t, 2, 40, func(t *testing.T, random *rand.Rand, checked claimCounts) {
		text := fmt.Sprintf(`
cluster: {managers: 1, data: 1, coordinators: 2, workers: %d, latency: 0s}
groups: {shop: {by: %s, node_limit: none}}
load:
  etl: {group: shop, %s, burst: %d, size: 0, takes: 1s, via: %s}
  web: {via: c1, burst: 1, size: 0, from: 10ms, takes: 10ms}
`, pick(random, 1, 4, 9, 13), pick(random, "group", "username"), pick(random, "user: etl", "users: 1"), pick(random, 3, 30, 30), pick(random, "c1", "[c1, c2]"))
		path := writeFile(t, text)
		r := read(answer(t, path, goal("web.p95 < 100ms")).Sizing, checked)
		t.Log(text, "\n", r.text)
		protects := func(limit int) bool { return simulateAgain(t, withLimit(t, path, limit), "web", "").Latency.P95 < 100 }

		switch {
		case r.claims(`^Without a limit, the cluster serves`) != nil:
			require.True(t, protects(1000))
		case r.claims(`^No limit tried serves`) != nil:
			require.False(t, protects(1))
		default:
			limit := number(t, r.claims(`(?s)^Start with node_limit (\d+) .*the largest limit`)[1])
			require.True(t, protects(limit))
			require.False(t, protects(limit+1))
		}
	})
}
