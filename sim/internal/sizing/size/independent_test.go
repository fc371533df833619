package size_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
)

// oneLoad has 9 searches in flight on average, and does not say who sends them.
const oneLoad = `
cluster: {coordinators: 3, workers: 200}
groups: {shop: {node_limit: 4}}
load:
  web: {group: shop, rate: 12/s, takes: 750ms, for: 1m}
`

const rarelyThrottled = "web.throttled < 1%"

func tenRuns(goal string, set ...string) size.Options {
	return size.Options{Goals: []string{goal}, Set: set, Runs: 10, Seed: 1}
}

func withDown(node string, o size.Options) size.Options {
	o.Down = node
	return o
}

const unlistedMayDo = " Only the limits in --set were tried, so a lower one may be enough for such clients."

const ifIndependent = "If your clients pick nodes independently, as threads or processes do, "

// simulatedWith returns the sentence that follows the advice for independent senders, with its leading period.
func simulatedWith(vias string) string {
	return ". To simulate independent clients, use the load setting " + vias + "."
}

// onSenders returns the sentences on independent senders that precede the table, or "".
func onSenders(s *result.Sizing) string {
	isOther := func(sentence string) bool { return !strings.Contains(sentence, "independent") }
	return strings.Join(slices.DeleteFunc(slices.Clone(s.Answer[:s.Summary]), isOther), " ")
}

// withVias sizes a file again, with the via of each load that is named.
func withVias(t *testing.T, path string, o size.Options, vias map[string]string) *result.Sizing {
	o.Set = slices.Clone(o.Set)
	for load, via := range vias {
		o.Set = append(o.Set, "load."+load+".via="+via)
	}
	return answer(t, path, o).Sizing
}

func TestIndependentSendersGetTheLimitOfTheirVia(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, c := range testenv.Sample([]struct {
		name        string
		options     size.Options
		limit, need string
	}{
		{"turns", tenRuns(rarelyThrottled), "6", "9" + simulatedWith(`"via: coordinators"`)},
		{"coordinators", tenRuns(rarelyThrottled, "load.web.via=coordinators"), "9", ""},
		{"random", tenRuns(rarelyThrottled, "load.web.via=random"), "5", "9" + simulatedWith(`"via: coordinators"`)},
		{"no coordinators", tenRuns(rarelyThrottled, "cluster.coordinators=0"), "6", "9" + simulatedWith(`"via: data"`)},
		{"managers", tenRuns(rarelyThrottled, "cluster.coordinators=0", "load.web.via=all"), "3", "9" + simulatedWith(`"via: data"`)},
		{"data", tenRuns(rarelyThrottled, "cluster.coordinators=0", "load.web.via=data"), "9", ""},
		{"balancer", tenRuns(rarelyThrottled, "load.web.via=balancer"), "6", "9" + simulatedWith(`"via: coordinators"`)},
		{"list", tenRuns(rarelyThrottled, "load.web.via=[c1, d2]"), "9", "11" + simulatedWith(`"via: {c1: 1, d2: 1}"`)},
		{"repeated node", tenRuns(rarelyThrottled, "load.web.via=[c1, c1, c2]"), "11", "13" + simulatedWith(`"via: {c1: 2, c2: 1}"`)},
		{"one node", tenRuns(rarelyThrottled, "load.web.via=m1"), "17", ""},
		{"coordinator down", withDown("c2", tenRuns(rarelyThrottled)), "9", "11" + simulatedWith(`"via: coordinators"`)},
		{"shared limit", tenRuns(rarelyThrottled, "groups.shop.shared_limit=3"), "5", "6" + simulatedWith(`"via: coordinators"`)},
		{"listed limits", tenRuns(rarelyThrottled, "groups.shop.node_limit=4,6,7,9"), "6", "9" + simulatedWith(`"via: coordinators"`)},
		{
			"listed shared limits", tenRuns(rarelyThrottled, "groups.shop.shared_limit=5,6,9"),
			"6", "shared_limit 9" + simulatedWith(`"via: coordinators"`),
		},
		{"served", tenRuns("web.served > 99%"), "6", "9" + simulatedWith(`"via: coordinators"`)},
		{"a single busy user needs more", tenRuns(rarelyThrottled, "groups.shop.by=username", "load.web.users=2"), "17", ""},
	}) {
		t.Run(c.name, func(t *testing.T) {
			path := writeFile(t, oneLoad)
			s := answer(t, path, c.options).Sizing
			require.Equal(t, []string{c.limit}, s.Recommended)
			if c.need == "" {
				require.Empty(t, onSenders(s))
				require.Nil(t, s.IndependentSenders)
				return
			}
			sentence := ifIndependent + "use " + c.need
			require.Equal(t, sentence, strings.Replace(onSenders(s), unlistedMayDo, "", 1))
			if s.Brief != nil {
				for _, part := range strings.SplitAfter(sentence, ". ") {
					require.Contains(t, strings.Join(s.Brief, " "), part)
				}
			}
			again := withVias(t, path, c.options, s.IndependentSenders.Via)
			require.Equal(t, s.IndependentSenders.Values, again.Recommended)
			require.Nil(t, again.IndependentSenders)
		})
	}
}

