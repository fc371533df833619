package world_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// explanationAt returns the first explanation of the period that contains a time, in seconds. It appends for
// how long the largest holder had a permit with its most common wait, as in " [up to 0.15 s]".
func explanationAt(t *testing.T, r *result.Result, at float64) string {
	t.Helper()
	for _, p := range r.Timeline.Periods {
		if p.From <= at && at < p.To {
			require.NotEmpty(t, p.FullBuckets, "the period %v..%v has no explanation", p.From, p.To)
			return p.FullBuckets[0].Description + heldFor(p.FullBuckets[0].Holders)
		}
	}
	require.Failf(t, "no such period", "the run has ended before %v s", at)
	return ""
}

func heldFor(holders []result.Holder) string {
	if len(holders) == 0 || len(holders[0].Waits) == 0 {
		return ""
	}
	w := holders[0].Waits[0]
	if w.CutShort {
		return fmt.Sprintf(" [at least %.2f s]", w.Longest)
	}
	return fmt.Sprintf(" [up to %.2f s]", w.Longest)
}

// The parts of the incidents below. A search takes 150 ms and one is sent every 100 ms, so without a
// fault at most two of the four permits are held.
const (
	oneCoordinator = "cluster: {failure_detection: opensearch, managers: 1, coordinators: 1, indices: {logs: {shards: 3}}}\n"
	shop           = "groups: {shop: {node_limit: 4}}\n"
	sharedShop     = "groups: {shop: {shared_limit: 4}}\n"
	checkout       = "load: {checkout: {group: shop, every: 100ms, takes: 150ms, for: 4s}}\n"
	quickCheckout  = "load: {checkout: {group: shop, every: 100ms, takes: 1ms, for: 4s}}\n"
	overload       = "load: {checkout: {group: shop, every: 20ms, takes: 150ms, for: 2s}}\n"
	farCheckout    = "load: {checkout: {group: shop, index: 'logs,far:logs', every: 100ms, takes: 150ms, for: 4s}}\n"
)

