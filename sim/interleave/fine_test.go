package interleave_test

import (
	"context"
	"encoding/json"
	"expvar"
	"fmt"
	"io"
	"log"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/interleave/testdata/plain/counter"
)

// sink discards its input. Loggers recognize io.Discard, and then take no lock.
type sink struct{}

func (sink) Write(p []byte) (int, error) { return len(p), nil }

// requireReplay checks that the schedule of a failure gives the same report.
func requireReplay(t *testing.T, options interleave.Options, body func(testing.TB), found *outcome) {
	t.Helper()
	t.Setenv("WLMSIM_SCHEDULE", found.schedule())
	replayed := explore(t, options, body)
	require.NotContains(t, replayed.log, "warning")
	require.Contains(t, replayed.failure, "found in schedule 2\n")
	require.Equal(t, withoutCount(found.failure), withoutCount(replayed.failure))
}

// Each of these bodies can fail on Go's own scheduler, and passes the other searches.
func TestFineSchedulesFindAndReplayFailures(t *testing.T) {
	for name, c := range map[string]struct {
		kind string
		body func(testing.TB)
	}{
		"before reflect.Select": {"failed assertion", func(t testing.TB) {
			ch := make(chan int, 1)
			cases := []reflect.SelectCase{{Dir: reflect.SelectSend, Chan: reflect.ValueOf(ch), Send: reflect.ValueOf(1)}, {Dir: reflect.SelectDefault}}
			publish := func() {
				if len(ch) == 0 {
					chosen, _, _ := reflect.Select(cases)
					assert.Zero(t, chosen)
				}
			}
			together(publish, publish)
		}},
		"before a call on a closed connection": {"failed assertion", func(t testing.TB) {
			conn, peer := net.Pipe()
			defer peer.Close()
			var closed atomic.Bool
			together(func() { closed.Store(true); conn.Close() }, func() {
				if !closed.Load() {
					assert.NoError(t, conn.SetDeadline(time.Time{}))
				}
			})
		}},
		"before a write to a closed file": {"failed assertion", func(t testing.TB) {
			file, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
			require.NoError(t, err)
			var closed atomic.Bool
			together(func() { closed.Store(true); file.Close() }, func() {
				if !closed.Load() {
					_, err := file.WriteString("line")
					assert.NoError(t, err)
				}
			})
		}},
		"between calls that begin in a sync.Map": {"failed assertion", func(t testing.TB) {
			var metrics expvar.Map
			var created atomic.Int32
			register := func() {
				if metrics.Get("requests") == nil {
					metrics.Set("requests", new(expvar.Int))
					created.Add(1)
				}
			}
			together(register, register)
			assert.EqualValues(t, 1, created.Load())
		}},
		"locks in the order of a map": {"deadlock", func(testing.TB) {
			accounts := map[string]*sync.Mutex{"a": {}, "b": {}}
			snapshot := func() {
				for _, mu := range accounts {
					mu.Lock()
					defer mu.Unlock()
				}
			}
			together(snapshot, snapshot)
		}},
		"the order of sibling contexts": {"failed assertion", func(t testing.TB) {
			parent, cancel := context.WithCancel(t.Context())
			first, stopFirst := context.WithCancel(parent)
			defer stopFirst()
			second, stopSecond := context.WithCancel(parent)
			defer stopSecond()
			together(cancel, func() {
				<-second.Done()
				assert.Error(t, first.Err())
			})
		}},
		"Stop before a due timer": {"deadlock", func(testing.TB) {
			var pending sync.WaitGroup
			pending.Add(1)
			time.AfterFunc(0, pending.Done).Stop()
			pending.Wait()
		}},
		"Reset before a due timer": {"failed assertion", func(t testing.TB) {
			var calls atomic.Int32
			timer := time.AfterFunc(time.Hour, func() { calls.Add(1) })
			timer.Reset(0)
			timer.Reset(time.Second)
			time.Sleep(time.Minute)
			assert.EqualValues(t, 2, calls.Load())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			options := interleave.Options{Schedules: 2000}
			found := explore(t, options, c.body)
			found.requireFailure(c.kind)
			require.Regexp(t, `^fine\d+`, found.schedule())
			require.Contains(t, found.failure, "one of the random schedules")
			require.LessOrEqual(t, len(strings.Fields(found.schedule())), 4, "the schedule is not minimized")
			requireReplay(t, options, c.body, found)
		})
	}
}