func TestIndependentSendersNameTheLoadsIfTheirViasDiffer(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	path := writeFile(t, oneLoad+"  api: {group: shop, burst: 1}\n  unlimited: {burst: 1}\n")
	for via, want := range map[string]string{
		"random":   simulatedWith(`"via: coordinators"`),
		"data":     simulatedWith(`"via: coordinators" for load "web"`),
		"[d1, d2]": simulatedWith(`"via: coordinators" for load "web", and "via: {d1: 1, d2: 1}" for load "api"`),
	} {
		s := answer(t, path, goal(rarelyThrottled, "load.api.via="+via)).Sizing
		require.Contains(t, onSenders(s), want)
		require.NotContains(t, s.IndependentSenders.Via, "unlimited")
	}
}

func TestIndependentSendersCanNeedMoreThanWasListed(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	path := writeFile(t, oneLoad)
	s := answer(t, path, tenRuns(rarelyThrottled, "groups.shop.node_limit=6,7")).Sizing
	require.Equal(t, []string{"9"}, s.IndependentSenders.Values)
	require.NotContains(t, onSenders(s), unlistedMayDo, "every limit above the list was searched")

	s = answer(t, path, tenRuns(rarelyThrottled, "groups.shop.node_limit=6,20")).Sizing
	require.Contains(t, onSenders(s), "use 20."+unlistedMayDo)

	s = answer(t, path, tenRuns(rarelyThrottled, "groups.shop.shared_limit=5,6")).Sizing
	require.Equal(t, &result.IndependentSenders{Via: map[string]string{"web": "coordinators"}}, s.IndependentSenders)
	require.Equal(t, ifIndependent+"the goals are missed"+simulatedWith(`"via: coordinators"`), onSenders(s))
}

func TestIndependentSendersGetNoLimitThatHarmsAVictim(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	// The noisy user's burst leaves the victim a worker only if at most one search per node is admitted.
	path := writeFile(t, `
cluster: {managers: 1, data: 1, coordinators: 2, workers: 4}
groups: {shop: {node_limit: 1, by: username}}
load:
  web: {group: shop, user: ann, every: 100ms, takes: 150ms, for: 10s}
  noisy: {group: shop, user: bob, burst: 20, every: 1s, takes: 900ms, for: 10s}
`)
	o := tenRuns("web.p95 < 200ms")
	s := answer(t, path, o).Sizing
	require.Equal(t, []string{"1"}, s.Recommended)
	require.Nil(t, s.IndependentSenders)

	o.Goals = append(o.Goals, rarelyThrottled)
	s = answer(t, path, o).Sizing
	require.Equal(t, []string{"1"}, s.Recommended)
	require.Contains(t, onSenders(s), "the goals are missed")
	require.Empty(t, withVias(t, path, o, s.IndependentSenders.Via).Recommended)
}

func TestIndependentSendersOfALongTrace(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	random := rand.New(rand.NewPCG(1, 1))
	var trace strings.Builder
	trace.WriteString("time,duration\n")
	at := 0.0
	for range 20_000 {
		at += 50 * random.ExpFloat64()
		fmt.Fprintf(&trace, "%.0fms,%dms\n", at, 100+random.IntN(500))
	}
	path := writeFile(t, `
cluster: {coordinators: 3, workers: 1000, indices: {logs: {shards: 50}}}
groups: {shop: {node_limit: 4}}
load: {web: {group: shop, trace: trace.csv}}
`)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), []byte(trace.String()), 0o666))
	o := tenRuns(rarelyThrottled)
	o.Sample = true
	s := answer(t, path, o).Sizing
	require.Contains(t, strings.Join(s.Answer, " "), "The trace is long")
	require.NotNil(t, s.IndependentSenders)
	require.Equal(t, s.IndependentSenders.Values, withVias(t, path, o, s.IndependentSenders.Via).Recommended)
}