func TestARunSaysWhoHeldThePermits(t *testing.T) {
	testenv.Slow(t)
	const full = `^Group "shop" reached its limit on c1\. Load "checkout" held all 4 permits, `
	for name, c := range map[string]struct{ text, want string }{
		"overload": {oneCoordinator + shop + overload, full + `for searches that were running normally\. \[up to 0\.1\d s]$`},
		"faults that delay nobody": {
			strings.Replace(oneCoordinator, "shards: 3", "shards: 1", 1) + shop + overload + `steps:
  - {at: 0s, pause: d2, for: 2s}
  - {at: 0s, link: [d3, rest], loss: 1, for: 2s}
  - {at: 0s, delay: shards, node: d1, by: 1ms, for: 2s}
  - {at: 0s, delay: disk, node: d1, by: 1s, for: 2s, allow_no_effect: true}`,
			full + `for searches that were running normally\. \[up to 0\.1\d s]$`},
		"retry storm": {
			oneCoordinator + shop + "load: {checkout: {group: shop, every: 20ms, takes: 150ms, for: 2s, retry: {attempts: 10, wait: 13ms}}}",
			full + `for searches that were running normally\. (Most|Some) of the permits that load "checkout" held were for retried searches\. \[up to 0\.1\d s]$`},
		"paused node": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, pause: d1, for: 3s}]", full + `waiting for d1 \(paused\)\. \[up to (2\.9|3\.\d)\d s]$`},
		"paused coordinator with idle permits": {
			oneCoordinator + shop + quickCheckout + "steps: [{at: 1050ms, pause: c1, for: 2s}]",
			full + `in a burst of searches that had piled up while c1 was paused\. \[up to 0\.\d+ s]$`},
		"paused coordinator with a full bucket": {
			oneCoordinator + shop + "load: {checkout: {group: shop, every: 100ms, burst: 4, takes: 70ms, for: 4s}}\n" +
				"steps: [{at: 1050ms, pause: c1, for: 2s}]",
			full + `waiting for c1 \(paused\)\. \[up to (1\.9|2\.\d)\d s]$`},
		"paused coordinator whose holders would have run anyway": {
			oneCoordinator + shop + "steps: [{at: 1s, pause: c1, for: 2s}]\n" + `load:
  checkout: {group: shop, burst: 4, takes: 5s}
  web: {group: shop, from: 1s, every: 100ms, for: 2s}`,
			full + `for searches that were running normally\. \[up to 5\.0\d s]$`},
		"hold before the permit": {
			oneCoordinator + shop + quickCheckout + "steps: [{at: 1050ms, delay: coordinator.state_read, node: c1, for: 2s}]",
			full + `in a burst of searches that had piled up at coordinator.state_read on c1\. \[up to 0\.\d+ s]$`},
		"a smaller holder is stuck": {
			oneCoordinator + shop + "steps: [{at: 1s, delay: coordinator.merge, node: c1, for: 3s}]\n" + `load:
  batch: {group: shop, burst: 3, takes: 5s}
  web: {group: shop, every: 100ms, takes: 1ms, for: 4s}`,
			` Load "batch" held most of the 4 permits, for searches that were running normally\. ` +
				`Load "web" also held permits, delayed at coordinator.merge on c1\. \[up to 5\.0\d s]$`},
		"a few searches of the largest holder are stuck": {
			oneCoordinator + "groups: {shop: {node_limit: 10}}\n" +
				"load: {checkout: {group: shop, every: 200ms, burst: 10, takes: 20ms, for: 4s}}\n" +
				"steps: [{at: 1s, delay: coordinator.merged, node: c1, count: 1, for: 3s}]",
			` Load "checkout" held all 10 permits, for searches that were running normally, ` +
				`and partly for searches that were delayed at coordinator.merged on c1\. \[up to 0\.\d+ s]$`},
		"partition": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, link: [d2, rest], loss: 1, for: 3s}]",
			full + `waiting for d2 \(partitioned\)\. \[up to (2\.9|3\.\d)\d s]$`},
		"slow link": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, link: [c1, d3], latency: 1s, for: 3s}]",
			full + `waiting for d3 \(slow link\)\. \[up to [\d.]+ s]$`},
		"slow link of the coordinator": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, link: [c1, rest], latency: 1s, loss: 0.0001, for: 3s}]",
			full + `waiting for d1..d3 \(coordinator's slow, lossy link\)\. \[up to [\d.]+ s]$`},
		"harmless fault during a pause": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, pause: d1, for: 8s}, {at: 2s, link: [d2, d3], latency: 9ms}]",
			full + `waiting for d1 \(paused\)\. \[at least (0\.9|1\.\d)\d s]$`},
		"partition that leaves the coordinator with the manager": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, link: [[d1, d2, d3], rest], loss: 1, for: 3s}]",
			`waiting for d1..d3 \(partitioned\)\. \[`},
		"even delay before the permit": {
			oneCoordinator + shop + overload + "steps: [{at: 0s, delay: coordinator.state_read, node: c1, by: 500ms, for: 1800ms}]",
			full + `for searches that were running normally\. \[up to 0\.\d+ s]$`},
		"hot node": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, delay: shards, node: d2, by: 2s, for: 3s}]",
			full + `waiting for d2 \(slow shards\)\. \[up to 2\.\d+ s]$`},
		"search queue": {
			"cluster: {managers: 1, data: 1, coordinators: 1, workers: 1}\n" + shop +
				"load: {checkout: {group: shop, every: 100ms, takes: 1ms, for: 3s}, batch: {burst: 4, takes: 1s}}",
			full + `waiting in d1's search queue, where load "batch" had (all|most) of the search threads\. \[up to [\d.]+ s]$`},
		"hold": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, delay: coordinator.merge, node: c1, for: 3s}]",
			full + `delayed at coordinator.merge on c1\. \[up to (2\.9|3\.\d)\d s]$`},
		"delay": {
			oneCoordinator + shop + checkout + "steps: [{at: 1s, delay: datanode.answer, node: d3, by: 2s, for: 3s}]",
			full + `delayed at datanode.answer on d3\. \[up to 2\.\d+ s]$`},
		"slow remote": {
			oneCoordinator + shop + farCheckout + "remotes: {far: {latency: 1s}}", full + `waiting for remote cluster far\. \[up to 2\.\d+ s]$`},
		"silent remote": {
			oneCoordinator + shop + farCheckout + "remotes: {far: {}}\nsteps: [{at: 1s, link: [far, rest], loss: 1, for: 3s}]",
			full + `waiting for far-d\S+ \(partitioned\)\. \[up to (2\.9|3\.\d)\d s]$`},
		"partition inside a remote": {
			oneCoordinator + shop + farCheckout + "remotes: {far: {cluster: {data: 3, indices: {logs: {shards: 3}}}}}\n" +
				"steps: [{at: 1s, link: [far-d2, [far-d1, far-d3]], loss: 1, for: 3s}]",
			`waiting for far-d2 \(partitioned\)\. \[`},
		"two holders": {
			oneCoordinator + shop + "load: {batch: {group: shop, burst: 3, takes: 5s}, web: {group: shop, from: 1s, every: 20ms, takes: 150ms, for: 2s}}",
			`on c1\. Load "batch" held most of the 4 permits, for searches that were running normally\. Load "web" held the rest\. \[up to 5\.0\d s]$`},
		"a step's search": {
			oneCoordinator + "groups: {shop: {node_limit: 1}}\nload: {web: {group: shop, from: 1s, every: 100ms, for: 1s}}\n" +
				"steps: [{at: 0s, search: report, group: shop, takes: 3s}]",
			`on c1\. Search "report" held the only permit, running normally\. \[up to 3\.0\d s]$`},
		"a second coordinator with few 429s": {
			strings.Replace(oneCoordinator, "coordinators: 1", "coordinators: 2", 1) + shop + `load:
  checkout: {group: shop, via: c1, every: 20ms, takes: 150ms, for: 2s}
  report: {group: shop, via: c2, burst: 5, takes: 2s}`,
			`^Group "shop" reached its limit on c1 \(less often elsewhere\)\. Load "checkout" held `},
		"other owners with few 429s": {
			oneCoordinator + "groups: {shop: {shared_limit: 1, by: username}}\n" + `load:
  checkout: {group: shop, user: ann, burst: 80, takes: 2s}
  others: {group: shop, users: 8, burst: 16, takes: 2s}`,
			`shared limit of group "shop" \(owned by d\d or, less often, another\)\. `},
		"per-role bucket": {
			oneCoordinator + "groups: {shop: {node_limit: 4, by: role}}\nusers: {ann: [analyst]}\n" + strings.Replace(overload, "group:", "user: ann, group:", 1),
			`^Role "analyst" reached the limit of group "shop" on c1\. Load "checkout" held all 4 permits`},
		"node and shared limit": {
			oneCoordinator + "groups: {shop: {node_limit: 1, shared_limit: 3}}\n" + overload,
			`^Group "shop" reached its limit on c1 and the shared limit \(owned by d\d\)\. ` +
				`Load "checkout" held all of the permits \(1 per node \+ 3 shared\), for searches that were running normally\. \[up to 0\.1\d s]$`},
		"paused owner": {
			oneCoordinator + sharedShop + checkout + "steps: [{at: 1s, pause: owner of shop, for: 3s}]",
			`^Group "shop" got no shared permit, because the shared limit's owner d\d did not respond in time \(paused\)\.$`},
		"permits of a crashed coordinator": {
			strings.Replace(oneCoordinator, "coordinators: 1", "coordinators: 2", 1) + sharedShop + `load:
  lost: {group: shop, via: c2, burst: 4, takes: 5s}
  checkout: {group: shop, via: c1, from: 1500ms, every: 100ms, for: 1s}
steps: [{at: 1s, link: [c2, rest], loss: 1, for: 4s}, {at: 1100ms, crash: c2, for: 3s}]`,
			`^Group "shop" reached its shared limit \(owned by d\d\)\. Load "lost" held all 4 permits, ` +
				`for searches that had already ended \(the owner still counted their permits\)\. \[`},
	} {
		t.Run(name, func(t *testing.T) {
			require.Regexp(t, c.want, explanationAt(t, run(t, c.text), 1.9))
		})
	}
}

