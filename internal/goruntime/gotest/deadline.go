package gotest

import (
	"flag"
	"time"
)

// A search through schedules stops shortly before go test times out, so that it can report its result. It reserves
// a twentieth of the remaining time for that, but at least minReserve and at most maxReserve. The reserve is
// small, because a search that would have finished during the reserve is stopped needlessly. Without minReserve,
// each of many consecutive searches would use up most of what the previous one had left.
const (
	reserveDivisor = 20
	minReserve     = time.Second
	maxReserve     = 5 * time.Second
)

// Cutoff returns when a search through schedules must stop, so that the test can report its result before the
// -timeout of go test ends the process. ok is false if the test has no method Deadline, or no deadline. It must be
// called outside a synctest bubble.
func Cutoff(test any) (cutoff time.Time, ok bool) {
	t, ok := test.(interface{ Deadline() (time.Time, bool) })
	if !ok {
		return time.Time{}, false
	}
	deadline, ok := deadlineOf(t.Deadline)
	if !ok {
		return time.Time{}, false
	}
	reserve := min(max(time.Until(deadline)/reserveDivisor, minReserve), maxReserve)
	return deadline.Add(-reserve), true
}

// deadlineOf calls a test's method Deadline. That method panics for new(testing.T), which a test can pass in order
// to expect a failure. deadlineOf then reports that there is no deadline.
func deadlineOf(method func() (time.Time, bool)) (deadline time.Time, ok bool) {
	defer func() { _ = recover() }()
	return method()
}

// processStart is a little earlier than the moment from which go test counts its -timeout.
var processStart = time.Now()

// IsAboutToTimeOut reports whether this is a test binary that is close to its -timeout: less than a tenth of the
// timeout is left, and also less than maxReserve. With -bench or -fuzz, it always returns false. It is for code
// that has no *testing.T to pass to [Cutoff], and must be called outside a synctest bubble.
func IsAboutToTimeOut() bool {
	timeout, err := time.ParseDuration(testFlag("timeout"))
	// The -timeout does not apply to benchmarks or fuzzing.
	if err != nil || testFlag("bench") != "" || testFlag("fuzz") != "" {
		return false
	}
	// If left is negative, the tests must have begun well after the process did, or go test would have ended it.
	// The true deadline is then unknown, so the result is false.
	left := timeout - time.Since(processStart)
	return left > 0 && left < min(timeout/10, maxReserve)
}

// testFlag returns the value of a flag of go test, or "" if this is no test binary.
func testFlag(name string) string {
	if f := flag.Lookup("test." + name); f != nil {
		return f.Value.String()
	}
	return ""
}
