package world_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// twoPermits begins a file with the cheapest cluster, since these runs last minutes.
const twoPermits = "cluster: {managers: 1, data: 1}\ngroups: {g: {node_limit: 2}}\n"

func TestRunWaitsForClientsThatBackOff(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct {
		name, load string
		served     int
		seconds    float64
	}{
		{"exponential", "burst: 20, retry: {attempts: 10, wait: 1s, factor: 2}", 20, 1<<9 - 1},
		{"one long wait", "burst: 3, retry: {attempts: 2, wait: 10m}", 3, 600},
		{"closed load", "clients: 3, for: 10ms, retry: {attempts: 2, wait: 5m}", 3, 300},
		{"multi-search", "burst: 1, searches: 3, retry: {attempts: 2, wait: 5m}", 3, 300},
		{"long waits that are not needed", "burst: 3, retry: {attempts: 100, wait: 1s, factor: 2}", 3, 1},
		{"client gives up first", "burst: 3, cancel_after: 5s, retry: {attempts: 2, wait: 800h}", 2, 65},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, twoPermits+"load: {l: {group: g, via: d1, takes: 50ms, "+c.load+"}}")
			holds(t, r)
			require.Equal(t, c.served, r.Loads["l"].Served)
			require.InDelta(t, c.seconds, r.SimulatedSeconds, 0.5)
		})
	}
}

func TestRetryBeyondTheRunLimitIsInconclusive(t *testing.T) {
	r := run(t, twoPermits+`load:
  never: {group: g, via: d1, burst: 3, retry: {attempts: 2, wait: 800h}}
  late: {group: g, via: m1, burst: 3, retry: {attempts: 2, wait: 5m}}
expect: [load.never.served == 3, load.never.served == 2]`)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, judged(r), "4 run length: inconclusive: load never would retry beyond 744h")
	require.NotContains(t, judged(r), "passed")
	require.Equal(t, 3, r.Loads["late"].Served)
}

func TestRunWaitsForARequestInALongDelay(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ name, delay, steps string }{
		{"search", "coordinator.merge", "{at: 2s, search: a}"},
		{"awaited search", "coordinator.merge", "{at: 2s, search: a}, {after: a, search: b, expect: 200}"},
		{"write", "disk", "{at: 2s, put_group: h, id: a}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			holds(t, run(t, twoPermits+"steps: [{at: 1s, delay: "+c.delay+", node: m1, by: 10m}, "+c.steps+"]\n"+
				"expect: [a.status == 200, a.took >= 10m]"))
		})
	}
}

func TestDelayThatIsNotAwaitedIsNoDeadlock(t *testing.T) {
	r := run(t, "cluster: {managers: 1, data: 1, delays: {coordinator.merge: 1h}}\nsteps: [{at: 2s, search: a}]")
	require.Contains(t, settlesOf(r).Message, "search a, sent to m1 at 2s")
}

