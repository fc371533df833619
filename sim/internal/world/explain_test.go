package world_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	twoCoordinators = "cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 2}\n"
	// These holders are all at the same point of their work when the 429s come.
	longBurst = "load:\n  batch: {group: shop, via: c1, burst: 4, takes: 5s, from: 1s}\n"
	steadyWeb = "load: {web: {group: shop, every: 50ms, takes: 700ms, from: 1s, for: 2s}}\n"
)

// incident is a scenario, with a pattern for each of its explanations and each of its notes about lags.
type incident struct {
	name, file   string
	lines, notes []string
}

func incidents() []incident {
	const ordinaryBatch = `Load "batch" held all 4 permits, for searches that were running normally\.$`
	return []incident{
		{
			name: "two node limits",
			file: twoCoordinators + shop + steadyWeb +
				"steps: [{at: 0s, delay: applier.received, node: c2, for: 4s}, {at: 500ms, put_group: shop, node_limit: 1}]",
			lines: []string{
				`on c1\. .* only permit, .* normally\. For (some|most) of these 429s, another coordinator had a free permit\.$`,
				`on c2\. .* all 4 permits, .* At the time of these 429s, the limit was outdated: it had changed to 1 per node\.( .* free permits?\.)?$`,
			},
			notes: []string{`^c2 used an outdated limit of group "shop" from \d+ms to 4s: 4 per node instead of 1 per node$`},
		},
		{
			name: "two shared limits",
			file: twoCoordinators + sharedShop + steadyWeb +
				"steps: [{at: 0s, delay: applier.received, node: c2, for: 4s}, {at: 500ms, put_group: shop, shared_limit: 1}]",
			lines: []string{
				`More permits were in use than the current limit of 1 allows\. .*c2 held permits under an outdated limit of 4 shared\.$`,
				`all 4 permits, .* it had changed to 1 shared\.$`,
			},
			notes: []string{`^c2 used .*: 4 shared instead of 1 shared$`},
		},
		{
			name: "a stale leader that throttles nothing",
			file: twoCoordinators + shop + `steps:
  - {at: 0s, delay: applier.published, node: d1, for: 4s}
  - {at: 1s, put_group: shop, node_limit: 20}
  - {at: 2s, search: one, group: shop, via: m1}`,
			notes: []string{`^m1 used .*: 4 per node instead of 20 per node; the leader .* was waiting for d1$`},
		},
		{
			name: "a node that is still catching up uses no limit",
			file: `cluster: {managers: 1, data: 2, snapshot_threshold: 4}
groups: {shop: {node_limit: 50}}
load: {web: {group: shop, via: d1, every: 100ms, from: 5m15s, for: 3s}}
steps:
  - {at: 5m, crash: d1, for: 15s} # d1 has a snapshot with the old limit by now.
  - {at: 5m10s, put_group: shop, node_limit: 40}
  - {at: 5m14s, delay: disk, node: d1, by: 500ms, for: 3s}`,
		},
		{
			name:  "an ordinary update",
			file:  twoCoordinators + shop + steadyWeb + "steps: [{at: 2s, put_group: shop, node_limit: 20}]",
			lines: []string{`all 4 permits per node, for searches that were running normally\.$`},
		},
		{
			name: "a queued update",
			file: twoCoordinators + shop + steadyWeb + `steps:
  - {at: 0s, delay: applier.published, node: d1, for: 4s}
  - {at: 100ms, put_group: other}
  - {at: 500ms, put_group: shop, node_limit: 20}`,
			lines: []string{`normally\. At the time of these 429s, an update to 20 per node was pending\.$`},
		},
		{
			name: "the first limit",
			file: twoCoordinators + `steps:
  - {at: 0s, delay: applier.published, node: c1, for: 4s}
  - {at: 1s, put_group: shop, node_limit: 1}
  - {at: 2s, search: one, group: shop, via: c1}`,
			notes: []string{`^c1 used .* to 4s: no limit instead of 1 per node; a cluster's first limit applies only once a listener`},
		},
		{
			name: "a crash ends a lag with lost counts",
			file: twoCoordinators + shop + `load: {app: {group: fresh, via: c1, burst: 4, from: 2s}}
steps:
  - {at: 0s, delay: applier.published, node: c1, for: 4s}
  - {at: 1s, put_group: fresh, node_limit: 1}
  - {at: 3s, crash: c1, for: 1s}`,
			lines: []string{`the only permit`},
			notes: []string{`^c1 did not count 3 of the 429s of group "fresh" during its registration lag, from 1.* to 3s$`},
		},
		{
			name: "counts fail beside a harmless lag",
			file: twoCoordinators + shop + `load: {app: {group: shop, via: c1, burst: 7, takes: 1s, from: 2s}}
steps:
  - {at: 0s, delay: applier.published, node: c1, for: 4s}
  - {at: 1s, put_group: other}
  - {at: 1s, fail: counts, node: c1, for: 2s}`,
			lines: []string{`all 4 permits`},
			notes: []string{`^c1 did not count 3 of the 429s of group "shop", because counting failed$`},
		},
		{
			name: "a delayed owner behind a slightly slow link",
			file: twoCoordinators + sharedShop + longBurst + `steps:
  - {at: 0s, link: [c1, d1], latency: 20ms}
  - {at: 0s, delay: wlm.shared_grant, node: d1, by: 1s}`,
			lines: []string{`owner d1 did not respond in time \(delayed at wlm.shared_grant\)\.$`},
		},
		{
			name: "another load has the threads, in several periods",
			file: "cluster: {managers: 1, data: 1, coordinators: 2, workers: 2}\n" + shop + `load:
  web: {group: shop, via: c1, every: 100ms, takes: 1ms, from: 100ms, for: 3s}
  etl: {via: c1, burst: 2, takes: 4s}
steps: [{at: 1s, pause: c2, for: 500ms}]`,
			lines: []string{`Load "web" held all 4 permits, .*d1's search queue, where load "etl" had all of the search threads\.$`},
		},
		{
			name: "a slightly slow link after a pause",
			file: twoCoordinators + sharedShop + `load:
  batch: {group: shop, via: c1, burst: 4, takes: 1s}
  web: {group: shop, via: c2, every: 10ms, from: 7900ms, for: 130ms}
steps: [{at: 0s, link: [d1, rest], latency: 10ms}, {at: 500ms, pause: c1, for: 7500ms}]`,
			lines: []string{`waiting for c1 \(paused\)\.$`, `free again when the owner's response arrived\.$`},
		},
		{
			name: "a slightly slow link",
			file: twoCoordinators + shop + longBurst + "  web: {group: shop, via: c1, burst: 2, from: 1030ms}\n" +
				"steps: [{at: 0s, link: [c1, d1], latency: 50ms}]",
			lines: []string{ordinaryBatch},
		},
		{
			name: "a slightly lossy link",
			file: twoCoordinators + `groups: {shop: {node_limit: 20}}
load: {web: {group: shop, via: c1, every: 33ms, takes: 1s, for: 3s}}
steps: [{at: 0s, link: [c1, d1], latency: 50ms, loss: 0.0000001}]`,
			lines: []string{`for searches that were running normally\.$`},
		},
		{
			name: "a short pause",
			file: twoCoordinators + shop + longBurst + "  web: {group: shop, via: c1, burst: 2, from: 1100ms}\n" +
				"steps: [{at: 900ms, pause: d1, for: 300ms}]",
			lines: []string{ordinaryBatch},
		},
		{
			name: "slightly slow shards",
			file: twoCoordinators + shop + longBurst + "  web: {group: shop, via: c1, burst: 2, from: 6100ms}\n" +
				"steps: [{at: 0s, delay: shards, node: d1, by: 200ms}]",
			lines: []string{ordinaryBatch},
		},
		{
			name: "the end of a long hold",
			file: twoCoordinators + shop + longBurst + "  web: {group: shop, via: c1, every: 100ms, from: 5900ms, for: 400ms}\n" +
				"steps: [{at: 0s, delay: coordinator.merge, node: c1, for: 6400ms}]",
			lines: []string{ordinaryBatch},
		},
	}
}

