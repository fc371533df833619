package applier_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// after returns the state after n more commands.
func after(t require.TestingT, s *cluster.State, n int) *cluster.State {
	for range n {
		next, err := cluster.Apply(s, &cluster.PutNode{Node: cluster.Node{Name: "d1", ID: fmt.Sprint("id", s.Version())}})
		require.NoError(t, err)
		s = next
	}
	return s
}

// log records events, one per line.
type log struct {
	mu    sync.Mutex
	lines []string
}

func (l *log) add(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, fmt.Sprintf(format, args...))
}

// drain returns the recorded lines and clears the log.
func (l *log) drain() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := strings.Join(l.lines, "\n")
	l.lines = nil
	return text
}

func (l *log) hook() probe.Hook {
	return probe.HookFunc(func(e probe.Event) {
		l.add("step %s v%d %s", e.Step, e.Version, e.Listener)
	})
}

// listener records its calls, with the applier's versions at that time.
func (l *log) listener(name string, a **applier.Applier) applier.Listener {
	return applier.Listener{Name: name, Change: func(prev, next *cluster.State) error {
		l.add("  %s called with %d to %d, state reads %d, applied %d", name, prev.Version(), next.Version(), (*a).State().Version(), (*a).Applied())
		return nil
	}}
}

// listener returns a list with one listener.
func listener(name string, f func(prev, next *cluster.State) error) []applier.Listener {
	return []applier.Listener{{Name: name, Change: f}}
}

// Invariant 1.
func TestTheStepsOfAVersionComeInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l log
		var a *applier.Applier
		a = applier.New(applier.Config{
			Before: []applier.Listener{l.listener("settings", &a), l.listener("more", &a)}, Listeners: []applier.Listener{l.listener("wlm", &a), l.listener("ack", &a)},
			Gate: func(_ context.Context, next *cluster.State, enqueued time.Time) {
				l.add("  gate of %d, enqueued %v ago", next.Version(), time.Since(enqueued))
			},
			Probe: probe.New("m1", l.hook()),
		})
		defer a.Close()
		require.Same(t, cluster.Empty(), a.State())

		require.NoError(t, a.Enqueue(after(t, cluster.Empty(), 3))) // a jump, as after a restore
		synctest.Wait()

		// Before read the old version and Listeners the new one. The applied
		// version changes after the last listener.
		require.Equal(t, strings.TrimPrefix(`
step applier.received v3 
  gate of 3, enqueued 0s ago
step applier.apply v3 settings
  settings called with 0 to 3, state reads 0, applied 0
step applier.apply v3 more
  more called with 0 to 3, state reads 0, applied 0
step applier.published v3 
step applier.notify v3 wlm
  wlm called with 0 to 3, state reads 3, applied 0
step applier.notify v3 ack
  ack called with 0 to 3, state reads 3, applied 0
step applier.notified v3 `, "\n"), l.drain())
		require.EqualValues(t, 3, a.Applied())
	})
}

// Invariant 3: the registration lag.
func TestTheNewStateIsReadableBeforeTheListenersHaveRun(t *testing.T) {
	rows := []struct {
		step   probe.Step
		filter probe.Filter
		called string
	}{
		{probe.ApplierPublished, probe.Filter{}, ""},
		{probe.ApplierNotify, probe.Filter{Listener: "late"}, "early"},
	}

	for _, hold := range rows {
		t.Run(string(hold.step), func(t *testing.T) {
			var holds probe.Holds
			defer holds.Close()
			var l log
			c := applier.Config{Probe: probe.New("m1", &holds)}
			for _, name := range []string{"early", "late"} {
				c.Listeners = append(c.Listeners, listener(name, func(_, _ *cluster.State) error { l.add("%s", name); return nil })...)
			}
			a := applier.New(c)
			defer a.Close()

			one := after(t, cluster.Empty(), 1)
			require.NoError(t, a.Wait(t.Context(), 0))
			require.NoError(t, a.Enqueue(one))
			require.NoError(t, a.Wait(t.Context(), 1))
			l.drain()

			require.NoError(t, holds.Hold(hold.step, hold.filter))
			require.NoError(t, a.Enqueue(after(t, one, 1)))
			require.True(t, holds.Await(t.Context().Done(), hold.step, 1))
			require.EqualValues(t, 2, a.State().Version(), "readable")
			require.EqualValues(t, 1, a.Applied(), "and not applied")
			require.Equal(t, hold.called, l.drain())

			require.True(t, holds.Release(hold.step))
			require.NoError(t, a.Wait(t.Context(), 2))
			require.True(t, strings.HasSuffix(l.drain(), "late"))
		})
	}
}