func TestDelayBeyondTheRunLimitHidesNoOtherHang(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1, coordinators: 1, delays: {coordinator.merge: 1h}}
steps:
  - {at: 1s, delay: coordinator.state_read, node: m1, by: 800h}
  - {at: 2s, search: a, via: m1}
  - {at: 2s, search: b, via: c1}`)
	require.Equal(t, check.Failed, settlesOf(r).Verdict)
	require.Contains(t, settlesOf(r).Message, "search b, sent to c1 at 2s")
}

func TestDelayBeyondTheRunLimitIsInconclusive(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ name, delay, steps string }{
		{"search", "coordinator.merge, by: 744h", "{at: 2s, search: a}"},
		{"awaited search", "coordinator.merge, by: 800h", "{at: 2s, search: a}, {after: a, search: b, expect: 200}"},
		{"two searches", "coordinator.merge, by: 800h", "{at: 2s, search: a, via: m1}, {at: 2s, search: b, via: m1}"},
		{"write", "disk, by: 800h", "{at: 2s, put_group: h, id: a}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, twoPermits+"steps: [{at: 1s, node: m1, delay: "+c.delay+"}, "+c.steps+"]\nexpect: [a.status == 200]")
			require.Equal(t, check.Inconclusive, r.Verdict, r.Summary)
			require.Equal(t, check.Passed, settlesOf(r).Verdict)
			require.Contains(t, fmt.Sprint(r.Checks), "a delay on m1 outlasts 744h")
		})
	}
}

// hangingLimiter never answers the searches of its node if that is m1, and otherwise throttles them. It grants the
// permits of the last count, whose calls have a user. A run would otherwise go on while it waits for a recovery.
type hangingLimiter struct {
	node string
	held atomic.Int64
}

func (l *hangingLimiter) Acquire(ctx context.Context, _ wlm.Bucket, limit int) (func(), bool) {
	if _, hasUser := wlm.PrincipalFrom(ctx); hasUser && l.held.Load() < int64(limit) {
		l.held.Add(1)
		return func() { l.held.Add(-1) }, true
	}
	if l.node == "m1" {
		<-ctx.Done()
	}
	return nil, false
}

func TestHangingNodeFailsBesideWaitingClients(t *testing.T) {
	testenv.Slow(t)
	const retrying = "l: {group: g, via: d1, burst: 1, retry: {attempts: 100, wait: 1s, factor: 2}}"
	const endless = "l: {group: g, via: d1, burst: 1, retry: {attempts: 2000, wait: 1s}}"
	for _, c := range []struct{ name, text string }{
		{"step", "steps: [{at: 1s, search: stuck, group: g}]\nload: {" + retrying + "}"},
		{"load", "load: {stuck: {group: g, via: m1, burst: 1}, " + retrying + "}"},
		{"awaited step", "steps: [{at: 1s, search: stuck, group: g}, {after: stuck, search: next}]"},
		{"step, endless retries", "steps: [{at: 1s, search: stuck, group: g}]\nload: {" + endless + "}"},
		{"load, endless retries", "load: {stuck: {group: g, via: m1, burst: 1}, " + endless + "}"},
		{"awaited step, endless retries", "steps: [{at: 1s, search: stuck, group: g}, {after: stuck, search: next}]\nload: {" + endless + "}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, twoPermits+c.text, func(o *world.Options) {
				o.Plugin = func(_ context.Context, name string) node.Plugin {
					return node.Plugin{Limiter: &hangingLimiter{node: name}}
				}
			})
			settles := settlesOf(r)
			require.Equal(t, check.Failed, settles.Verdict)
			require.Regexp(t, "requests without a response .*: search stuck.*\nwaiting .*end_test.go:\\d+$", settles.Message)
			require.Less(t, r.SimulatedSeconds, 600.0)
		})
	}
}

func TestAbandonedSearchThatHangsFailsDuringRetries(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1, delays: {coordinator.merge: 700h}}
groups: {g: {node_limit: 1}}
load:
  left: {group: g, via: d1, burst: 1, cancel_after: 1s}
  l: {group: g, via: d1, from: 2s, burst: 2, retry: {attempts: 2000, wait: 1s}}`)
	require.Regexp(t, "without a response [^:]*: search left-0, sent to d1 at [^;]*\n", settlesOf(r).Message)
	require.Less(t, r.SimulatedSeconds, 600.0)
}

func TestLongRequestIsNoHangWhileOthersRetry(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ name, cluster, long string }{
		{"one long search", "", "takes: 10m"},
		{"many shards", ", workers: 1, queue: 5, indices: {logs: {shards: 400}}", "takes: 1s"},
		{"many items", ", latency: 200ms", "searches: 600, max_concurrent: 1, takes: 0s"},
		{"delayed items", ", delays: {datanode.answer: 2s}", "searches: 130, max_concurrent: 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, "cluster: {managers: 1, data: 1"+c.cluster+"}\ngroups: {g: {node_limit: 1}}\n"+
				"steps: [{at: 1s, search: long, group: g, via: m1, "+c.long+", expect: [200, took > 4m]}]\n"+
				"load: {l: {group: g, via: m1, from: 2s, burst: 1, takes: 0s, retry: {attempts: 2000, wait: 10s}}}")
			holds(t, r)
		})
	}
}

func TestClusterSettlesAfterADelayThatNoClientAwaits(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct {
		name, delay string
		want        check.Verdict
		seconds     float64
	}{
		{"lag", "applier.published, by: 3m", check.Passed, 182},
		{"disk", "disk, by: 3m", check.Passed, 182},
		{"beyond the limit on a run's length", "applier.published, by: 800h", check.Inconclusive, 167},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, twoPermits+"steps: [{at: 2s, node: d1, for: 1s, delay: "+c.delay+"}, {at: 2100ms, put_group: h, expect: 200}]")
			require.Equal(t, c.want, r.Verdict, judged(r))
			require.Equal(t, check.Passed, settlesOf(r).Verdict)
			require.InDelta(t, c.seconds, r.SimulatedSeconds, 2)
		})
	}
}

func settlesOf(r *result.Result) result.Check {
	for _, c := range r.Checks {
		if c.Name == string(scenario.Settles) {
			return c
		}
	}
	return result.Check{}
}