// imbalances are incidents in which some coordinators or pools had too much work.
func imbalances() []incident {
	const (
		three = "cluster: {managers: 1, data: 1, coordinators: 3}\n" + shop
		// Of every eight searches, c1 gets six. All of them are still running at the 429s.
		skewed    = "load: {web: {group: shop, via: [c2, c3, c1, c1, c1, c1, c1, c1], every: 100ms, takes: 1s, from: 1s, for: 800ms}}\n"
		smallPool = "cluster: {managers: 1, data: 1, coordinators: 1, workers: 2, queue: 2, indices: {one: {shards: 1}, wide: {shards: 4}}}\n"
		etl       = "load:\n  etl: {index: one, via: c1, burst: 2, takes: 2s}\n"
		etlHadD1  = `^d1's search pool was full\. Load "etl" had all of the search threads\.`
	)
	return []incident{
		{
			name: "a failover",
			file: three + `load: {web: {group: shop, every: 100ms, takes: 2s, from: 1s, for: 900ms, retry: {attempts: 2, statuses: [0]}}}
steps: [{at: 0s, leave: c1, for: 3s}]`,
			lines: []string{`on c2\. .* normally\. All of the permits that load "web" held were for searches that had failed over from c1\.$`},
		},
		{
			name: "a failover of pinned clients",
			file: three + `load: {web: {group: shop, via: c2, burst: 6, takes: 2s, from: 1s, retry: {attempts: 2, statuses: [0]}}}
steps: [{at: 0s, crash: c2, for: 3s}]`,
			lines: []string{`on c3\. .* normally\. All of the permits that load "web" held were for searches that had failed over from c2\.$`},
		},
		{name: "a skewed balancer", file: three + skewed, lines: []string{`on c1\. .* normally\. c2 and c3 had free permits\.$`}},
		{
			name:  "a paused coordinator has no room",
			file:  three + skewed + "steps: [{at: 1500ms, pause: c3, for: 300ms}]",
			lines: []string{`normally\. c2 had free permits\.$`},
		},
		{
			name:  "a full pool",
			file:  smallPool + etl + "  web: {index: one, burst: 5, from: 1s}",
			lines: []string{etlHadD1 + `$`},
		},
		{
			name: "a second pool rejects few searches",
			file: `cluster: {managers: 1, data: 2, coordinators: 1, workers: 2, queue: 2, indices: {one: {shards: 1}, wide: {shards: 2}}}
load:
  etl: {index: wide, burst: 4, takes: 2s}
  web: {index: one, burst: 20, from: 1s}
  rare: {index: wide, via: d1, burst: 3, from: 1s}`,
			lines: []string{`^d1's search pool was full, and others less often\. Load "etl" had all of the search threads\.`},
		},
		{
			name: "two searches have a pool's threads",
			file: smallPool + `load: {web: {index: one, burst: 5, from: 1s}}
steps: [{at: 0s, search: a, index: one, takes: 2s}, {at: 0s, search: b, index: one, takes: 2s}]`,
			lines: []string{`was full\. Search "a" had some of the search threads, and search "b" the rest\.$`},
		},
		{
			name:  "a full pool rejects items of a multi-search",
			file:  smallPool + etl + "  web: {index: one, burst: 3, searches: 2, from: 1s}",
			lines: []string{etlHadD1 + `$`},
		},
		{
			name:  "a full pool rejects some shards",
			file:  smallPool + etl + "  web: {index: wide, burst: 1, from: 1s}",
			lines: []string{etlHadD1 + ` 1 search got only partial results\.$`},
		},
		{
			name: "a full pool rejects a merge",
			file: smallPool + `load:
  web: {index: wide, via: d1, burst: 1, takes: 10ms, from: 100ms}
  etl: {index: one, via: c1, burst: 4, takes: 2s, from: 500ms}
steps: [{at: 0s, delay: coordinator.merge, node: d1, for: 1s}]`,
			lines: []string{etlHadD1 + `$`},
		},
		{
			name:  "a hot node's pool",
			file:  smallPool + "load: {web: {index: one, every: 100ms, for: 900ms}}\nsteps: [{at: 0s, delay: shards, node: d1, by: 1s}]",
			lines: []string{`^d1's search pool was full \(slow shards\)\. Load "web" had all of the search threads\.$`},
		},
	}
}

