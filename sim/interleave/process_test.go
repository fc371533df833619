package interleave_test

import (
	"context"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

func TestPoolsKeepNothingBetweenSchedulesAndTests(t *testing.T) {
	needHooks(t)
	replies := &sync.Pool{New: func() any { return make(chan int, 1) }}
	timers := &sync.Pool{New: func() any { return time.NewTimer(time.Hour) }}
	call := func() {
		reply, timer := replies.Get().(chan int), timers.Get().(*time.Timer)
		go func() { reply <- 1 }()
		timer.Reset(time.Microsecond)
		<-timer.C
		<-reply
		replies.Put(reply)
		timers.Put(timer)
	}
	explored := func(t *testing.T) {
		t.Parallel()
		interleave.Test(t, interleave.Options{Schedules: 100}, func(testing.TB) { together(call, call) })
	}
	t.Run("explored", explored)
	t.Run("explored", explored)
	t.Run("plain", func(t *testing.T) {
		t.Parallel()
		for range 100 {
			call()
		}
	})
}

func TestFinalizersOfTheBodyNeverRun(t *testing.T) {
	type handle struct{ stop chan int }
	ran := make(chan bool, 100)
	o := explore(t, interleave.Options{Schedules: 10}, func(t testing.TB) {
		h := &handle{make(chan int)}
		runtime.SetFinalizer(h, func(h *handle) { close(h.stop); ran <- true })
		runtime.AddCleanup(new(handle), func(bool) { ran <- true }, true)
		correct(t)
	})
	require.Regexp(t, `(?s)not explored.*finalizers`, o.log, o.failure)

	runtime.SetFinalizer(new(handle), func(*handle) { ran <- false })
	runtime.GC()
	require.False(t, <-ran)
	require.Empty(t, ran)
}

func TestAWorkerOutsideTheBodyIsNamedAndSurvives(t *testing.T) {
	for name, call := range map[string]func(jobs chan func()){
		"channel": func(jobs chan func()) {
			done := make(chan int)
			jobs <- func() { done <- 1 }
			<-done
		},
		"WaitGroup": func(jobs chan func()) {
			var done sync.WaitGroup
			done.Add(1)
			jobs <- func() { time.Sleep(time.Millisecond); done.Done() }
			done.Wait()
		},
	} {
		t.Run(name, func(t *testing.T) {
			jobs := make(chan func())
			defer close(jobs)
			go func() { // the worker
				for job := range jobs {
					job()
				}
			}()
			o := explore(t, defaults, func(t testing.TB) {
				call(jobs)
				correct(t)
			})
			require.Contains(t, o.failure, "started at "+lineWith(t, "the worker"))
			require.Contains(t, o.failure, "start and stop this one inside the test body")
			call(jobs)
		})
	}
}

// A library may keep these in variables that its users cannot reach.
var (
	packageGroup  sync.WaitGroup
	packageGroups = []*sync.WaitGroup{&packageGroup, new(sync.WaitGroup)}
)

func TestAPackageLevelWaitGroupServesEverySchedule(t *testing.T) {
	needHooks(t)
	for _, background := range packageGroups {
		start := func() {
			done := make(chan int)
			background.Go(func() { close(done) })
			<-done
		}
		options := interleave.Options{Schedules: 200}
		interleave.Test(t, options, func(testing.TB) { start() })
		interleave.Test(t, options, func(testing.TB) { start(); background.Wait() })

		// It still works outside a schedule, as in the teardown of a TestMain.
		background.Wait()
		start()
		background.Wait()
	}
}

func TestAPackageLevelContextServesEverySchedule(t *testing.T) {
	needHooks(t)
	for _, usedBefore := range []bool{false, true} {
		root, shutDown := context.WithCancel(context.Background())
		if usedBefore {
			root.Done()
		}
		interleave.Test(t, interleave.Options{Schedules: 200}, func(t testing.TB) {
			ctx, cancel := context.WithCancel(root)
			together(cancel, func() {
				select {
				case <-root.Done():
					t.Error("the root is cancelled")
				case <-ctx.Done():
				}
			})
		})
		shutDown()
		<-root.Done()
	}
}

func TestADeadlockOnAWaitGroupThatOthersUseSaysSo(t *testing.T) {
	var shared sync.WaitGroup
	shared.Add(1) // This is what a parallel test would do.
	o := explore(t, defaults, func(testing.TB) {
		shared.Go(func() {})
		shared.Wait() // the shared group
	})
	o.requireFailure("deadlock")
	require.Regexp(t, `If the WaitGroup .*`+lineWith(t, "the shared group")+`.* cannot be explored`, o.failure)

	o = explore(t, defaults, func(testing.TB) { together(func() { select {} }) })
	o.requireFailure("deadlock")
	require.NotContains(t, o.failure, "cannot be explored")
}

func allStacks() string {
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, 2) // A Builder returns no error.
	return stacks.String()
}

func TestAnExploredContextStillServesOrdinaryBubbles(t *testing.T) {
	needHooks(t)
	exploreWith := func(root context.Context) {
		interleave.Test(t, interleave.Options{Schedules: 5}, func(testing.TB) { together(func() { root.Done() }) })
	}
	for name, wait := range map[string]func(done <-chan struct{}){
		"chan receive": func(done <-chan struct{}) { <-done },
		"select": func(done <-chan struct{}) {
			select {
			case <-done:
			case <-make(chan int):
			}
		},
	} {
		for _, usedBefore := range []bool{false, true} {
			root, shutDown := context.WithCancel(context.Background())
			if usedBefore {
				root.Done()
			}
			exploreWith(root)
			if !usedBefore {
				root.Done()
			}
			// A bubble that took this wait for a durable one would panic with a deadlock.
			go func() {
				defer shutDown()
				for !strings.Contains(allStacks(), "["+name+", synctest bubble") {
					runtime.Gosched()
				}
			}()
			synctest.Test(t, func(*testing.T) { wait(root.Done()) })
		}
	}

	// A bubble that would have created the channel itself still moves its clock.
	root, shutDown := context.WithCancel(context.Background())
	defer shutDown()
	exploreWith(root)
	synctest.Test(t, func(t *testing.T) {
		select {
		case <-root.Done():
			t.Error("the root is cancelled")
		case <-time.After(time.Hour):
		}
	})
}
