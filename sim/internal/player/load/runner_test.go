package load_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// Each node takes a second, and throttles first attempts.
func TestRunnerCountsTheSameInBothModes(t *testing.T) {
	const retry = ", retry: {attempts: 2, wait: 1s}"
	for _, row := range []struct {
		name, spec string
		want       [5]int // sent, attempts, served, throttled, gave up
		ends       time.Duration
	}{
		{"a slow 429 delays no arrival", "every: 100ms, for: 1s", [5]int{10, 10, 0, 10, 0}, 1900 * time.Millisecond},
		{"retries", "burst: 3, from: 1s" + retry, [5]int{3, 6, 3, 0, 0}, 4 * time.Second},
		{"closed load", "clients: 2, think: 1s, for: 5s", [5]int{6, 6, 0, 6, 0}, 5 * time.Second},
		{"gives up during an attempt", "burst: 1, cancel_after: 500ms" + retry, [5]int{1, 1, 0, 0, 1}, 500 * time.Millisecond},
		{"gives up during the backoff", "burst: 1, cancel_after: 1500ms" + retry, [5]int{1, 1, 0, 0, 1}, 2 * time.Second},
		{"every attempt times out", "burst: 1, retry: {attempts: 3, timeout: 300ms, wait: 100ms}", [5]int{1, 3, 0, 0, 1}, 1100 * time.Millisecond},
		{"each attempt has its own timeout", "burst: 1, retry: {attempts: 2, timeout: 1100ms}", [5]int{1, 2, 1, 0, 0}, 2 * time.Second},
		{"gives up before a timeout", "burst: 1, cancel_after: 700ms, retry: {attempts: 9, timeout: 300ms}", [5]int{1, 3, 0, 0, 1}, 700 * time.Millisecond},
	} {
		for _, realTime := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				runner := &load.Runner{RealTime: realTime, NewSender: func(throttleby.Principal) load.Sender {
					return load.Sender{Context: t.Context(), Attempt: throttleFirstAttempt}
				}}
				zero := time.Now()
				runner.Run(t.Context(), plan(t, row.spec, 1), zero)
				runner.Wait()
				m := runner.Tally.Metrics()
				require.Equal(t, row.want, [5]int{m.Sent, m.Attempts, m.Served, m.Refused, m.GaveUp}, "%s, real time: %t", row.name, realTime)
				require.Equal(t, row.ends, time.Since(zero).Truncate(50*time.Millisecond), "%s, real time: %t", row.name, realTime)
			})
		}
	}
}

func throttleFirstAttempt(ctx context.Context, r *load.Request) load.Response {
	select {
	case <-ctx.Done():
		return load.Response{}
	case <-time.After(time.Second):
	}
	if r.Attempts == 1 {
		return load.Response{Status: 429, Throttled: true}
	}
	return load.Response{Status: 200}
}

// A load whose time 0 is in the past is like one whose process was paused since then.
func TestRunnerSkipsItsBacklogAfterAPause(t *testing.T) {
	for _, row := range []struct {
		name, spec    string
		pause         time.Duration
		sent, skipped int
	}{
		{"a short delay is made up", "every: 100ms, for: 30s", 950 * time.Millisecond, 300, 0},
		{"a pause", "every: 100ms, for: 30s", 19950 * time.Millisecond, 100, 200},
		{"a whole round", "every: 100ms, for: 30s", time.Minute, 0, 300},
		{"a closed load resumes", "clients: 2, think: 1s, for: 25s", 20 * time.Second, 6, 0},
		{"a whole round of a closed load", "clients: 2, think: 1s, for: 5s", 20 * time.Second, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			runner := &load.Runner{RealTime: true, MaxLateness: time.Second, Slots: make(chan struct{}, 50), NewSender: func(throttleby.Principal) load.Sender {
				return load.Sender{Context: t.Context(), Attempt: throttleFirstAttempt}
			}}
			runner.Run(t.Context(), plan(t, row.spec, 1), time.Now().Add(-row.pause))
			runner.Wait()
			require.Equal(t, row.sent, runner.Tally.Metrics().Sent, row.name)
			require.EqualValues(t, row.skipped, runner.Skipped.Load(), row.name)
		})
	}
}
