package threads_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

const (
	lag      = "delay: applier.published, node: d1"
	outage   = "at: 1s, crash: d1, for: 4s"
	update   = "at: 2s, put_group: a, node_limit: 1"
	d1IsDown = "at: 8s, search: s, via: d1, expect: 0"
	d1IsSlow = "at: 6s, search: s, via: d1, expect: took > 2s"
)

// withSteps returns the options for a small cluster.
func withSteps(steps ...string) simtest.Options {
	text := "cluster: {managers: 1, data: 2}\ngroups: {g: {node_limit: 1}}\nsteps: [{%s}]"
	return simtest.Options{Scenario: fmt.Sprintf(text, strings.Join(steps, "}, {")), FailOnWarning: true}
}

// play returns the result of steps that need not pass.
func play(t *testing.T, steps ...string) *result.Result {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte(withSteps(steps...).Scenario))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	return r
}

// A fault that is lost fails an expectation, cannot start, or gets a warning.
func TestFaultStartsAsAnotherEnds(t *testing.T) {
	const (
		nextLag  = "at: 5s, for: 4s, " + lag
		nextStep = "at: 5s, delay: applier.notified, node: d1, for: 4s"
	)
	for _, row := range testenv.Sample([]struct {
		name  string
		steps []string
	}{
		{"hold at a restart", []string{outage, update, nextLag}},
		{"hold below an end", []string{"at: 1s, crash: d1, id: c", update, "at: 5s, end: c", nextLag}},
		{"hold after a leave", []string{"at: 1s, leave: d1, for: 4s", update, nextLag}},
		{"hold on all", []string{outage, update, "at: 5s, delay: applier.published, node: all, for: 4s"}},
		{"two lags", []string{"at: 1s, for: 4s, " + lag, update, nextLag, "at: 6s, put_group: b, node_limit: 1"}},
		{"two lags and a queued update", []string{"at: 1s, for: 4s, " + lag, update, "at: 3s, put_group: b, node_limit: 1", nextLag}},
		{"crash loop", []string{outage + ", every: 4s, times: 3", d1IsDown}},
		{"crash of all", []string{"at: 1s, crash: d1", "at: 5s, end: all crashes", "at: 5s, crash: all, for: 4s", d1IsDown}},
		{"pause of all", []string{outage, "at: 5s, pause: all, for: 4s", d1IsSlow}},
		{"leave", []string{outage, "at: 5s, leave: d1, for: 4s", d1IsDown}},
		{"leave after a leave", []string{"at: 1s, leave: d1, for: 4s", "at: 5s, leave: d1, for: 4s", d1IsDown}},
		{"next step, while a pause waits for a restart", []string{
			"at: 1s, delay: wlm.acquired, node: d1, id: h",
			"at: 1s, crash: d2, id: c",
			"at: 2s, search: s, group: g, via: d1, expect: took > 5s",
			"at: 4s, end: c",
			"at: 4s, end: h",
			"at: 4s, pause: d2, for: 1s",
			"at: 4s, delay: coordinator.fanned_out, node: d1, for: 4s",
		}},
		{"next step, below a second hold of the first", []string{
			"at: 1s, delay: wlm.acquired, node: d1, for: 3s",
			"at: 1s, crash: d2, for: 3s",
			"at: 2s, search: s, group: g, via: d1, expect: took > 5s",
			"at: 4s, delay: wlm.acquired, node: d1, for: 1s, allow_no_effect: true",
			"at: 4s, pause: d2, for: 1s",
			"at: 4s, delay: coordinator.fanned_out, node: d1, for: 4s",
		}},
		{"next step below an end", []string{"at: 1s, id: h, " + lag, update, "at: 5s, end: h", nextStep}},
		{"next step after a duration", []string{"at: 1s, for: 4s, " + lag, update, nextStep}},
		{"a hold that left the node out ends too", []string{
			"at: 1s, crash: d1, id: c",
			"at: 1s, delay: wlm.acquired, node: all, id: h, allow_no_effect: true",
			"at: 5s, end: c",
			"at: 5s, pause: d1, for: 4s",
			"at: 5s, end: h",
			d1IsSlow,
		}},
		{"pause after a full disk", []string{
			"at: 1s, fail: disk, node: m1, for: 4s",
			update + ", allow_no_effect: true",
			"at: 5s, pause: m1, for: 4s",
			"at: 6s, search: s, via: m1, expect: took > 2s",
		}},
	}) {
		t.Run(row.name, func(t *testing.T) {
			for _, detection := range testenv.Sample([]string{"fast", "opensearch"}) {
				o := withSteps(row.steps...)
				o.Set = []string{"cluster.failure_detection=" + detection}
				simtest.Run(t, o, nil)
			}
		})
	}
}

// A live step starts a little late, and so does the timer of its end.
func TestLiveFaultStartsAsAnotherEnds(t *testing.T) {
	testenv.Slow(t)
	const thrice = ", for: 50ms, every: 50ms, times: 3"
	text := withSteps("at: 0s, crash: d1"+thrice, "at: 150ms, "+lag+thrice).Scenario
	f, err := scenario.Parse("test.yaml", []byte(text), "cluster.failure_detection=opensearch")
	require.NoError(t, err)
	r, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict, r.Summary)
	require.NotContains(t, fmt.Sprint(r.Notes), "missed node")
}

