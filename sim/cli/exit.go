package cli

import (
	"context"
	"errors"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// These are the exit codes of wlmsim. Users' scripts depend on them, so they must not change.
const (
	// exitPassed means that the command succeeded, and no check failed or was inconclusive. There may be expected
	// failures, and checks with the verdict "not checked".
	exitPassed = 0
	// exitFailed means that a check failed, such as an invariant, an expectation or a goal of `size`. It is also the
	// code if `explore` found an outcome that the scenario forbids. For `diff`, it means that the results differ.
	exitFailed = 1
	// exitUsage means that the command line or an input file is invalid.
	exitUsage = 2
	// exitInconclusive means that the command could not run, or could not reach a verdict.
	exitInconclusive = 3
	// exitInterrupted means that Ctrl-C, SIGTERM or SIGHUP stopped the command.
	exitInterrupted = 130
)

// usageError marks an error as caused by invalid arguments or input files. It gives exit code 2.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// verdictError reports that a command finished, but that not everything passed.
type verdictError struct {
	verdict check.Verdict
	text    string
}

func (e verdictError) Error() string { return e.text }

// exitCode maps a command's error to an exit code. ran is false if the command line was found invalid
// before the command started; any error is then a usage error.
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
