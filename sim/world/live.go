package world

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// liveRun replaces the simulated network in [RunLive].
type liveRun struct {
	ctx     context.Context
	network socketNetwork
	clients *socketClients
}

// RunLive is like [Run], but on loopback sockets, Bolt files and the wall clock. The nodes run
// in this process. The seed decides the load, but not the timing. It returns an error if
// [PlayableLive] does, or if ctx ends.
func RunLive(ctx context.Context, f *scenario.File, o Options) (*result.Result, error) {
	start := time.Now()
	if err := PlayableLive(f); err != nil {
		return nil, err
	}
	w, err := prepare(f, o, nil)
	if err != nil {
		return nil, err
	}
	if w.dir, err = os.MkdirTemp("", "wlmsim-run-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(w.dir)
	w.live = &liveRun{ctx: ctx, network: socketNetwork{w: w}, clients: newSocketClients()}
	defer w.live.clients.transport.CloseIdleConnections()
	defer w.live.network.close()
	r := &result.Result{
		About: f.About, File: o.Path, Seed: w.runSeed, Profile: w.file.Profile, Live: true,
		Repeat: repeat(&o, o.Path, w.file.Profile, w.runSeed) + " --live",
	}
	r.Warn(result.StaticWarnings(f.For(w.file.Profile))...)
	r.Warn(engines.Live.Ignored(f, o.Profile)...)
	longestStall := watchStalls()
	err = w.execute(r)
	noteStall(r, longestStall())
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	r.SimulatedSeconds, r.WallSeconds = 0, time.Since(start).Seconds()
	return r, nil
}

// PlayableLive returns [scenario.Faults] with everything in a file that [RunLive] cannot play, or nil.
func PlayableLive(f *scenario.File) error {
	return engines.Live.Check(f, func(k engines.Key) string {
		if k.Name != "link.loss" || k.Value.Float() == 1 {
			return ""
		}
		return fmt.Sprintf("a link step with loss: %v requires the simulated network: a live run supports only latency and partitions (a link with loss: 1)", k.Value)
	})
}

// buildLive is build for a live run. The history's clock stands at 0 until the initial nodes
// have started: the checks take a later start for a disruption, which excuses violations.
func (w *world) buildLive() (err error) {
	if w.search, err = netsim.NewSearch([]byte(player.Mark), nil); err != nil {
		return err
	}
	w.record.checks.Observe(history.Event{Kind: history.Configured}) // a busy machine can delay any message
	var origin atomic.Pointer[time.Time]
	w.record.clock = func() time.Duration {
		if at := origin.Load(); at != nil {
			return time.Since(*at)
		}
		return 0
	}
	if err := w.startMembers(w.file.NodeNames()); err != nil {
		return err
	}
	origin.Store(new(time.Now()))
	if err := w.awaitReady(); err != nil {
		return err
	}
	return w.populate()
}

// callerContext returns the context that interrupts the run. A simulated run has none.
func (w *world) callerContext() context.Context {
	if w.live != nil {
		return w.live.ctx
	}
	return context.Background()
}

// withholdTimed takes back the verdict of an invariant that the wall clock cannot decide.
func withholdTimed(checks []Check) {
	i := slices.IndexFunc(checks, func(c Check) bool { return c.Name == string(scenario.ContextsEnd) })
	checks[i] = Check{Name: checks[i].Name, Verdict: check.NotChecked, Message: "it compares exact times, which requires the simulated clock"}
}
