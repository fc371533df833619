package shipped_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// wideBounds lists expectations whose values vary widely between seeds, each with an assignment
// that removes the cause of what it expects.
var wideBounds = []struct{ file, metric, without string }{
	{"3.10/a-new-owner-that-is-behind-refuses", "load.while.throttled", "steps.1.for=1ns"},
	{"3.10/a-paused-owner-throttles-until-it-is-removed", "load.users.from(55s).throttled", "steps.1.for=1ns"},
	{"3.10/a-release-takes-a-message", "load.exact.throttled", "groups.exact={node_limit: 8}"},
	{"3.10/a-rolling-restart-refuses-while-there-is-room", "load.users.throttled", "groups.g={node_limit: 10, by: username}"},
	{"3.10/a-shared-permit-waits-for-the-pool", "load.shared.latency.p50", "groups.shared={node_limit: 100}"},
	{"3.10/an-owner-that-leaves-forgets-its-permits", "load.after.served", "steps.1.at=30s"},
	{"load/a-full-coordinator-refuses-whole-searches", "load.all.failed", "cluster.queue=5000"},
	{"load/a-paused-node-fills-a-small-limit-despite-replicas", "load.small.during(gc).throttled", "steps.1.pause=m2"},
	{"load/a-retry-storm-locks-the-others-out", "load.beside-storm.throttled_share", "groups.portal.by=username"},
	{"load/a-retry-storm-with-jitter", "load.equal.throttled", "load.equal.retry.jitter=full"},
	{"load/a-skewed-balancer-wastes-the-limit", "load.skewed.throttled_share", "load.skewed.via=[d1, d2, d3]"},
	{"load/without-a-limit-everybody-waits", "load.quiet.latency.p90", "groups.portal={node_limit: 3, by: username}"},
	{"partition/a-lossy-network", "load.crowd.served", "groups.g.node_limit=5"},
}

// A bound must lie outside the spread between seeds, which make soak checks. This test guards against
// the opposite mistake: a bound so wide that it also holds without the limit or fault.
func TestWideBoundsFailWithoutTheirCause(t *testing.T) {
	testenv.Slow(t)
	for _, row := range sampled(wideBounds) {
		for seed := 1; seed <= testenv.Iterations(1, 3); seed++ {
			t.Run(fmt.Sprintf("%s/seed=%d", row.file, seed), func(t *testing.T) {
				t.Parallel()
				r := runScenario(t, row.file+".yaml", "", row.without, fmt.Sprintf("seed=%d", seed))
				failed := slices.ContainsFunc(r.Checks, func(c result.Check) bool {
					return c.Verdict == check.Failed && strings.HasPrefix(c.Name, "expect "+row.metric+" ")
				})
				require.True(t, failed, "no bound on %s fails: %s", row.metric, r.Repeat)
			})
		}
	}
}
