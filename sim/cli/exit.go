package cli

import (
	"context"
	"errors"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/live"
)

// Exit codes. Scripts depend on them.
const (
	exitPassed       = 0   // everything passed
	exitFailed       = 1   // an invariant or an expectation failed, or a forbidden outcome is possible; of diff: something differs
	exitUsage        = 2   // bad usage or a bad file
	exitInconclusive = 3   // inconclusive, or it could not run
	exitInterrupted  = 130 // interrupted
)

// usageError is a mistake in the arguments of a command.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// verdictError reports that a command finished, but that not everything passed.
type verdictError struct {
	verdict check.Verdict
	text    string
}

func (e verdictError) Error() string { return e.text }

// exitCode returns the exit code for the error of a command. An error before the
// command ran is bad usage.
func exitCode(err error, ran bool) int {
	var verdict verdictError
	switch {
	case err == nil:
		return exitPassed
	case !ran, errors.As(err, new(usageError)), errors.As(err, new(live.OptionsError)):
		return exitUsage
	case errors.Is(err, context.Canceled):
		return exitInterrupted
	case errors.As(err, &verdict) && verdict.verdict == check.Failed:
		return exitFailed
	}
	return exitInconclusive
}
