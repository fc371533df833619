package world_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// clientLatency is the constant latency of the generated scenarios. The history has the arrival of a
// search, which is this much after its client has sent it.
const clientLatency = time.Millisecond

// throttledScenario generates two groups with small limits, three loads and two faults.
func throttledScenario(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	profile := pick("3.10", "3.10", "3.10", "submitted", "reviewed")
	text := fmt.Sprintf("profile: %q\nseed: %d\n", profile, random.IntN(1000))
	text += fmt.Sprintf("cluster: {managers: 1, data: 2, coordinators: 2, workers: %s, latency: %v, failure_detection: %s, indices: {logs: {shards: 2}}}\n",
		pick("2", "20"), clientLatency, pick("fast", "opensearch"))
	text += "groups:\n"
	for _, group := range []string{"g", "h"} {
		limits := pick("node_limit: 2", "node_limit: 3")
		if profile == "3.10" {
			limits = pick(limits, "shared_limit: 3", "node_limit: 1, shared_limit: 2")
		}
		text += fmt.Sprintf("  %s: {%s, attribute: %s}\n", group, limits, pick("group", "username"))
	}
	text += "steps:\n"
	for range 2 {
		fault := pick("pause: d1", "pause: c2", "crash: d2", "crash: c2", "link: [c1, rest], loss: 1", "link: [c2, d1], latency: 150ms",
			"delay: shards, node: d1, by: 300ms", "delay: coordinator.merged, node: c1, by: 400ms")
		text += fmt.Sprintf("  - {at: %dms, %s, for: %dms}\n", 200+random.IntN(1500), fault, 200+random.IntN(800))
	}
	extras := []string{"", "", ", retry: {attempts: 3, wait: 90ms}", ", cancel_after: 200ms"}
	if !strings.Contains(text, "pause: c2") { // The history only has a multi-search once its node has resumed.
		extras = append(extras, ", searches: 2")
	}
	text += "load:\n"
	for i, group := range []string{"g", "g", pick("g", "h")} {
		text += fmt.Sprintf("  l%d: {group: %s, users: 2, rate: %s, takes: {mean: %s}, from: %s, for: 2s%s}\n", i, group, pick("10/s", "40/s"),
			pick("50ms", "300ms"), pick("0s", "700ms"), pick(extras...))
	}
	return text
}

// naiveCount has what a replay of the history finds at the 429s of one period, group and cause.
type naiveCount struct {
	throttled               int
	permits, retries, ended map[string]int // The key is the name of a load.
	longest                 map[string]time.Duration
}

type naiveKey struct {
	period       int
	group, cause string
	notOwner     bool // A node that denies being the owner is explained apart from one that is silent.
}

// naiveHolders replays a history. At each 429, it goes through all earlier events to find the permits that
// are held.
func naiveHolders(r *result.Result) map[naiveKey]*naiveCount {
	counts := map[naiveKey]*naiveCount{}
	events := slices.DeleteFunc(slices.Clone(r.History.Events()), func(e history.Event) bool { return e.Kind == history.Message })
	for i, rejected := range events {
		if rejected.Kind != string(probe.Rejected) || hasCrashed(events[:i], rejected) {
			continue
		}
		key := naiveKey{periodOf(r, events, rejected.Search), r.Names[rejected.Group], "node_limit", false}
		var held []history.Event
		reply := slices.IndexFunc(events[:i], func(e history.Event) bool {
			return e.Kind == string(probe.SharedAnswered) && e.Search == rejected.Search
		})
		switch {
		case reply < 0:
		case events[reply].Detail == wlm.SharedFull:
			key.cause = "shared_limit"
			held = heldIn(events[:i], ownerAskedBy(r, rejected), events[reply].Bucket, probe.SharedGrant, probe.SharedReturn)
		case events[reply].Detail == wlm.SharedNotOwner:
			key.cause, key.notOwner = "owner_unavailable", true
		default:
			key.cause = "owner_unavailable"
		}
		held = append(held, heldIn(events[:i], rejected.Node, rejected.Bucket, probe.Acquired, probe.Released)...)
		if counts[key] == nil {
			counts[key] = &naiveCount{0, map[string]int{}, map[string]int{}, map[string]int{}, map[string]time.Duration{}}
		}
		c := counts[key]
		c.throttled++
		for _, acquired := range held {
			load, number, _ := strings.Cut(acquired.Search, "-")
			c.permits[load]++
			c.longest[load] = max(c.longest[load], heldUntil(events[i:], acquired)-acquired.At)
			if strings.Contains(number, ".") {
				c.retries[load]++
			}
			if acquired.Kind == string(probe.SharedGrant) && hasEnded(events[:i], acquired) {
				c.ended[load]++
			}
		}
	}
	return counts
}

// hasCrashed reports whether an event comes from a process that has crashed, and is still winding down.
func hasCrashed(earlier []history.Event, e history.Event) bool {
	return slices.ContainsFunc(earlier, func(crash history.Event) bool {
		return crash.Kind == history.NodeCrashed && crash.Node == e.Node && crash.Incarnation == e.Incarnation
	})
}