func TestIncidentsHaveOneExplanationPerCause(t *testing.T) {
	testenv.Slow(t)
	for _, c := range testenv.Sample(append(incidents(), imbalances()...)) {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, c.file)
			var lines []string
			throttled, rejected := 0, 0
			for _, e := range r.Timeline.Explanations {
				lines = append(lines, e.Description)
				throttled += e.Throttled
				rejected += e.Rejected
			}
			requireMatches(t, c.lines, lines)
			requireMatches(t, c.notes, lagNotes(r))
			require.Equal(t, r.Searches.Throttled(), throttled)
			require.Equal(t, r.Searches.Causes.FullPool, rejected)
		})
	}
}

func requireMatches(t *testing.T, patterns, texts []string) {
	t.Helper()
	require.Len(t, texts, len(patterns), strings.Join(texts, "\n"))
	for i, pattern := range patterns {
		require.Regexp(t, pattern, texts[i])
	}
}

func TestManyLagsGetFewNotes(t *testing.T) {
	notes := lagNotes(run(t, twoCoordinators+shop+`steps:
  - {at: 0s, delay: applier.received, node: c1, by: 500ms}
  - {at: 1s, every: 2s, times: 5, put_group: shop, node_limit: 1}
  - {at: 2s, every: 2s, times: 5, put_group: shop, node_limit: 2}
  - {at: 1300ms, every: 1s, times: 10, search: one, group: shop, via: c1}`))
	require.Len(t, notes, 7)
	require.Equal(t, "c1 used 4 more outdated limits", notes[6])
}

