package campaign

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// ending describes how a worker process ended. The field how is the error from starting it or waiting for it.
type ending struct {
	how     error
	timeout *timeout     // nil if the worker ended in time
	noise   bytes.Buffer // what the worker wrote to standard error

	partial   *result.Result // what a stopped run or a failing exploration had found, or nil
	dismissed bool           // whether the campaign killed the worker on purpose, since it needs no further result
}

// busy matches a goroutine of the simulation that is not blocked.
var busy = regexp.MustCompile(`(?m)^goroutine .*\[runn(ing|able).*synctest bubble`)

// starting matches a main goroutine that is not blocked. Go locks it to its thread while packages are initialized.
var starting = regexp.MustCompile(`(?m)^goroutine 1 .*\[runn(ing|able), locked to thread`)

// tooSlow reports whether the process was still working at its timeout, as opposed to being blocked.
func (e *ending) tooSlow() bool {
	return e.timeout != nil && (e.timeout.advancing || busy.Match(e.noise.Bytes()))
}

// check returns the check that reports a process that ended without a result. A timeout or a lack of memory is
// inconclusive. Otherwise, a panic or a fatal error of the Go runtime is a failure, which is attributed to a node.
// Any other cause is inconclusive.
func (e *ending) check() check.Result {
	text := e.noise.String()
	failed, hasExited := errors.AsType[*exec.ExitError](e.how)
	switch why, dump := panicked(text); {
	case e.timeout != nil:
		summary, details := e.timeout.describe(text)
		return processCheck(check.Inconclusive, summary, details)
	case strings.Contains(why, "out of memory") || strings.Contains(why, "cannot allocate memory"):
		return processCheck(check.Inconclusive, "the worker process ran out of memory: use fewer concurrent searches, shards or nodes", "")
	case why != "":
		return processCheck(check.Failed, "panic in a simulated node: "+why, beginning(dump, shownLines))
	case hasExited && failed.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL:
		return processCheck(check.Inconclusive, "the worker process was killed (out of memory?)", "")
	}

	if own, ok := errorIn(text); ok {
		// The worker has said why it gave up. Its error begins with a sentence, and has any details on further lines.
		summary, details, _ := strings.Cut(beginning(own, shownLines), "\n")
		return processCheck(check.Inconclusive, summary, details)
	}
	return processCheck(check.Inconclusive, fmt.Sprintf("the worker process exited: %v", e.how), beginning(text, shownLines))
}

// processCheck returns the check of a process that ended without a result. summary is one sentence, which reports use
// as the headline. details may be "".
func processCheck(v check.Verdict, summary, details string) check.Result {
	return check.Result{Name: ProcessCheck, Verdict: v, Summary: summary, Message: strings.TrimSpace(summary + "\n" + details)}
}

// refusal returns the worker's error message if it has rejected its file or arguments as invalid. Otherwise it
// returns "".
func (e *ending) refusal() string {
	text := e.noise.String()
	failed, ok := errors.AsType[*exec.ExitError](e.how)
	if why, _ := panicked(text); !ok || failed.ExitCode() != usageCode || e.timeout != nil || why != "" {
		return ""
	}
	own, _ := errorIn(text)
	return strings.TrimSpace(own)
}

// errorIn shortens a worker's standard error for display: it drops the progress lines before the error,
// which begins with the name of the binary. If there is no such error, it returns all of stderr, and false.
func errorIn(stderr string) (text string, ok bool) {
	if _, own, ok := strings.Cut(stderr, "wlmsim: "); ok {
		return own, true
	}
	return stderr, false
}

// usageCode is the exit code of the command for bad usage. A Go program that panics exits with the same code.
const usageCode = 2

// RefusedError says why a file or a schedule cannot be run or explored.
type RefusedError struct{ Path, Why string }

func (e *RefusedError) Error() string {
	if strings.HasPrefix(e.Why, e.Path+":") {
		// Do not repeat the path. A validation error already begins with it.
		return e.Why
	}
	return e.Path + ": " + e.Why
}

// panicked looks for a panic or a fatal error of the Go runtime in a worker's standard error. why is the message,
// and dump is all the text after that line. Both are "" if there is none.
func panicked(text string) (why, dump string) {
	for _, begins := range []string{"panic: ", "fatal error: "} {
		at := strings.Index("\n"+text, "\n"+begins)
		if at < 0 {
			continue
		}
		why, dump, _ = strings.Cut(text[at+len(begins):], "\n")
		return strings.TrimSpace(why), dump
	}
	return "", ""
}

// These constants limit how much of a goroutine dump a result shows. The run's [NoiseFile] has the whole dump.
const (
	shownLines      = 40
	shownGoroutines = 8
	goroutineLines  = 12
)

// blocked returns the stacks in a goroutine dump that keep the simulated clock from advancing. They belong to the
// goroutines in a synctest bubble that are not durably blocked. If there are none, the hang is outside the
// simulation, and blocked returns the first stacks of the dump instead.
func blocked(dump string) string {
	all := strings.Split(strings.TrimSpace(dump), "\n\n")
	shown := slices.DeleteFunc(slices.Clone(all), func(goroutine string) bool {
		state, _, _ := strings.Cut(goroutine, "\n")
		return !strings.Contains(state, "synctest bubble") || strings.Contains(state, "(durable)")
	})
	if len(shown) == 0 {
		shown = all
	}
	shown = shown[:min(len(shown), shownGoroutines)]
	for i := range shown {
		shown[i] = beginning(shown[i], goroutineLines)
	}
	return strings.Join(shown, "\n")
}

// beginning returns the first lines of a text.
func beginning(text string, most int) string {
	lines := strings.SplitN(strings.TrimSpace(text), "\n", most+1)
	if len(lines) > most {
		lines[most] = "..."
	}
	return strings.Join(lines, "\n")
}