// Invariant 4.
func TestAFailingListenerIsLoggedAndTheOthersRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		var l log
		logger := slog.New(slog.NewTextHandler(&text, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey || a.Key == "stack" {
				return slog.Attr{}
			}
			return a
		}}))
		fails := func(name string) applier.Listener {
			return applier.Listener{Name: name, Change: func(_, next *cluster.State) error {
				l.add("%s", name)
				if next.Version() == 2 {
					panic("on purpose")
				}
				return errors.New("on purpose")
			}}
		}

		var a *applier.Applier
		a = applier.New(applier.Config{
			Before: []applier.Listener{fails("settings"), l.listener("more", &a)}, Listeners: []applier.Listener{fails("wlm"), l.listener("ack", &a)}, Log: logger,
		})
		defer a.Close()

		s := after(t, cluster.Empty(), 1)
		require.NoError(t, a.Enqueue(s))
		require.NoError(t, a.Enqueue(after(t, s, 1)))
		require.NoError(t, a.Wait(t.Context(), 2))

		require.Equal(t, strings.TrimPrefix(`
settings
  more called with 0 to 1, state reads 0, applied 0
wlm
  ack called with 0 to 1, state reads 1, applied 0
settings
  more called with 1 to 2, state reads 1, applied 1
wlm
  ack called with 1 to 2, state reads 2, applied 1`, "\n"), l.drain())
		require.Equal(t, strings.TrimPrefix(`
level=ERROR msg="a cluster state listener failed" listener=settings version=1 error="on purpose"
level=ERROR msg="a cluster state listener failed" listener=wlm version=1 error="on purpose"
level=ERROR msg="a cluster state listener panicked" listener=settings version=2 panic="on purpose"
level=ERROR msg="a cluster state listener panicked" listener=wlm version=2 panic="on purpose"
`, "\n"), text.String())
	})
}

// Invariants 3 and 5.
func TestEnqueueFailsWhenTheQueueIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var applied log
		a := applier.New(applier.Config{Queue: 3, Listeners: listener("slow", func(_, next *cluster.State) error {
			time.Sleep(time.Minute)
			applied.add("%d", next.Version())
			return nil
		})})
		defer a.Close()

		s := after(t, cluster.Empty(), 1)
		require.NoError(t, a.Enqueue(s))
		synctest.Wait() // the listener is called with version 1
		for range 3 {
			s = after(t, s, 1)
			require.NoError(t, a.Enqueue(s))
		}

		err := a.Enqueue(after(t, s, 1))
		require.ErrorIs(t, err, applier.ErrQueueFull)
		require.EqualError(t, err, "enqueue version 5: the applier's queue is full: 3 versions are pending; version 0 is applied")

		require.NoError(t, a.Wait(t.Context(), 4))
		require.Equal(t, "1\n2\n3\n4", applied.drain(), "the rejected version was not queued")

		require.NoError(t, a.Enqueue(after(t, s, 1)), "it can be enqueued again")
		require.NoError(t, a.Wait(t.Context(), 5))
	})
}

// Invariant 2.
func TestAVersionThatIsNotNewerIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var changes log
		a := applier.New(applier.Config{Listeners: listener("all", func(prev, next *cluster.State) error {
			changes.add("%d to %d", prev.Version(), next.Version())
			return nil
		})})
		defer a.Close()
		one := after(t, cluster.Empty(), 1)
		two := after(t, one, 1)

		for _, s := range []*cluster.State{one, two, one, two, after(t, two, 5), two} {
			require.NoError(t, a.Enqueue(s))
		}
		require.NoError(t, a.Wait(t.Context(), 7))

		require.Equal(t, "0 to 1\n1 to 2\n2 to 7", changes.drain())
	})
}