// The holders are counted when a 429 is reported. If some have ended by then, the bucket was still full.
func TestExplanationSaysThatPermitsWereFreeOnlyIfTheyWere(t *testing.T) {
	const (
		oneShard  = "cluster: {failure_detection: opensearch, managers: 1, coordinators: 1, indices: {logs: {shards: 1}}}\n"
		stillUsed = `did not respond in time \(paused\)\. Load "checkout" held all of the permits that were still in use \(limit 4\), [^.]*\. \[`
	)
	for _, c := range []struct{ name, text, want string }{
		{"some holders end during the wait for a paused owner", oneShard + `seed: 1
groups: {shop: {node_limit: 4, shared_limit: 4}}
load: {checkout: {group: shop, rate: 60/s, takes: 50ms, for: 4s}}
steps: [{at: 1s, pause: owner of shop, for: 2s}]`, stillUsed},
		{"all holders end during that wait", oneShard + `groups: {shop: {node_limit: 2, shared_limit: 2}}
load: {checkout: {group: shop, every: 500ms, burst: 4, takes: 30ms, for: 4s}}
steps: [{at: 1200ms, pause: owner of shop, for: 2s}]`, `reached its limit on c1 and .* did not respond in time \(paused\)\.$`},
		{"a delayed rollback blocks a free permit", `cluster: {nodes: 1}
switches: {acquire: rollback}
groups: {g: {node_limit: 2}}
load:
  steady: {group: g, every: 100ms, takes: 150ms, for: 3s}
  first: {group: g, burst: 3, takes: 50ms}
steps: [{at: 0s, delay: wlm.acquire_rollback, node: m1, count: 1, for: 3s}]`, `Yet some permits were free\.`},
		{"the limit is lowered", `cluster: {nodes: 1}
groups: {shop: {node_limit: 5}}
load: {checkout: {group: shop, every: 200ms, takes: 5s, for: 4s}}
steps: [{at: 1500ms, put_group: shop, node_limit: 1}]`, `More permits were in use than the current limit of 1 allows\.`},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Regexp(t, c.want, explanationAt(t, run(t, c.text), 1.9))
		})
	}
}

