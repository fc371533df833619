package world_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

func keepHistory(o *world.Options) { o.Keep = 1 << 20 }

// timesOf429s returns the times at which nodes throttled a search, or else at which clients got a 429.
func timesOf429s(r *result.Result) []float64 {
	var throttled, seen []float64
	events := r.History.Events()
	for i, e := range events {
		at := e.At.Seconds() - r.Timeline.Origin
		if e.Kind == string(probe.Rejected) && !hasCrashed(events[:i], e) {
			throttled = append(throttled, at)
		} else if e.Kind == history.RequestAnswered && e.Status == http.StatusTooManyRequests {
			seen = append(seen, at)
		}
	}
	if throttled == nil {
		return seen
	}
	return throttled
}

// requireTimesOfHistory checks that each cause begins and ends at a 429, that it spans as many as it
// counts, and that no 429 lies outside all causes.
func requireTimesOfHistory(t *testing.T, r *result.Result, about string) {
	t.Helper()
	const roundingError = 1e-9
	times := timesOf429s(r)
	outside := slices.Clone(times)
	for _, e := range r.Timeline.Explanations {
		isInside := func(at float64) bool { return at > *e.First-roundingError && at < *e.Last+roundingError }
		inside := slices.DeleteFunc(slices.Clone(times), func(at float64) bool { return !isInside(at) })
		require.GreaterOrEqual(t, len(inside), e.Throttled+e.Rejected, about)
		require.InDelta(t, slices.Min(inside), *e.First, roundingError, about)
		require.InDelta(t, slices.Max(inside), *e.Last, roundingError, about)
		outside = slices.DeleteFunc(outside, isInside)
	}
	require.Empty(t, outside, about)
}

func TestCauseHasTheTimesOfItsHistoryAndTheStepBeforeIt(t *testing.T) {
	const (
		plain = "cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 2, workers: 16}\n"
		web   = "load: {web: {group: shop, via: c1, every: 100ms, takes: 250ms, for: 4s}}\n"
		lower = "put_group: shop, node_limit: 1, via: m1"
	)
	for _, c := range testenv.Sample([]struct {
		name, file string
		after      []string // in order of time
	}{
		// The search at 2s must reach the owner before the owner has released the permits of c1. With random
		// latencies it sometimes comes too late, and then no search gets a 429 after the crash.
		{"a crash leaves shared permits", `
cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 2, workers: 16, latency: 10ms}
groups: {shop: {node_limit: 1, shared_limit: 4}}
load:
  batch: {group: shop, via: c1, burst: 5, takes: 25s}
  ui: {group: shop, via: c2, every: 100ms, takes: 250ms, from: 1s, for: 4s}
steps: [{at: 1995ms, crash: c1}]`, []string{"", "crash of c1"}},
		{"a lower limit", plain + shop + web + "steps: [{at: 1s, " + lower + "}]", []string{"put_group shop node_limit=1"}},
		{"a pause", plain + shop + web + "steps: [{at: 1s, pause: d1, for: 1s}]", []string{"d1 paused"}},
		{
			"the end of a pause", plain + shop + quickCheckout + "steps: [{at: 1050ms, pause: c1, for: 2s}]",
			[]string{`the end of "c1 paused"`},
		},
		{
			"two steps at once", plain + shop + web + "steps: [{at: 1s, crash: c2}, {at: 1010ms, " + lower + "}]",
			[]string{"crash of c2 and after put_group shop node_limit=1"},
		},
		{
			"a load starts after the step",
			plain + shop + "load: {web: {group: shop, via: c1, burst: 5, from: 2s}}\nsteps: [{at: 1s, crash: c2}]", []string{""},
		},
		{
			"a step after the first 429 of a merged period",
			plain + shop + web + "steps: [{at: 150ms, every: 200ms, times: 19, put_group: other}, {at: 1010ms, " + lower + "}]",
			[]string{"put_group shop node_limit=1"},
		},
		{
			"retries of searches from an earlier period", plain + shop +
				"load: {web: {group: shop, via: c1, burst: 8, takes: 2s, retry: {attempts: 4, wait: 1s, max: 1s}}}\n" +
				"steps: [{at: 300ms, " + lower + "}]",
			[]string{"", "put_group shop node_limit=1"},
		},
		{
			"a full pool", "cluster: {managers: 1, data: 1, coordinators: 1, workers: 2, queue: 2}\n" +
				"load: {web: {every: 100ms, for: 4s}}\nsteps: [{at: 1s, delay: shards, node: d1, by: 1s, for: 1s}]",
			[]string{"shards of d1 slow"},
		},
	}) {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, c.file, keepHistory)
			requireTimesOfHistory(t, r, c.name)
			causes := r.Timeline.Explanations
			slices.SortFunc(causes, func(a, b result.Explanation) int { return cmp.Compare(*a.First, *b.First) })
			var after []string
			for _, e := range causes {
				after = append(after, e.After)
			}
			require.Equal(t, c.after, after)
		})
	}
}