func TestWaitEndsWithItsVersionItsContextOrTheApplier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := applier.New(applier.Config{})
		one := after(t, cluster.Empty(), 1)
		require.NoError(t, a.Enqueue(one))
		require.NoError(t, a.Wait(t.Context(), 1))
		require.NoError(t, a.Wait(t.Context(), 0), "applied long ago")

		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errors.New("publish timeout"))
		defer cancel()
		require.EqualError(t, a.Wait(ctx, 2), "wait for version 2, version 1 is applied: publish timeout")

		answers := make(chan error)
		for _, version := range []uint64{2, 3, 4, 9} {
			go func() { answers <- a.Wait(t.Context(), version) }()
		}
		synctest.Wait()

		require.NoError(t, a.Enqueue(after(t, one, 2))) // skips 2, and wakes the waiters for 2 and 3
		require.NoError(t, <-answers)
		require.NoError(t, <-answers)

		a.Close()
		require.ErrorIs(t, <-answers, applier.ErrClosed)
		require.ErrorIs(t, <-answers, applier.ErrClosed)
		require.ErrorIs(t, a.Wait(t.Context(), 9), applier.ErrClosed)
		require.ErrorIs(t, a.Enqueue(after(t, one, 5)), applier.ErrClosed)
		require.EqualValues(t, 3, a.State().Version(), "the state stays readable")
	})
}

// Invariant 6, at each step.
func TestCloseFinishesTheCurrentVersion(t *testing.T) {
	rows := []struct {
		step    probe.Step
		applied uint64 // of two versions that wait
	}{
		{probe.ApplierReceived, 0}, // not started yet
		{probe.ApplierApply, 1},
		{probe.ApplierPublished, 1},
		{probe.ApplierNotify, 1},
		{probe.ApplierNotified, 1},
	}

	for _, row := range rows {
		t.Run(string(row.step), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var holds probe.Holds
				nothing := func(_, _ *cluster.State) error { return nil }
				a := applier.New(applier.Config{Before: listener("settings", nothing), Listeners: listener("wlm", nothing), Probe: probe.New("m1", &holds)})

				require.NoError(t, holds.Hold(row.step, probe.Filter{}))
				one := after(t, cluster.Empty(), 1)
				require.NoError(t, a.Enqueue(one))
				require.NoError(t, a.Enqueue(after(t, one, 1)))
				synctest.Wait()

				closed := make(chan struct{})
				go func() { defer close(closed); a.Close() }()
				synctest.Wait()
				select {
				case <-closed:
					t.Fatal("Close returned while the goroutine was held")
				default:
				}

				holds.Close()
				<-closed
				require.Equal(t, row.applied, a.Applied())
				require.Equal(t, row.applied, a.State().Version())
			})
		})
	}
}

// The time does not depend on how long earlier versions take.
func TestTheGateGetsTheTimeWhenItsVersionWasEnqueued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l log
		a := applier.New(applier.Config{
			Gate: func(_ context.Context, next *cluster.State, enqueued time.Time) {
				l.add("%d after %v", next.Version(), time.Since(enqueued))
			},
			Listeners: listener("slow", func(_, _ *cluster.State) error {
				time.Sleep(time.Minute)
				return nil
			}),
		})
		defer a.Close()

		s := after(t, cluster.Empty(), 1)
		require.NoError(t, a.Enqueue(s))
		time.Sleep(20 * time.Second)
		for range 2 {
			s = after(t, s, 1)
			require.NoError(t, a.Enqueue(s))
		}
		require.NoError(t, a.Wait(t.Context(), 3))

		require.Equal(t, "1 after 0s\n2 after 40s\n3 after 1m40s", l.drain())
	})
}

// Its version is not published.
func TestCloseCancelsTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := applier.New(applier.Config{Gate: func(ctx context.Context, _ *cluster.State, _ time.Time) { <-ctx.Done() }})

		require.NoError(t, a.Enqueue(after(t, cluster.Empty(), 1)))
		synctest.Wait()

		a.Close()
		require.Zero(t, a.State().Version())
	})
}

func TestCloseMayBeCalledTwice(t *testing.T) {
	a := applier.New(applier.Config{})
	a.Close()
	a.Close()
	require.Zero(t, a.State().Version())
}

