package simtest_test

import (
	"context"
	"log/slog"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// oneSlot is a correct limiter for a limit of 1. It calls wait before it decides.
type oneSlot struct {
	wait func()
	held atomic.Bool
}

func (l *oneSlot) Acquire(context.Context, wlm.Bucket, int) (release func(), ok bool) {
	l.wait()
	return func() { l.held.Store(false) }, l.held.CompareAndSwap(false, true)
}

func withOneSlot(wait func()) simtest.Options {
	return simtest.Options{
		Scenario: limitOfOne,
		Plugin:   func(context.Context, string) simtest.Plugin { return simtest.Plugin{Limiter: &oneSlot{wait: wait}} },
	}
}

func failsAfterOneSearch(t testing.TB, n *simtest.SingleNode) {
	n.Search(slow).Wait()
	t.Fail()
}

type alarm chan struct{}

func (a alarm) ring() { close(a) }

// The stack of these timers has no line of the plugin.
func TestPluginTableShowsThePluginsTimers(t *testing.T) {
	for _, row := range []struct {
		name string
		wait func()
	}{
		{"Broadcast", func() {
			cond := sync.NewCond(new(sync.Mutex))
			cond.L.Lock()
			time.AfterFunc(time.Second, cond.Broadcast)
			cond.Wait()
		}},
		{"cancel", func() {
			ctx, cancel := context.WithCancel(context.Background())
			time.AfterFunc(time.Second, cancel)
			<-ctx.Done()
		}},
		{"method value", func() {
			a := make(alarm)
			time.AfterFunc(time.Second, a.ring)
			<-a
		}},
		{"WithTimeout", func() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			<-ctx.Done()
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			failure := interleaved(t, interleave.Options{}, withOneSlot(row.wait), failsAfterOneSearch)
			require.Regexp(t, `starts \(created by a timer( of package \w+)?\)\n`, failure)
			require.NotRegexp(t, ` at (wlm|coordinator|datanode)/`, failure)
		})
	}
}

func TestPluginTableShowsTheTestsReads(t *testing.T) {
	o := withOneSlot(func() {})
	failure := interleaved(t, interleave.Options{}, o, func(t testing.TB, n *simtest.SingleNode) {
		n.Search(slow).Wait()
		n.Permits("g")
		n.Stats("g")
		n.GetGroups()
		t.Fail()
	})
	require.Regexp(t, `(?s)SingleNode.Permits at .*SingleNode.Stats at .*SingleNode.GetGroups at `, failure)
	require.NotContains(t, failure, "PendingSearch.Wait")
}

func TestPluginTableShowsAReadWhileASearchIsPreempted(t *testing.T) {
	var asked *atomic.Bool
	o := withOneSlot(func() { asked.Store(true) })
	failure := interleaved(t, interleave.Options{}, o, func(t testing.TB, n *simtest.SingleNode) {
		asked = new(atomic.Bool)
		n.Search(slow)
		if asked.Load() && n.Permits("g").Held == 0 {
			t.Fail()
		}
	})
	require.Regexp(t, `(?s)preempted before .*SingleNode.Permits at `, failure)
}

func TestPluginTableLabelsAcquireAndRelease(t *testing.T) {
	// The limiter acquires and releases on the same line, so only the label tells its rows apart.
	add := func(held *atomic.Int32, n int32) { held.Add(n) }
	var held *atomic.Int32
	acquire := func(context.Context, wlm.Bucket, int) (func(), bool) {
		go func() { held.Load() }()
		add(held, 1)
		return func() { add(held, -1) }, true
	}
	o := simtest.Options{Scenario: limitOfOne, Plugin: func(context.Context, string) simtest.Plugin {
		held = new(atomic.Int32)
		return simtest.Plugin{Limiter: limiterFunc(acquire)}
	}}
	failure := interleaved(t, interleave.Options{}, o, failsAfterOneSearch)

	var labelled []string
	for _, m := range regexp.MustCompile(`(\S+) at \S+ (\(in Acquire\)|\(in release\))`).FindAllStringSubmatch(failure, -1) {
		labelled = append(labelled, m[1]+" "+m[2])
	}
	require.Equal(t, []string{"atomic.Int32.Add (in Acquire)", "atomic.Int32.Add (in release)"}, labelled, failure)
	require.Regexp(t, `(?s)starts \(created by the go statement at \S+\n.*Int32.Load at \S+\n`, failure, "the limiter's own goroutine")
}

func TestPluginTableLabelsAPreemptionOnlyInTheLimiter(t *testing.T) {
	for _, row := range []struct {
		name     string
		acquired bool
		want     string
	}{
		{"in the limiter", false, `preempted before atomic.Bool.CompareAndSwap at\s+\S+\s+\(in Acquire\)\n`},
		{"in its caller", true, `preempted before \S+ at wlm/limiter.go:\d+\n`},
	} {
		t.Run(row.name, func(t *testing.T) {
			body := func(t testing.TB) {
				var called atomic.Bool
				l := &oneSlot{wait: func() { called.Store(true) }}
				plugin := func(context.Context, string) simtest.Plugin { return simtest.Plugin{Limiter: l} }
				n := simtest.Node(t, simtest.Options{Scenario: limitOfOne, Plugin: plugin})
				n.Search(slow)
				if called.Load() && l.held.Load() == row.acquired && n.Permits("g").Held == 0 {
					t.Fail()
				}
			}
			failure := interleavedBody(t, interleave.Options{}, body).text
			require.Regexp(t, row.want, failure)

			t.Setenv(gotest.ScheduleVariable, replayed.FindStringSubmatch(failure)[1])
			require.Regexp(t, row.want, interleavedBody(t, interleave.Options{}, body).text)
		})
	}
}

// lockingHandler is a log handler that takes a step whenever the node considers logging.
type lockingHandler struct {
	slog.Handler
	mu *sync.Mutex
}

func (h lockingHandler) WithAttrs([]slog.Attr) slog.Handler { return h }

func (h lockingHandler) Enabled(context.Context, slog.Level) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return false
}

func TestLogHandlerIsNoPlugin(t *testing.T) {
	o := simtest.Options{
		Scenario: "cluster: {workers: 1, queue: 1, indices: {logs: {shards: 3}}}", // The node logs that its queue is full.
		Log:      slog.New(lockingHandler{slog.DiscardHandler, new(sync.Mutex)}),
	}
	failure := interleaved(t, interleave.Options{}, o, func(t testing.TB, n *simtest.SingleNode) {
		n.Search(simtest.Search{Takes: time.Second}).Wait()
		t.Fail()
	})
	require.Contains(t, failure, "Mutex.Lock at simtest/plugin_table_test.go")
	require.Regexp(t, `(?s) at applier/.*….* at coordinator/`, failure)
}
