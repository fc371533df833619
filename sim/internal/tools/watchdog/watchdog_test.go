package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

const watchedVariable = "WATCHDOG_TEST_IS_WATCHED"

// TestWatched is the input of the tests below, which run it in a process of its own.
func TestWatched(t *testing.T) {
	if os.Getenv(watchedVariable) == "" {
		t.Skip("other tests run it under the watchdog")
	}
	t.Run("passes", func(t *testing.T) { t.Log("noise") })
	t.Run("fails", func(t *testing.T) { t.Error("the reason") })
	t.Run("hangs", func(*testing.T) { time.Sleep(time.Hour) })
}

func runWatched(t *testing.T, limit time.Duration, subtests string) (output string, err error) {
	t.Setenv(watchedVariable, "1")
	var out strings.Builder
	err = run(&out, limit, os.Args[0], "-test.run=^TestWatched$/"+subtests)
	return out.String(), err
}

func TestVerdictIsThatOfTheBinary(t *testing.T) {
	output, err := runWatched(t, time.Hour, "passes")
	require.NoError(t, err)
	require.Regexp(t, "^PASS\n", output)

	output, err = runWatched(t, time.Hour, "(passes|fails)")
	require.EqualError(t, err, "exit status 1")
	require.Regexp(t, "the reason.*\n.*--- FAIL: TestWatched/fails ", output)
	require.NotContains(t, output, "noise")
}

func TestHangingTestFailsWithItsNameAndStack(t *testing.T) {
	output, err := runWatched(t, time.Second, "hangs")
	require.EqualError(t, err, "no test has started or ended for 1s")
	require.Contains(t, output, "\ngoroutine ")
	require.Contains(t, output, "\n--- FAIL: TestWatched (hangs)\n")
}

// The binary as a whole may take any time. Output alone is no progress, since a livelock may log.
func TestLimitAppliesToTheTimeWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, writer := io.Pipe()
		var lastEvent time.Time
		go func() {
			for _, event := range []string{
				"=== RUN   TestA", "--- PASS: TestA (90.00s)", "=== RUN   TestParallel", "=== PAUSE TestParallel",
				"=== RUN   TestB", "=== RUN   TestB/skipped", "--- SKIP: TestB/skipped (90.00s)", "=== RUN   TestB/stuck",
			} {
				time.Sleep(90 * time.Second)
				fmt.Fprintf(writer, "\x16%s\n", event)
				lastEvent = time.Now()
			}
			for range 3 {
				time.Sleep(50 * time.Second)
				fmt.Fprint(writer, "\x16=== NAME  TestB/stuck\nretrying\n")
			}
			writer.Close()
		}()
		quit := make(chan time.Time, 1)
		tests := watch(reader, 2*time.Minute, func() { quit <- time.Now() })
		require.Equal(t, 2*time.Minute, (<-quit).Sub(lastEvent))
		require.Equal(t, []string{"TestB", "TestB/stuck"}, tests.running)
		require.Equal(t, strings.Repeat("retrying\n", 3), tests.output())
	})
}

func TestStacksOfTestsComeLast(t *testing.T) {
	const test, other = "goroutine 7 [select]:\n\tx_test.go:12\n\n", "goroutine 8 [select]:\n\traft.go:3\n\n"
	require.Equal(t, "SIGQUIT: quit\n\n"+other+test, withStacksOfTestsLast("SIGQUIT: quit\n\n"+test+other))
}