// periodOf returns the index of the period in which a client first sent a search.
func periodOf(r *result.Result, events []history.Event, search string) int {
	request := func(name string) string {
		return strings.FieldsFunc(name, func(c rune) bool { return c == '.' || c == '#' })[0]
	}
	first := slices.IndexFunc(events, func(e history.Event) bool {
		return e.Kind == history.RequestSent && request(e.Search) == request(search)
	})
	sent := (events[first].At - clientLatency).Seconds() - r.Timeline.Origin
	after := slices.IndexFunc(r.Timeline.Periods, func(p result.Period) bool { return p.From > sent })
	if after < 0 {
		after = len(r.Timeline.Periods)
	}
	return after - 1
}

// ownerAskedBy returns the node that got the only request of a throttled search.
func ownerAskedBy(r *result.Result, rejected history.Event) string {
	events := r.History.Events()
	i := slices.IndexFunc(events, func(e history.Event) bool { return e.Kind == history.Message && e.Search == rejected.Search })
	return events[i].Node
}

// heldIn returns the events that acquired the permits which a bucket holds after some events.
func heldIn(events []history.Event, node string, bucket uint64, acquire, release probe.Step) (held []history.Event) {
	for i, e := range events {
		switch {
		case e.Node != node:
		case e.Kind == history.NodeCrashed:
			held = nil
		case e.Bucket != bucket:
		case e.Kind == string(acquire) && !hasCrashed(events[:i], e):
			held = append(held, e)
		case e.Kind == string(release):
			held = slices.DeleteFunc(held, func(acquired history.Event) bool { return acquired.Search == e.Search })
		}
	}
	return held
}

// heldUntil returns the time of a permit's release or of the next fault, given the events from a 429 on. If
// neither follows, it returns the time of the 429.
func heldUntil(events []history.Event, acquired history.Event) time.Duration {
	release := probe.Released
	if acquired.Kind == string(probe.SharedGrant) {
		release = probe.SharedReturn
	}
	end := slices.IndexFunc(events, func(e history.Event) bool {
		return e.Kind == history.FaultBegin || e.Kind == string(release) && e.Search == acquired.Search
	})
	return events[max(0, end)].At
}

// hasEnded reports whether the search that was granted a shared permit has no more use for it.
func hasEnded(events []history.Event, grant history.Event) bool {
	asked := slices.IndexFunc(events, func(e history.Event) bool { return e.Kind == string(probe.SharedAsk) && e.Search == grant.Search })
	return hasCrashed(events, events[asked]) || slices.ContainsFunc(events[asked:], func(e history.Event) bool {
		timedOut := e.Kind == string(probe.SharedAnswered) && e.Detail != wlm.SharedGranted
		return e.Search == grant.Search && (timedOut || e.Kind == string(probe.Released))
	})
}

func TestHoldersAgreeWithANaiveCountFromTheHistory(t *testing.T) {
	scenarios := 12
	if testing.Short() {
		scenarios = 3
	}
	seed := testenv.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	compared := 0
	for range scenarios {
		text := throttledScenario(random)
		r := run(t, text, func(o *world.Options) { o.Keep = 1 << 20 })
		want := naiveHolders(r)
		for i, period := range r.Timeline.Periods {
			about := fmt.Sprintf("seed %d, period %v..%v of\n%s", seed, period.From, period.To, text)
			if period.Searches.Throttled() > 0 {
				require.NotEmpty(t, period.FullBuckets, about)
			}
			for _, b := range period.FullBuckets {
				key := naiveKey{i, b.Group, b.Cause, b.OwnerState == "not yet the owner"}
				require.Contains(t, want, key, about)
				requireSameHolders(t, want[key], &b, about)
				delete(want, key)
				compared += len(b.Holders)
			}
		}
		require.Empty(t, want, "these 429s have no explanation; seed %d:\n%s", seed, text)
	}
	require.NotZero(t, compared, "seed %d throttled nothing", seed)
}

func requireSameHolders(t *testing.T, want *naiveCount, got *result.FullBucket, about string) {
	t.Helper()
	require.Equal(t, want.throttled, got.Throttled, about)
	require.Len(t, got.Holders, len(want.permits), about)
	total := 0
	for _, permits := range want.permits {
		total += permits
	}
	for _, h := range got.Holders {
		permits := float64(want.permits[h.Name])
		require.LessOrEqual(t, h.Permits, got.Holders[0].Permits, about)
		require.InDelta(t, permits/float64(want.throttled), h.Permits, 1e-9, about)
		require.InDelta(t, permits/float64(total), h.Share, 1e-9, about)
		require.InDelta(t, float64(want.retries[h.Name])/permits, h.RetryShare, 1e-9, about)
		require.InDelta(t, want.longest[h.Name].Seconds(), h.Longest, 1e-9, about)
		if got.Inspected < got.Throttled { // The waits are from a sample.
			continue
		}
		ended := 0.0
		if i := slices.IndexFunc(h.Waits, func(w result.Wait) bool { return w.Kind == result.WaitEnded }); i >= 0 {
			ended = h.Waits[i].Share
		}
		require.InDelta(t, float64(want.ended[h.Name])/permits, ended, 1e-9, about)
	}
}