// A test's FailNow in a listener does this.
func TestWaitReturnsIfAListenerEndsTheGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := applier.New(applier.Config{Listeners: listener("exits", func(_, _ *cluster.State) error { runtime.Goexit(); return nil })})
		require.NoError(t, a.Enqueue(after(t, cluster.Empty(), 1)))
		require.ErrorIs(t, a.Wait(t.Context(), 1), applier.ErrClosed)
		a.Close()
	})
}

// Invariants 2 and 3, for the race detector.
func TestReadersNeverSeeAVersionGoBack(t *testing.T) {
	a := applier.New(applier.Config{Listeners: listener("busy", func(_, _ *cluster.State) error { return nil })})
	defer a.Close()

	const versions = 100
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for last := uint64(0); last < versions; runtime.Gosched() {
				applied, version := a.Applied(), a.State().Version()
				if version < last || version < applied {
					t.Errorf("read version %d after %d with %d applied", version, last, applied)
					return
				}
				last = version
			}
		})
		readers.Go(func() {
			for v := uint64(1); v <= versions; v++ {
				if err := a.Wait(t.Context(), v); err != nil || a.State().Version() < v {
					t.Errorf("wait for %d: %v, state %d", v, err, a.State().Version())
					return
				}
			}
		})
	}

	s := cluster.Empty()
	for range versions {
		s = after(t, s, 1)
		require.NoError(t, a.Enqueue(s))
	}
	readers.Wait()
}

// With random versions, repeats, queue sizes and holds.
func TestTheApplierAgreesWithANaiveModel(t *testing.T) {
	states := []*cluster.State{cluster.Empty()}
	for range 60 {
		states = append(states, after(t, states[len(states)-1], 1))
	}

	seed := testenv.Seed(t)
	rapid.Check(t, func(rt *rapid.T) {
		defer synctest.Guard(seed)()
		rapid.SyncTest(rt, func(rt *rapid.T) { applierModel(rt, states) })
	})
}

func applierModel(t *rapid.T, states []*cluster.State) {
	bound := rapid.IntRange(1, 4).Draw(t, "bound")
	var holds probe.Holds
	seen := []uint64{0}
	a := applier.New(applier.Config{Queue: bound, Probe: probe.New("m1", &holds), Listeners: listener("all", func(prev, next *cluster.State) error {
		if seen[len(seen)-1] != prev.Version() {
			seen = append(seen, prev.Version()) // shows as a difference
		}
		seen = append(seen, next.Version())
		return nil
	})})
	defer func() { holds.Close(); a.Close() }()

	// The model: the versions that the listener got, those that wait, the last
	// enqueued one, and whether one is held.
	notified, waiting, last, held := []uint64{0}, []uint64{}, uint64(0), false
	published := uint64(0)

	for range rapid.IntRange(1, 30).Draw(t, "actions") {
		switch rapid.IntRange(0, 4).Draw(t, "action") {
		case 0:
			if !held {
				require.NoError(t, holds.Hold(probe.ApplierPublished, probe.Filter{}))
				held = true
			}
		case 1:
			holds.Release(probe.ApplierPublished)
			held = false
			if published != notified[len(notified)-1] {
				notified = append(notified, published)
			}
			notified = append(notified, waiting...)
			published, waiting = notified[len(notified)-1], nil
		default:
			version := rapid.Uint64Range(0, uint64(len(states)-1)).Draw(t, "version")
			version = min(version, last+3)
			err := a.Enqueue(states[version])
			switch {
			case version <= last:
				require.NoError(t, err)
			case len(waiting) == bound:
				require.ErrorIs(t, err, applier.ErrQueueFull)
			default:
				require.NoError(t, err)
				last = version
				switch {
				case !held:
					published, notified = version, append(notified, version)
				case published == notified[len(notified)-1]: // no version is parked yet
					published = version
				default:
					waiting = append(waiting, version)
				}
			}
		}

		synctest.Wait()
		require.Equal(t, notified, seen)
		require.Equal(t, published, a.State().Version())
		require.Equal(t, notified[len(notified)-1], a.Applied())
	}
}