// With several processors, the report of a 429 can overtake the reports of the permits that caused it.
func TestBurstNeverSeemsToLeavePermitsFree(t *testing.T) {
	testenv.Slow(t)
	const text = `cluster: {nodes: 1}
groups: {shop: {node_limit: 4}}
load: {checkout: {group: shop, every: 10ms, takes: 1ms, for: 300ms}}
steps: [{at: 45ms, delay: coordinator.state_read, node: m1, for: 200ms}]`
	for seed := range uint64(100) {
		r := run(t, text, func(o *world.Options) { o.Seed = &seed })
		require.NotContains(t, explanationAt(t, r, 0.1), "Yet", "seed %d", seed)
	}
}

func TestHoldersAreNamedUnderEveryProfileAndDetection(t *testing.T) {
	testenv.Slow(t)
	for _, profile := range []string{"3.10", "submitted", "reviewed"} {
		for _, detection := range []string{"fast", "opensearch"} {
			text := strings.Replace(oneCoordinator, "opensearch", detection, 1) + `groups: {shop: {node_limit: 2, attribute: username}}
load: {checkout: {group: shop, user: ann, every: 50ms, takes: 10ms, for: 2s}}
steps: [{at: 1s, pause: d1, for: 800ms}]`
			r := run(t, text, func(o *world.Options) { o.Profile = profile })
			want := `^User "ann" reached the limit of group "shop" on c1\. Load "checkout" held all 2 permits, waiting for d1 \(paused\)\. \[up to 0\.[78]\d s]$`
			require.Regexp(t, want, explanationAt(t, r, 1.5), "%s, %s", profile, detection)

			text = strings.Replace(text, "pause: d1", "pause: c1", 1)
			r = run(t, text, func(o *world.Options) { o.Profile = profile })
			require.Contains(t, explanationAt(t, r, 1.5), "in a burst of searches that had piled up while c1 was paused", "%s, %s", profile, detection)
		}
	}
}

