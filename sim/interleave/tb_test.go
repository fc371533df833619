package interleave_test

import (
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestOnlyTheFailingScheduleIsLogged(t *testing.T) {
	o := explore(t, defaults, func(t testing.TB) {
		t.Logf("before, failed: %t", t.Failed())
		buggy(t)
		fmt.Fprintf(t.Output(), "after, failed: %t\n", t.Failed())
	})
	require.Equal(t, 1, strings.Count(o.failure, "before, failed: false"), o.failure)
	require.Contains(t, o.failure, "after, failed: true")
	require.NotContains(t, o.failure+o.log, "after, failed: false")
}

func TestAPassLogsWhatEveryScheduleHasLogged(t *testing.T) {
	o := explore(t, defaults, func(t testing.TB) {
		var ran atomic.Bool
		go ran.Store(true)
		t.Log("always")
		t.Log("sometimes", ran.Load())
	})
	require.Equal(t, 1, strings.Count(o.log, "always"), o.failure)
	require.NotContains(t, o.log, "sometimes")
}

func TestFatalEndsAnyGoroutineAndSkipsHelpers(t *testing.T) {
	check := func(t testing.TB) {
		t.Helper()
		t.Fatalf("over by %d", 1)
	}
	o := explore(t, defaults, func(t testing.TB) {
		together(func() {
			defer t.Log("deferred")
			check(t) // the caller
			t.Log("not reached")
		})
	})
	require.Contains(t, o.failure, "failed assertion: in goroutine g1, at "+lineWith(t, "the caller")+": over by 1\n")
	require.Contains(t, o.failure, "deferred")
	require.NotContains(t, o.failure, "not reached")
}

func TestCleanupRunsAfterEverySchedule(t *testing.T) {
	testenv.Slow(t)
	for name, body := range map[string]func(testing.TB){
		"pass":     correct,
		"FailNow":  func(t testing.TB) { t.FailNow() },
		"panic":    func(t testing.TB) { doubleClose(t, false) },
		"deadlock": func(t testing.TB) { lockOrder(t, false) },
	} {
		t.Run(name, func(t *testing.T) {
			var events string
			var dirs []string
			explore(t, defaults, func(t testing.TB) {
				events += fmt.Sprintf("[%s", os.Getenv("INTERLEAVE_SET"))
				t.Setenv("INTERLEAVE_SET", "set")
				dirs = append(dirs, t.TempDir())
				t.Cleanup(func() { events += os.Getenv("INTERLEAVE_SET") + "]" })
				t.Cleanup(func() { events += t.Context().Err().Error() + ", " })
				body(t)
			})
			require.Equal(t, strings.Repeat("[context canceled, set]", len(dirs)), events)
			require.NotEmpty(t, dirs)
			for _, dir := range dirs {
				assert.NoDirExists(t, dir)
			}
		})
	}
}

func TestAFailureInCleanupFailsTheSchedule(t *testing.T) {
	explore(t, defaults, func(t testing.TB) { t.Cleanup(func() { buggy(t) }) }).requireFailure("failed assertion")
}

func TestOnlyTheFirstScheduleMaySkip(t *testing.T) {
	o := explore(t, defaults, func(t testing.TB) { t.Skip("not today") })
	require.Empty(t, o.failure)
	require.Contains(t, o.skip, "not today")

	o = explore(t, defaults, func(t testing.TB) {
		var ran atomic.Bool
		go ran.Store(true)
		if ran.Load() {
			t.SkipNow()
		}
	})
	o.requireFailure("skip after the first schedule")

	runs := 0
	o = explore(t, defaults, func(t testing.TB) {
		runs++
		if runs == 2 {
			t.SkipNow()
		}
	})
	o.requireFailure("skip after the first schedule")
}

func TestFailingTheOuterTestStopsTheExploration(t *testing.T) {
	needHooks(t)
	outer := &outcome{TB: t}
	outer.test(defaults, func(testing.TB) { outer.Fail() })
	require.Contains(t, outer.failure, "use the t that the test body receives")
}

func TestLogThatMentionsAWarningStaysWhole(t *testing.T) {
	o := explore(t, defaults, func(t testing.TB) {
		t.Logf("the server sent %s", "warning: slow")
		correct(t)
	})
	require.Contains(t, o.log, "the server sent warning: slow", o.failure)
}