// The reduction takes two addresses for two objects.
func TestOverlappingAtomicsRace(t *testing.T) {
	needHooks(t)
	if !interleave.ReportsAtomics() {
		t.Skip("needs function-style atomics")
	}
	explore(t, defaults, func(t testing.TB) {
		n := new(uint64)
		high := (*uint32)(unsafe.Add(unsafe.Pointer(n), 4))
		busy := func() {
			own := new(atomic.Int32)
			for range 6 {
				own.Add(1)
			}
		}
		together(
			func() { busy(); atomic.StoreUint64(n, atomic.LoadUint64(n)+1); busy() },
			func() { busy(); atomic.AddUint32(high, 1); busy() })
		assert.EqualValues(t, uint64(1<<32+1), atomic.LoadUint64(n))
	}).requireFailure("failed assertion")
}

// These calls come from one place in the machine code. They must not need a fine schedule.
func TestSuccessiveCallsAreSeparateSteps(t *testing.T) {
	deferring := func(leave func()) func(testing.TB) {
		return func(t testing.TB) {
			ctx, cancel := context.WithCancel(t.Context())
			var wg sync.WaitGroup
			wg.Add(1)
			go func(deferred ...func()) {
				defer func() { _ = recover() }()
				for _, f := range deferred { // In a loop, every build has the runtime call them.
					defer f()
				}
				leave()
			}(cancel, wg.Done)
			wg.Wait()
			assert.Error(t, ctx.Err())
		}
	}
	for name, body := range map[string]func(testing.TB){
		"deferred calls":               deferring(func() {}),
		"deferred calls after a panic": deferring(func() { panic("expected") }),
		"Once.Do in a loop": func(t testing.TB) {
			var once [2]sync.Once
			var owner [2]atomic.Int32
			open := func(id int32) {
				for i := range once {
					once[i].Do(func() { owner[i].Store(id) })
				}
			}
			together(func() { open(1) }, func() { open(2) })
			assert.Equal(t, owner[0].Load(), owner[1].Load())
		},
	} {
		t.Run(name, func(t *testing.T) {
			found := explore(t, defaults, body)
			found.requireFailure("failed assertion")
			require.NotContains(t, found.schedule(), "fine")
			requireReplay(t, defaults, body, found)
		})
	}
}

func TestFineSchedulesRaiseNoFalseAlarm(t *testing.T) {
	testenv.Slow(t)
	needHooks(t)
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer file.Close()
	raw, err := file.SyscallConn()
	require.NoError(t, err)
	twice := func(f func()) { together(f, f) }
	for name, body := range map[string]func(testing.TB){
		"the atomics of locks": func(t testing.TB) {
			var mu sync.Mutex
			var rw sync.RWMutex
			n := 0
			twice(func() {
				mu.Lock()
				rw.Lock()
				n++
				rw.Unlock()
				mu.Unlock()
				rw.RLock()
				assert.Positive(t, n)
				rw.RUnlock()
			})
		},
		"the lock of a file": func(testing.TB) {
			logger := log.New(file, "", 0)
			twice(func() { fmt.Fprintln(file, 1); logger.Print(2); file.WriteString("3") })
		},
		"a callback under the lock of a file": func(t testing.TB) {
			twice(func() { assert.NoError(t, raw.Write(func(uintptr) bool { return fmt.Sprint(1) != "" })) })
		},
		"the locks of a sync.Map": func(testing.TB) {
			var m sync.Map
			var metrics expvar.Map
			twice(func() { m.Store(1, 1); metrics.Add("n", 1); m.Delete(1) })
		},
		"caches, pools and pipes": func(t testing.TB) {
			conn, peer := net.Pipe()
			logger := slog.New(slog.NewJSONHandler(sink{}, nil))
			together(func() {
				defer conn.Close()
				logger.Info("sending", "value", struct{ A, B int }{})
				assert.NoError(t, json.NewEncoder(conn).Encode(map[string]int{"a": 1, "b": 2}))
			}, func() {
				text, _ := io.ReadAll(peer)
				logger.Info("received")
				assert.Equal(t, `{"a":1,"b":2}`+"\n", string(text))
			})
		},
		"a WaitGroup whose counter returns to zero": func(testing.TB) {
			var wg sync.WaitGroup
			twice(func() { wg.Go(func() {}) })
			wg.Wait()
		},
		"a due timer either stops or runs": func(t testing.TB) {
			var ran atomic.Bool
			stopped := time.AfterFunc(0, func() { ran.Store(true) }).Stop()
			synctest.Wait()
			assert.NotEqual(t, stopped, ran.Load())
		},
		"a timer that has run does not stop": func(t testing.TB) {
			ran := make(chan int)
			timer := time.AfterFunc(0, func() { ran <- 1 })
			<-ran
			assert.False(t, timer.Stop())
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := explore(t, interleave.Options{Schedules: 600}, body)
			require.Regexp(t, `(?s)^no failure found in \d+ schedules .*\nThe other \d{2,} were random`, o.log, o.failure)
		})
	}
}