func TestStepFollowsARequestBehindAnEndlessFault(t *testing.T) {
	for _, fault := range []string{"delay: coordinator.merge, node: m1", "pause: m1"} {
		r := run(t, twoPermits+`steps:
  - {at: 1s, `+fault+`}
  - {at: 2s, search: a, expect: [took > 4m, took < 241s]}
  - {after: a, at: 30s, delay: coordinator.merge, node: m1}
  - {after: a, at: 30s, search: b, expect: [200, took > 4m]}
  - {after: b, search: c, expect: [200, took < 1s]}`)
		holds(t, r)
		require.Equal(t, []string{"until 4m2.2s; lifted for waiting requests"}, r.StepRows[0].Results)
		var noted []int
		for _, note := range r.Notes {
			if strings.Contains(note.Message, afterLifting) {
				noted = append(noted, note.Line)
			}
		}
		require.Equal(t, []int{6, 8}, noted)
	}
}

const afterLifting = "started only after the faults without an end were lifted"

func TestFaultStaysIfTheAwaitedRequestEndsByItself(t *testing.T) {
	r := run(t, twoPermits+`steps:
  - {at: 1s, delay: coordinator.merge, node: m1, by: 90s, id: slow}
  - {at: 2s, search: a}
  - {after: a, search: b, expect: [200, took > 90s]}
  - {after: b, end: slow}`)
	holds(t, r)
	require.NotContains(t, fmt.Sprint(r.Notes), afterLifting)
}

func TestStepThatWouldEndALiftedFaultIsInconclusive(t *testing.T) {
	r := run(t, twoPermits+`steps:
  - {at: 1s, delay: coordinator.merge, node: m1, id: held}
  - {at: 2s, search: a}
  - {after: a, end: held}`)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, judged(r), "it waits for a, which has not ended during the fault")
}

// Tests may rely on a hold that outlasts their function, such as for the file's own steps.
func TestHoldLastsUntilItsReleaseOrTheEndOfTheRun(t *testing.T) {
	const follower = ", {after: a, search: b, expect: 200}"
	for _, c := range []struct {
		name, moreSteps string
		releaseAt       time.Duration
		seconds         float64
	}{
		{"left behind", "", 0, 61},
		{"left behind, with a step that follows", follower, 0, 241},
		{"released late", follower, 5 * time.Minute, 300},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, err := scenario.Parse("test.yaml", []byte(twoPermits+"steps: [{at: 1s, search: a, expect: 200}"+c.moreSteps+"]"))
			require.NoError(t, err)
			r, err := world.Drive(f, world.Options{}, func(cluster *world.Cluster) {
				require.NoError(t, cluster.Hold("m1", "coordinator.merge", probe.Filter{}))
				if c.releaseAt > 0 {
					time.Sleep(c.releaseAt)
					require.NoError(t, cluster.Release("m1", "coordinator.merge"))
					_, err := cluster.Await(cluster.Context(), "b")
					require.NoError(t, err)
				}
			})
			require.NoError(t, err)
			holds(t, r)
			require.InDelta(t, c.seconds, r.SimulatedSeconds, 0.5)
		})
	}
}

func TestTookEndsWhenTheClientDisconnects(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1, workers: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: busy, takes: 10s}
  - {at: 500ms, search: left, group: g, every: 1500ms, times: 2, expect: took <= 1s}
  - {at: 2s, search: several, searches: 2, expect: took == 1s}
  - {at: 3s, end: left, every: 1s, times: 2}
  - {at: 3s, end: several}
  - {at: 10s, search: throttled, group: g, expect: 429}
  - {after: several, search: next}`)
	holds(t, r)
	require.Regexp(t, "no response after 1s.*sent at 2s", strings.Join(r.StepRows[0].Results, "\n"))
	require.InDelta(t, 11, *r.StepRows[6].At, 0.1, "after waits for the node")
}

func TestLeaveOfAnAbsentNodeWarns(t *testing.T) {
	for _, c := range []struct{ first, want string }{
		{"{at: 1s, crash: d1, for: 5s}", "already down: d1"},
		{"{at: 1s, leave: d1, for: 5s}", "already down: d1"},
		{"{at: 3s, leave: d1, for: 5s}", "already leaving: d1"},
	} {
		r := run(t, twoPermits+"steps: ["+c.first+", {at: 3s, leave: d1}, {at: 15s, search: s, via: d1, expect: 200}]")
		holds(t, r)
		require.Len(t, r.Warnings, 1)
		require.Contains(t, r.Warnings[0].Message, "leave d1 had no effect: "+c.want)
	}
}