// Steps that follow the same step share their instants, whichever is written first.
func TestLiveTieAfterAStep(t *testing.T) {
	testenv.Slow(t)
	text := withSteps("at: 0s, search: s", "after: s, at: 50ms, for: 50ms, "+lag, "after: s, crash: d1, for: 50ms").Scenario
	f, err := scenario.Parse("test.yaml", []byte(text), "cluster.failure_detection=opensearch")
	require.NoError(t, err)
	r, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict, r.Summary)
}

// On a very busy machine, the first leave can outlast its duration. The second is then skipped, and the test shows less.
func TestLiveNodeLeavesAsItReturns(t *testing.T) {
	testenv.Slow(t)
	text := withSteps("at: 0s, leave: d1, for: 2s", "at: 2s, leave: d1, for: 100ms").Scenario
	f, err := scenario.Parse("test.yaml", []byte(text), "cluster.failure_detection=opensearch")
	require.NoError(t, err)
	r, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict, r.Summary)
	require.NotContains(t, fmt.Sprint(r.Warnings), "may still be in the cluster state")
}

func TestGoTestHoldsAsAFaultEnds(t *testing.T) {
	for _, first := range []string{"crash: d1", lag} {
		simtest.Run(t, withSteps(update, "at: 3s, put_group: b, node_limit: 1"), func(c *simtest.Cluster) {
			c.Begin(first + ", for: 5s")
			time.Sleep(5 * time.Second)
			c.Hold("d1", probe.ApplierPublished, probe.Filter{})
			c.Begin("put_group: c, node_limit: 1")
			c.AwaitHeld("d1", probe.ApplierPublished, 1)
			c.Release("d1", probe.ApplierPublished)
		})
	}
}

func TestHoldBeforeTheEndCannotStart(t *testing.T) {
	for _, row := range testenv.Sample([]struct {
		why   string
		steps []string
	}{
		{"node d1 is down", []string{"at: 1s, crash: d1, id: c", "at: 5s, " + lag, "at: 5s, end: c"}},
		{"node d1 is down", []string{outage, "at: 4999ms, " + lag}},
		{"is already held: release it first", []string{"at: 1s, id: h, " + lag, "at: 5s, " + lag, "at: 5s, end: h"}},
		{"is already held: release it first", []string{"at: 1s, for: 4s, " + lag, "at: 4999ms, " + lag}},
	}) {
		r := play(t, row.steps...)
		require.Equal(t, check.Inconclusive, r.Verdict, row.steps)
		require.Contains(t, fmt.Sprint(r.Checks), row.why)
	}
}

func TestSecondHoldThatBlocksNobodyWarns(t *testing.T) {
	const hold = "delay: wlm.acquired, node: d1, for: 2s"
	r := play(t, "at: 1s, "+hold, "at: 2s, search: s, group: g, via: d1", "at: 3s, "+hold)
	require.Equal(t, check.Passed, r.Verdict)
	require.Contains(t, fmt.Sprint(r.Warnings), "had no effect: nothing reached this step")
}

func TestExpectationSeesTheStateBeforeAnEnd(t *testing.T) {
	if !exact.Enabled {
		t.Skip("the two race, except in the deterministic build")
	}
	simtest.Run(t, withSteps(
		"at: 1s, delay: coordinator.merged, node: d1, for: 4s",
		"at: 2s, search: s, group: g, via: d1",
		"at: 5s, expect: permits.d1.g.held == 1",
	), nil)
}

func TestSlowRestartIsReportedAndDelaysNoStep(t *testing.T) {
	for _, next := range testenv.Sample([]string{"crash: all", "pause: all"}) {
		o := withSteps(outage)
		var hasStarted atomic.Bool
		o.Plugin = func(_ context.Context, node string) simtest.Plugin {
			if node == "d1" && hasStarted.Swap(true) {
				time.Sleep(time.Second)
			}
			return simtest.Plugin{}
		}
		r := simtest.Run(t, o, func(c *simtest.Cluster) {
			time.Sleep(5 * time.Second)
			c.Begin(next + ", for: 2s")
			require.Equal(t, 5*time.Second+time.Nanosecond, c.Now())
		})
		require.Contains(t, fmt.Sprint(r.Notes), "missed node d1, whose restart was due")
	}
}

func TestBlockedLeaveIsReportedAndDelaysNoStep(t *testing.T) {
	o := withSteps("at: 1s, delay: cluster.proposed, node: m1, for: 3s", "at: 1s, leave: d1, for: 1s, every: 1s, times: 2")
	r := simtest.Run(t, o, func(c *simtest.Cluster) {
		time.Sleep(2 * time.Second)
		c.Begin("pause: d1, for: 1ms")
		require.Equal(t, 2*time.Second, c.Now())
	})
	require.Contains(t, fmt.Sprint(r.Notes), "leave d1 missed node d1")
}