// Just after a pause, its victims are doing their last bit of work, with permits that are seconds old.
func TestThePeriodAfterAFaultStillBlamesItForOldPermits(t *testing.T) {
	r := run(t, oneCoordinator+shop+"load: {checkout: {group: shop, every: 50ms, takes: 150ms, for: 4s}}\nsteps: [{at: 1s, link: [c1, rest], loss: 1, for: 2s}]")
	require.Regexp(t, `waiting for d1..d3 \(coordinator partitioned\).* \[up to (1\.9|[23]\.)`, explanationAt(t, r, 3.5))
}

func TestThePeriodBeforeAFaultDoesNotReportItsLength(t *testing.T) {
	r := run(t, oneCoordinator+shop+overload+"steps: [{at: 1s, pause: d1, for: 3s}]")
	require.Regexp(t, `permits, for searches that were running normally\. \[up to 0\.1\d s]$`, explanationAt(t, r, 0.5))
}

// pauseUnderLoad is a scenario with a placeholder for the paused node.
const pauseUnderLoad = `cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 1}
groups: {shop: {node_limit: 2}}
load: {checkout: {group: shop, from: 200ms, every: 50ms, takes: 300ms, for: 1500ms}}
steps: [{at: 0s, pause: %s, for: 2s}]`

func TestCauseNamesThePausedNode(t *testing.T) {
	require.Contains(t, explanationAt(t, run(t, fmt.Sprintf(pauseUnderLoad, "d1")), 1), "waiting for d1 (paused)")
	require.Contains(t, explanationAt(t, run(t, fmt.Sprintf(pauseUnderLoad, "c1")), 1), "piled up while c1 was paused")
}

// On a busy machine, the 429s can fall into any period, and the holders can wait for any starved node.
// TestCauseNamesThePausedNode checks the cause.
func TestALiveRunSaysWhoHeldThePermits(t *testing.T) {
	testenv.Slow(t)
	for _, node := range []string{"d1", "c1"} {
		f, err := scenario.Parse("live.yaml", fmt.Appendf(nil, pauseUnderLoad, node))
		require.NoError(t, err)
		r, err := world.RunLive(context.Background(), f, world.Options{})
		require.NoError(t, err)
		explained := 0
		for _, period := range r.Timeline.Periods {
			for _, bucket := range period.FullBuckets {
				explained += bucket.Throttled
				require.Equal(t, "shop", bucket.Group)
				require.Equal(t, []string{"c1"}, bucket.Nodes)
				for _, holder := range bucket.Holders {
					require.Equal(t, "checkout", holder.Name)
				}
			}
		}
		require.Equal(t, r.Loads["checkout"].Refused, explained)
	}
}

// leakyRun runs a file in which each search whose ID begins with "lost" leaks its permit. The node reports the end of
// such a search at once, although it keeps the permit for as long as the search takes.
func leakyRun(t *testing.T, text string) *result.Result {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	seed := testenv.Seed(t)
	r, err := world.RunTampered(f, world.Options{Seed: &seed}, nil, func(c *node.Config) {
		recorder := c.Hooks[0]
		c.Hooks[0] = probe.Observer(func(e probe.Event) {
			recorder.Reach(e)
			if strings.HasPrefix(e.Search, "lost") && e.Step == probe.Acquired {
				e.Step = probe.Released
				recorder.Reach(e)
			}
		})
	})
	require.NoError(t, err)
	return r
}