func TestCauseLastsUntilItsLast429(t *testing.T) {
	const head = "cluster: {managers: 1, data: 1, coordinators: 1, workers: 1, queue: 1}\ngroups: {g: {node_limit: 1}}\n"
	const retries = "burst: 5, takes: 20s, from: 1s, retry: {wait: 1s, max: 1s, attempts: 10}"
	for _, c := range []struct{ name, text, span string }{
		{
			"one burst",
			"load: {web: {group: g, burst: 5, takes: 1s, from: 1s}, other: {every: 1s, from: 3s, for: 5s}}",
			`1(\.00\ds\.\.1\.00\d)?(\.00\d)?s`,
		},
		{"retries", "load: {web: {group: g, " + retries + "}}\nsteps: [{at: 2s, put_group: other}]", `1[.\d]*s..([5-9]|1\d)[.\d]*s`},
		{"a full pool", "load: {web: {" + retries + "}}\nsteps: [{at: 2s, put_group: other}]", `1[.\d]*s..([5-9]|[1-9]\d)[.\d]*s`},
		{
			"held searches",
			"load: {web: {group: g, rate: 5/s, takes: 20ms, from: 3100ms, for: 2s}}\n" +
				"steps: [{at: 3s, delay: coordinator.state_read, node: c1, for: 20s}]",
			`23[.\d]*s(\.\.23[.\d]*s)?`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			var b strings.Builder
			require.NoError(t, report.Write(&b, "text", []*result.Result{run(t, head+c.text)}, report.Options{}))
			require.Regexp(t, `\n  `+c.span+` +\d+ (searches|attempts) got 429[ :]`, b.String())
		})
	}
}

func TestAFailoverAmongRetriesNamesTheCoordinatorThatWasAway(t *testing.T) {
	r := run(t, `cluster: {coordinators: 3, data: 1, managers: 1}
groups: {g: {node_limit: 2}}
load: {app: {group: g, via: coordinators, every: 100ms, for: 4s, takes: 500ms, retry: {attempts: 3, wait: 10ms, statuses: [0, 429]}}}
steps: [{at: 0s, crash: c1, for: 5s}]`)
	require.Regexp(t, `of the permits that load "app" held were for searches that had failed over from c1, and (some|most) for retried searches\.`,
		r.Timeline.Explanations[0].Description)
}

func TestA429AfterItsPeriodHasItsOwnTime(t *testing.T) {
	r := run(t, `cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
load: {web: {group: g, burst: 2, takes: 1s, from: 1s}, other: {every: 1s, from: 3s, for: 2s, via: d1}}
steps: [{at: 0s, delay: coordinator.state_read, node: c1, for: 3030ms}]`)
	e := r.Timeline.Explanations[0]
	require.Equal(t, 3.0, e.To)
	require.InDelta(t, 3.03, e.Until, 0.005)
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", []*result.Result{r}, report.Options{}))
	require.Regexp(t, `\n  3\.03\d?s +1 search got 429 after the end of "delay at coordinator.state_read on c1": `, b.String())
}