func TestRecurringCauseSaysSo(t *testing.T) {
	const (
		plain = "cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 2, workers: 16}\n" + shop +
			"load: {web: {group: shop, via: c1, every: 100ms, takes: 250ms, for: 10s}}\n"
		pool = "cluster: {managers: 1, data: 1, coordinators: 1, workers: 2, queue: 2}\nload: {web: {every: 100ms, for: 10s}}\n"
	)
	for _, c := range []struct{ name, file, want string }{
		{"two pauses", plain + "steps: [{at: 1s, every: 6s, times: 2, pause: d1, for: 1s}]", "got 429 on and off, starting after d1 paused: Group"},
		{"a step during one pause", plain + "steps: [{at: 1s, pause: d1, for: 6s}, {at: 4s, crash: c2}]", "got 429 after d1 paused: Group"},
		{
			"a pool that is full twice", pool + "steps: [{at: 1s, every: 6s, times: 2, delay: shards, node: d1, by: 1s, for: 1s}]",
			"got 429 on and off, starting after shards of d1 slow: d1's",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := reportOf(t, c.file)
			require.Contains(t, text, c.want)
			require.Equal(t, 1, strings.Count(text, "after "), "the timeline must not use the word for a fault's end:\n%s", text)
		})
	}
}

func TestUsersWithFullBucketsDoNotSeemToShareOne(t *testing.T) {
	text := reportOf(t, `
cluster: {managers: 1, data: 1, coordinators: 1, workers: 32}
groups: {portal: {node_limit: 3, by: username}}
load:
  etl: {user: eve, group: portal, every: 100ms, takes: 1s, for: 3s}
  dash: {user: dan, group: portal, every: 150ms, takes: 1s, for: 3s}
`)
	require.Contains(t, strings.Join(strings.Fields(text), " "),
		`Load "etl" held most of these permits (the limit is 3 per user)`)
}

func reportOf(t *testing.T, file string) string {
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", []*result.Result{run(t, file)}, report.Options{}))
	return b.String()
}

func TestCausesOfGeneratedRunsHaveTheTimesOfTheirHistoryAndNoShares(t *testing.T) {
	testenv.Slow(t)
	seed := testenv.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	for range testenv.Iterations(3, 30) {
		text := throttledScenario(random)
		about := fmt.Sprintf("seed %d:\n%s", seed, text)
		r := run(t, text, keepHistory)
		requireTimesOfHistory(t, r, about)
		for _, e := range r.Timeline.Explanations {
			require.NotRegexp(t, `%|\d\.\d`, e.Description, about)
		}
	}
}

func TestRetried429sAreNotMissingFromALoadsLine(t *testing.T) {
	const retrying = "  web: {group: shop, via: c1, burst: 5, takes: 5s, retry: {attempts: 3, wait: 100ms}}\n"
	oneCause := reportOf(t, twoCoordinators+shop+"load:\n"+retrying)
	require.NotContains(t, oneCause, "429s of load")
	require.Contains(t, oneCause, ` 3 attempts got 429: Group "shop" reached`)
	require.Contains(t, oneCause, "(The explanations above also count the 429s")

	twoCauses := reportOf(t, twoCoordinators+"groups: {shop: {node_limit: 4}, bi: {shared_limit: 1}}\nload:\n"+retrying+
		"  report: {group: bi, burst: 2, takes: 1s}")
	require.Contains(t, twoCauses, "429s of load \"web\", by cause: 1 node limit, and 2 that led to a backoff\n")
}

// A multi-search gets 200, whatever becomes of its items.
func TestCausesCountSearchesOrAttemptsButNotRequests(t *testing.T) {
	const limit, panels = "groups: {dash: {node_limit: 2}}\n", "load: {panels: {every: 1s, for: 3s, searches: 10, via: d1, takes: 200ms"
	for _, row := range []struct{ name, file, want string }{
		{"throttled items", limit + panels + ", group: dash}}", ` 24 searches got 429: Group "dash"`},
		{"rejected items", "cluster: {managers: 1, data: 1, workers: 1, queue: 1, indices: {logs: {shards: 1}}}\n" + panels + "}}", ` \d+ searches got 429: d1's search pool`},
		{"retried items", limit + panels + ", group: dash, retry: {attempts: 2, wait: 500ms}}}", ` \d+ attempts got 429: Group "dash"`},
	} {
		t.Run(row.name, func(t *testing.T) { require.Regexp(t, row.want, reportOf(t, row.file)) })
	}
}

func TestBackoffInWhichTheClientGivesUpIsNotCalledARetry(t *testing.T) {
	text := reportOf(t, `cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
load: {app: {group: g, burst: 4, via: m1, takes: 150ms, cancel_after: 500ms, retry: {attempts: 3, wait: 1s, jitter: none}}}`)
	require.Contains(t, text, "4 searches, 3 gave up, 3 backoffs after a 429")
	require.Contains(t, text, " 429 backoffs ")
	require.NotContains(t, text, "retried")
}