func TestLeakedPermitsAreNotCreditedToRunningSearches(t *testing.T) {
	testenv.Slow(t)
	const (
		cluster = "cluster: {nodes: 2}\nsteps: [{at: 0s, search: lost, group: g, user: ann, via: m1, takes: 5s}]\n"
		web     = "load:\n  web: {group: g, user: ann, via: m1, from: 1s, every: 100ms, takes: 450ms, for: 2s}\n"
		other   = "  other: {from: 1s, every: 100ms, takes: 450ms, for: 2s, "
		leak    = ` Yet some permits were free. The throttle still counted them, although their searches had ended.`
		normal  = ` Load "other" held the only permit, for searches that were running normally.`
		onM1    = `Group "g" reached its limit on m1.`
	)
	for _, c := range []struct {
		name, text string
		want       []string
	}{
		{"every permit has leaked", "groups: {g: {node_limit: 1}}\n" + web, []string{onM1 + leak}},
		{"one of three has leaked", "groups: {g: {node_limit: 3}}\n" + web, []string{onM1 +
			` Load "web" held all of the permits that were still in use (limit 3), for searches that were running normally.` +
			leak}},
		{"another group is really full",
			"groups: {g: {node_limit: 1}, h: {node_limit: 1}}\n" + web + other + "group: h, via: m1}",
			[]string{onM1 + leak, `Group "h" reached its limit on m1.` + normal}},
		{"another node is really full", "groups: {g: {node_limit: 1}}\n" + web + other + "group: g, via: m2}",
			[]string{onM1 + leak, `Group "g" reached its limit on m2.` + normal}},
		{"another user's bucket is really full",
			"groups: {g: {node_limit: 1, by: username}}\n" + web + other + "group: g, user: bob, via: m1}",
			[]string{`User "ann" reached the limit of group "g" on m1.` + leak,
				`User "bob" reached the limit of group "g" on m1.` + normal}},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.ElementsMatch(t, c.want, descriptions(leakyRun(t, cluster+c.text)))
		})
	}

	t.Run("a search runs at only the first of many 429s", func(t *testing.T) {
		got := descriptions(leakyRun(t, `cluster: {nodes: 1}
groups: {g: {node_limit: 2}}
steps:
  - {at: 0s, search: lost1, group: g, takes: 5s}
  - {at: 0s, search: short, group: g, takes: 1050ms}
  - {at: 1090ms, search: lost2, group: g, takes: 5s}
`+web))
		require.Equal(t, []string{onM1 + leak}, got)
	})
	t.Run("the shared limit is full too", func(t *testing.T) {
		got := descriptions(leakyRun(t, cluster+"groups: {g: {node_limit: 1, shared_limit: 1}}\n"+web))
		require.Len(t, got, 1)
		require.Contains(t, got[0], `Load "web" held all of the permits that were still in use (limit 1`)
		require.Contains(t, got[0], leak)
	})
	t.Run("the holders of a healthy group end before its 429s are reported", func(t *testing.T) {
		got := descriptions(leakyRun(t, `cluster: {nodes: 1}
groups: {g: {node_limit: 1}, h: {node_limit: 2}}
steps:
  - {at: 0s, search: lost, group: g, takes: 5s}
  - {at: 1s, search: long, group: h, takes: 4s}
  - {at: 1s, search: short, group: h, takes: 1s}
  - {at: 0s, delay: wlm.acquire_rollback, node: m1, for: 3s}
switches: {acquire: rollback}
load:
  web: {group: g, from: 4s, burst: 2}
  other: {group: h, from: 1500ms, burst: 1}`))
		require.Len(t, got, 2)
		require.Equal(t, onM1+leak, got[0])
		require.NotContains(t, got[1], "Yet")
	})
}

func descriptions(r *result.Result) (texts []string) {
	for _, e := range r.Timeline.Explanations {
		texts = append(texts, e.Description)
	}
	return texts
}