func TestStepsOfFineSchedulesBringNoLimitCloser(t *testing.T) {
	o := explore(t, interleave.Options{Schedules: 20, MaxSteps: 200}, func(t testing.TB) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var first, second expvar.Int
		together(func() {
			for range 3000 {
				first.Add(1)
			}
			second.Add(1)
		}, func() {
			for first.Value() > 0 && second.Value() == 0 { // Only a fine schedule spins here.
			}
		})
		assert.NoError(t, ctx.Err())
	})
	require.Regexp(t, `(?s)^no failure found in 20 schedules .*\nThe other [1-9]\d* were random`, o.log, o.failure)
}

func TestFineSchedulesDoNotPreemptExcludedPackages(t *testing.T) {
	const own = "github.com/wlmsim/wlmsim/sim/interleave"
	body := func(t testing.TB) {
		logger := log.New(sink{}, "", 0)
		increment := func() { counter.IncrementFlags(logger) }
		together(increment, increment)
		assert.Equal(t, 2, logger.Flags())
	}
	explore(t, interleave.Options{Packages: []string{own + "/..."}}, body).requireFailure("failed assertion")
	o := explore(t, interleave.Options{Packages: []string{own}}, body)
	require.Contains(t, o.log, "The other 1000 were random", o.failure)
}

// A parallel test that waited for the lock would stop its own controller.
func TestFineSchedulesDoNotPreemptTheHolderOfAnOutsideLock(t *testing.T) {
	var outside sync.Mutex
	var observed atomic.Bool
	o := explore(t, defaults, func(testing.TB) {
		logger := log.New(sink{}, "", 0)
		together(func() {
			outside.Lock()
			defer outside.Unlock()
			logger.SetFlags(1)
			logger.SetFlags(0)
		}, func() {
			if logger.Flags() == 1 {
				observed.Store(true)
			}
		})
	})
	require.Contains(t, o.log, "The other 1000 were random", o.failure)
	require.False(t, observed.Load())
	require.Regexp(t, `(?s)not explored.*holds a lock from outside the test body`, o.log)
	require.NotContains(t, explore(t, interleave.Options{Schedules: 100}, correct).log, "outside the test body")
}

func TestFineSchedulesCountWithinTheBudget(t *testing.T) {
	for _, budget := range []int{1, 9, 10, 300} {
		runs := 0
		o := explore(t, interleave.Options{Schedules: budget}, func(t testing.TB) {
			runs++
			waitWithoutLoop(t, true)
		})
		require.Contains(t, o.log, fmt.Sprintf("in %d schedules ", budget), o.failure)
		if fine := budget / 10; fine > 0 {
			require.Regexp(t, fmt.Sprintf(`\nIn %d of them.*\nThe other %d were random`, budget-fine, fine), o.log)
		} else {
			require.NotContains(t, o.log, "were random")
		}
		require.Equal(t, 1+budget, runs, "one run before the search does what a process does only once")
	}
}

