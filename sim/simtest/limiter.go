package simtest

import (
	"context"
	"math"
	"testing"

	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/simtest/internal/limitersuite"
)

// LimiterOptions configure [TestLimiter]. The zero value suits a limiter that grants every free permit.
type LimiterOptions struct {
	// HoldsBack says that the limiter denies or delays searches on purpose although their bucket has room, as an
	// adaptive limiter, a rate limiter or one with a second limit does. It must still recover when the load is light.
	HoldsBack bool
	// Effort multiplies the number of generated cases. Zero means 1.
	Effort float64
	// Reset, if set, is called before each case. It should create afresh whatever outlives a node, such as a fake
	// database and its goroutines. ctx ends with the case.
	Reset func(ctx context.Context)
	// IgnoreLeaks lists the plugin's goroutines that cannot be stopped; see [interleave.Options].
	IgnoreLeaks []string
}

// TestLimiter checks a plugin's limiter in thousands of small cases, many of them under many schedules. The guide
// docs/go-races.md lists the rules that a limiter must keep. The test needs the hooks of package interleave:
//
//	func TestMain(m *testing.M) { interleave.Main(m) }
//
//	func TestQueue(t *testing.T) {
//		simtest.TestLimiter(t, func(ctx context.Context, node string) simtest.Plugin {
//			return simtest.Plugin{Limiter: newQueue(ctx)}
//		}, simtest.LimiterOptions{})
//	}
//
// plugin is like [Options.Plugin], and must create a new limiter in each call. The first failure ends the test. Its
// report names the broken rule, shows the events, and has the command that replays them. The environment variable
// [SeedVariable] selects other cases.
func TestLimiter(t testing.TB, plugin func(ctx context.Context, node string) Plugin, o LimiterOptions) {
	t.Helper()
	seed, _, err := seedOfEnvironment()
	switch {
	case err != nil:
		t.Fatalf("simtest: %v", err)
	case plugin == nil:
		t.Fatal("simtest: TestLimiter needs a function that returns the plugin")
	case o.Effort < 0 || math.IsNaN(o.Effort) || math.IsInf(o.Effort, 0):
		t.Fatalf("simtest: LimiterOptions.Effort is %v: want a positive number, or 0 for 1", o.Effort)
	}
	limitersuite.Run(t, limitersuite.Config{
		Plugin: func(ctx context.Context, name string) node.Plugin { return node.Plugin(plugin(ctx, name)) },
		Seed:   seed, HoldsBack: o.HoldsBack, Effort: o.Effort, Reset: o.Reset, IgnoreLeaks: o.IgnoreLeaks,
	})
}