// The shortcuts of the check must give what a whole search gives for a file with the other via.
func TestIndependentSendersAgreeWithAWholeSearch(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	raised := 0
	for seed := range uint64(testenv.Iterations(20, 200)) {
		random := rand.New(rand.NewPCG(seed, 1))
		pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
		text := "cluster: {coordinators: 3, workers: 200, indices: {logs: {replicas: 1}}}\n" +
			"groups: {a: {node_limit: 1" + pick("", ", shared_limit: 2") + "}, b: {node_limit: 1}}\nload:\n"
		o := size.Options{Seed: seed, Runs: 3 + random.IntN(4), Down: pick("", "", "c1", "d1")}
		vias := map[string]string{}
		for _, name := range []string{"a", "b"}[:1+random.IntN(2)] {
			via := pick("all", "random", "balancer", "[c1, c2, c3]")
			vias["to-"+name] = "coordinators"
			text += fmt.Sprintf("  to-%s: {group: %[1]s, via: %s, %s, takes: {mean: 400ms}, for: 10s%s}\n", name, via,
				pick("rate: 20/s", "every: 70ms", "rate: 2/s, burst: 7", "clients: 9, think: 100ms"),
				pick("", "", ", retry: {attempts: 2, wait: 100ms}"))
			o.Goals = append(o.Goals, name+".throttled "+pick("< 1%", "< 10%", "<= 0%"))
		}
		path := writeFile(t, text)
		s := answer(t, path, o).Sizing
		require.NotEmpty(t, s.Recommended, "seed %d: %+v\n%s", seed, o, text)
		got := s.Recommended
		if s.IndependentSenders != nil {
			got = s.IndependentSenders.Values
			raised++
		}
		if len(vias) == 1 {
			whole := withVias(t, path, o, vias).Recommended[0]
			want := max(number(t, whole), number(t, s.Recommended[0]))
			require.Equal(t, []string{fmt.Sprint(want)}, got, "seed %d: %+v\n%s", seed, o, text)
			continue
		}
		// Groups disturb each other by chance, so several combinations can be the smallest that pass.
		require.Len(t, got, 2, "seed %d: %+v\n%s", seed, o, text)
		o.Set = []string{"groups.a.node_limit=" + got[0], "groups.b.node_limit=" + got[1]}
		require.Equal(t, got, withVias(t, path, o, vias).Recommended, "seed %d: %+v\n%s", seed, o, text)
	}
	require.Greater(t, raised, 5)
}

// In these cases the rest of size has little to do, or the limits are far apart.
func TestIndependentSendersAtMostDoubleTheRuns(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, c := range []struct {
		options size.Options
		others  int // limits that are simulated outside the table: the one with all nodes up
	}{
		{tenRuns(rarelyThrottled, "cluster={data: 1, workers: 200}", "load.web.via=all"), 0},
		{tenRuns(rarelyThrottled, "cluster={data: 1, workers: 200}", "load.web.via=all", "load.web.retry={attempts: 2, wait: 50ms}"), 0},
		{withDown("c2", tenRuns(rarelyThrottled, "load.web={group: shop, every: 100ms, takes: 150ms, for: 1m}")), 1},
	} {
		q, err := size.Read(writeFile(t, oneLoad), c.options)
		require.NoError(t, err)
		runs := 0
		r, err := q.Answer(t.Context(), 2, func() { runs++ })
		require.NoError(t, err)
		require.NotNil(t, r.Sizing.IndependentSenders, c.options)
		require.LessOrEqual(t, runs, 2*c.options.Runs*(len(r.Sizing.Lines)+c.others), c.options)
	}
}

func TestLimitsForWorkersBalancersAndADeadCoordinator(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const workers = `
cluster: {coordinators: 3}
groups: {jobs: {node_limit: 4}}
load: {web: {group: jobs, clients: 12, think: {mean: 100ms}, takes: {mean: 1s}, for: 1m}}
`
	const sharedBalancer = `
cluster: {coordinators: 3}
groups: {shop: {node_limit: 3}, other: {}}
load:
  web: {group: shop, every: 125ms, takes: 950ms, for: 40s, via: balancer}
  other: {group: other, rate: 16/s, takes: 200ms, for: 40s, via: balancer}
`
	const failover = `
cluster: {coordinators: 4}
groups: {shop: {node_limit: 10}}
load: {web: {group: shop, rate: 60/s, from: 2s, for: 1m, takes: 300ms, retry: {attempts: 2, statuses: [0]}}}
`
	for _, c := range []struct {
		name, file, down   string
		runs               int
		limit, independent []string
	}{
		{"twelve workers on three coordinators", workers, "", 3, []string{"7"}, []string{"9"}},
		{"another group takes some of the turns", sharedBalancer, "", 10, []string{"6"}, nil},
		{"the others share a dead coordinator's searches", failover, "c2", 2, []string{"10"}, []string{"15"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := size.Options{Goals: []string{rarelyThrottled}, Seed: 1, Runs: c.runs, Down: c.down}
			s := answer(t, writeFile(t, c.file), o).Sizing
			require.Equal(t, c.limit, s.Recommended)
			if c.independent == nil {
				require.Nil(t, s.IndependentSenders)
			} else {
				require.Equal(t, c.independent, s.IndependentSenders.Values)
			}
		})
	}
}