// inAnotherMapOrder reports true only in fine schedules, and in some of those.
func inAnotherMapOrder() bool {
	for key := range map[int]bool{1: true, 2: true} {
		return key == 2
	}
	return false
}

func TestAFineFailureThatDoesNotRepeatIsDroppedAndNamed(t *testing.T) {
	for name, unrelated := range map[string]func(){"alone": func() {}, "beside a map of pointers": rangeOverPointers} {
		t.Run(name, func(t *testing.T) {
			failed := false
			o := explore(t, defaults, func(t testing.TB) {
				unrelated()
				if inAnotherMapOrder() && !failed {
					failed = true
					t.Error("only once")
				}
				together(func() {})
			})
			require.Empty(t, o.failure)
			require.Regexp(t, `warning: the failure of a random schedule was ignored, .*\n.*only once\n  WLMSIM_SCHEDULE='fine\d+`, o.log)
			require.Regexp(t, `(?s)The other 999 were random.*not explored.*random schedules whose failure was ignored, .* \(1\)`, o.log)
		})
	}
}

func TestAFineFailureThatRecursCounts(t *testing.T) {
	for name, period := range map[string]int{"in a repetition": 4, "in another schedule": 50} {
		t.Run(name, func(t *testing.T) {
			requests := 0
			o := explore(t, defaults, func(t testing.TB) {
				if inAnotherMapOrder() {
					requests++
					assert.NotZero(t, requests%period)
				}
				together(func() {})
			})
			o.requireFailure("failed assertion")
			require.Contains(t, o.log, "the failure may not replay")
		})
	}
}

func TestThreeDroppedFailuresEndTheSample(t *testing.T) {
	runs := 0
	o := explore(t, defaults, func(t testing.TB) {
		if inAnotherMapOrder() {
			runs++
			assert.NotEqual(t, 30, runs)
			assert.NotEqual(t, 60, runs)
			assert.NotEqual(t, 90, runs)
			assert.NotEqual(t, 120, runs)
		}
		together(func() {})
	})
	require.Contains(t, o.log, "as the warnings above explain (3)", o.failure)
	require.Equal(t, 3, strings.Count(o.log, "WLMSIM_SCHEDULE='fine"))
	require.Less(t, runs, 120)
}

// manyCalls makes calls that only a fine schedule preempts, in two goroutines and under a deadline.
func manyCalls(t testing.TB) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	var n expvar.Int
	count := func() {
		for range 15_000 {
			n.Add(1)
		}
	}
	together(count, count)
	assert.NoError(t, ctx.Err())
}

func TestManyLibraryCallsAreNoLivelock(t *testing.T) {
	options := interleave.Options{Schedules: 20, MaxSteps: 200}
	o := explore(t, options, manyCalls)
	require.Regexp(t, `(?s)^no failure found in 20 schedules .*\nThe other [1-9]\d* were random`, o.log, o.failure)

	kind, warnings := interleave.ExploreWithFreeYields(t, options, 10, manyCalls)
	require.Empty(t, kind)
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], "too many calls into the standard library")
}

func TestManyLibraryCallsHideNoFailedAssertion(t *testing.T) {
	needHooks(t)
	kind, warnings := interleave.ExploreWithFreeYields(t, defaults, 1, func(t testing.TB) {
		together(func() {})
		var n expvar.Int
		for range 3000 {
			n.Add(1)
		}
		assert.False(t, inAnotherMapOrder())
	})
	require.Equal(t, "failed assertion", kind, warnings)
}

func TestALoopOfLibraryCallsThatNeverEndsIsALivelock(t *testing.T) {
	if testing.Short() {
		t.Skip("runs until the limit on steps, which is slow with the race detector")
	}
	needHooks(t)
	kind, _ := interleave.ExploreWithFreeYields(t, interleave.Options{MaxSteps: 20}, 10, func(testing.TB) {
		var n expvar.Int
		increment := func() { n.Set(n.Value() + 1) }
		together(increment, increment)
		for n.Value() < 2 {
		}
	})
	require.Equal(t, "livelock", kind)
}

// The search runs a hundred short schedules, whose share would be more than ten fine ones.
func TestLongFineSchedulesEndTheSampleEarly(t *testing.T) {
	testenv.Slow(t)
	o := explore(t, interleave.Options{Schedules: 200}, func(t testing.TB) {
		rand.Int() // Random values keep the search going.
		manyCalls(t)
	})
	require.Regexp(t, `(?s)^no failure found in \d+ schedules .*\nThe other [1-9] were random`, o.log, o.failure)
}

func TestAPassNamesDueTimers(t *testing.T) {
	const gap = "when that timer is already due"
	stopAfter := func(delay time.Duration) string {
		return explore(t, interleave.Options{Schedules: 9}, func(t testing.TB) {
			time.AfterFunc(delay, func() {}).Stop()
			correct(t)
		}).log
	}
	require.Contains(t, stopAfter(0), gap)
	require.NotContains(t, stopAfter(time.Second), gap)
}

// guarded has a data race that the detector can forget: it remembers four accesses to each word.
type guarded struct {
	mu      sync.RWMutex
	n       int
	scratch [8]int
}

//go:noinline
func (g *guarded) size() int { return g.n }

func (g *guarded) grow(unrelatedWrites int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range unrelatedWrites {
		g.scratch[i] = i
	}
	g.n = g.size() + 1
}

func forgettableRace(unrelatedWrites int) func(testing.TB) {
	return func(testing.TB) {
		g := new(guarded)
		for range 3 {
			together(func() { g.grow(0) })
		}
		together(func() {
			g.mu.RLock()
			g.size()
			g.mu.RUnlock()
			g.size()
		}, func() { g.grow(unrelatedWrites) })
	}
}

// raceBetween has a data race between two calls that may order the goroutines.
func raceBetween(call func()) {
	n := 0
	serve := func() { call(); n++; call() }
	together(serve, serve)
}

// childBodies are further bodies of TestChild.
var childBodies = map[string]func(testing.TB){
	"race after 0 writes": forgettableRace(0),
	"race after 1 write":  forgettableRace(1),
	"race after 2 writes": forgettableRace(2),
	"race after 3 writes": forgettableRace(3),
	"race between log lines": func(testing.TB) {
		logger := slog.New(slog.NewTextHandler(sink{}, nil))
		raceBetween(func() { logger.Info("serving") })
	},
	"race between writes to a file": func(t testing.TB) {
		file, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
		require.NoError(t, err)
		defer file.Close()
		raceBetween(func() { file.WriteString("serving") })
	},
	// The default schedule does not fill the caches that the failing one uses.
	"lost update behind caches": func(t testing.TB) {
		var started atomic.Bool
		var n expvar.Int
		add := func() {
			if !started.Load() {
				reflect.FuncOf([]reflect.Type{reflect.TypeFor[guarded]()}, nil, false)
				json.Marshal(struct{ Rare []int }{})
				os.Getenv("HOME")
				n.Set(n.Value() + 1)
			} else {
				n.Add(1)
			}
		}
		together(func() { started.Store(true) }, add, add)
		if n.Value() != 2 {
			t.Error("an update is lost")
		}
	},
}

func TestFineSchedulesReplayInOtherProcesses(t *testing.T) {
	needHooks(t)
	for name := range childBodies {
		t.Run(name, func(t *testing.T) {
			want := "an update is lost"
			if strings.HasPrefix(name, "race") {
				want = "data race: "
				if !interleave.DetectsRaces {
					t.Skip("needs -race")
				}
			}
			found := child(t, name, "")
			require.Contains(t, found.failure, want)
			replayed := child(t, name, found.schedule())
			require.NotContains(t, replayed.log, "warning: ")
			require.Equal(t, withoutCount(found.failure), withoutCount(replayed.failure))
		})
	}
}
