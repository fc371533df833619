package campaign

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/pace"
	"github.com/wlmsim/wlmsim/sim/result"
)

// grace is how long a process has to write what it has, or its goroutines, before it is
// killed.
const grace = 5 * time.Second

// workerMemory is the soft limit at which a worker starts to collect its garbage more often.
const workerMemory = "GOMEMLIMIT=1400MiB"

// outputLine is a line that a worker writes: a result, or the progress towards the next one.
type outputLine struct {
	result.Result
	pace.Update
}

// process has the public command do a batch, and hands over each result when it is
// done, until that is told to be enough. At the limit, or when ctx ends, the process is asked for
// what it has found so far. At the limit, one that does not respond prints its goroutines.
func (c *campaign) process(
	ctx context.Context, b batch, out, journal string, take func(*result.Result) (more bool),
) *ending {
	args := append(b.args(), "--format", "jsonl", "--jobs", "0", "--exit-with-parent")
	if out != "" {
		args = append(args, "--out", out)
	}
	if journal != "" {
		args = append(args, "--journal", journal)
	}
	end := &ending{}
	p := c.Start(args...)
	p.Env = append([]string{workerMemory}, p.Environ()...) // of which the last counts
	p.Env = append(p.Env, "GOGC=800", fmt.Sprintf("GOMAXPROCS=%d", max(1, b.Processors)))
	if journal != "" {
		p.Env = append(p.Env, "GOMAXPROCS=1") // so that one schedule is under way
	}
	p.Stderr = &end.noise
	lines, err := p.StdoutPipe()
	if err == nil {
		err = p.Start()
	}
	if err != nil {
		end.how = err
		return end
	}
	output := make(chan *outputLine)
	go func() {
		defer close(output)
		for d := json.NewDecoder(lines); ; {
			line := &outputLine{}
			if err := d.Decode(line); err != nil {
				if !errors.Is(err, io.EOF) {
					_ = p.Process.Kill() // it writes something else
				}
				return
			}
			line.File = b.Path // JSON has replaced the bytes of a name that are not UTF-8.
			output <- line
		}
	}()

	signals := []syscall.Signal{syscall.SIGTERM, syscall.SIGQUIT, syscall.SIGKILL} // one after the other
	limit := time.NewTimer(c.Limit)
	defer limit.Stop()
	signal := func() {
		if p.Process.Signal(signals[0]) != nil { // it has ended already, or this is Windows, which can only kill
			_ = p.Process.Kill()
		}
		signals = signals[min(1, len(signals)-1):]
		limit.Reset(grace)
	}
	interrupted := ctx.Done()
	tracker := pace.NewTracker(time.Now())
	for {
		select {
		case line, more := <-output:
			switch {
			case !more:
				end.how = p.Wait()
				return end
			case line.Text != "":
				if line.Failure != nil {
					end.partial = line.Failure
					end.partial.File = b.Path
				}
				advanced := line.Report != nil && tracker.Add(*line.Report, time.Now())
				stopping := end.timeout != nil || ctx.Err() != nil
				// After the planned end the limit stays, because the clock of a run that never settles advances too.
				if advanced && line.Report.PlannedEnd > 0 && c.ExtendLimit && !stopping {
					limit.Reset(c.Limit)
				}
				c.finished <- b.progressed(line.Update)
				continue
			case end.dismissed:
				continue
			case line.Incomplete && !b.explores():
				end.partial = &line.Result
				end.timeout.catchUp(line.SimulatedSeconds)
				continue
			case end.timeout != nil && b.explores():
				// The worker may have finished before the signal reached it. Its result must still yield to a retry.
				line.Incomplete = true
				line.Add(result.Check{Result: check.Result{
					Name:    ProcessCheck,
					Verdict: check.Inconclusive,
					Message: fmt.Sprintf("timeout after %v: the results may be incomplete", c.Limit),
				}})
			}
			end.partial = nil // The result has everything that the progress has reported.
			// A run can finish just after its timeout. Its process is then stopping, and starts no other.
			if !take(&line.Result) || end.timeout != nil {
				end.dismissed = true
				signals = signals[len(signals)-1:]
				signal()
			} else if ctx.Err() == nil {
				tracker = pace.NewTracker(time.Now())
				limit.Reset(c.Limit)
			}
		case <-interrupted:
			interrupted = nil
			signals = slices.DeleteFunc(signals, func(s syscall.Signal) bool { return s == syscall.SIGQUIT })
			if end.timeout != nil { // It has been asked already.
				continue
			}
			signal()
		case <-limit.C:
			if end.timeout == nil && !end.dismissed && ctx.Err() == nil {
				end.timeout = c.timeoutOf(tracker, time.Now())
				// A run whose clock has not started is asked only for its goroutines, which SIGTERM would
				// lose if it came before the worker's handler.
				if !b.explores() && end.timeout.reached.At == 0 {
					signals = signals[1:]
				}
			}
			signal()
		}
	}
}

// ending is how a process ended.
type ending struct {
	how     error
	timeout *timeout     // nil if it ended in time
	noise   bytes.Buffer // what it wrote to standard error

	partial   *result.Result // what a stopped run or a failing exploration had found, or nil
	dismissed bool           // whether it was ended after a result, so that no run is to blame
}

// busy matches a goroutine of the simulation that is not blocked.
var busy = regexp.MustCompile(`(?m)^goroutine .*\[runn(ing|able).*synctest bubble`)

// tooSlow reports whether the process was still working at its timeout, as opposed to being blocked.
func (e *ending) tooSlow() bool {
	return e.timeout != nil && (e.timeout.advancing || busy.Match(e.noise.Bytes()))
}

// check says what it means that the process ended without a result: a panic of a node
// is a failure, everything else leaves it open.
func (e *ending) check() check.Result {
	c := check.Result{Name: ProcessCheck, Verdict: check.Inconclusive}
	text := e.noise.String()
	switch why, dump := panicked(text); {
	case e.timeout != nil:
		c.Message = e.timeout.message(text)
	case strings.Contains(why, "out of memory") || strings.Contains(why, "cannot allocate memory"):
		c.Message = "the worker process ran out of memory: use fewer concurrent searches, shards or nodes"
	case why != "":
		c.Verdict, c.Message = check.Failed, "panic in a simulated node: "+why+"\n"+beginning(dump, shownLines)
	default:
		c.Message = fmt.Sprintf("the worker process exited: %v\n%s", e.how, beginning(errorIn(text), shownLines))
		failed, ok := errors.AsType[*exec.ExitError](e.how)
		if ok && failed.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL {
			c.Message = "the worker process was killed (out of memory?)"
		}
	}
	return c
}

// refusal returns the error with which the command refused to begin; "": it did not.
func (e *ending) refusal() string {
	text := e.noise.String()
	failed, ok := errors.AsType[*exec.ExitError](e.how)
	if why, _ := panicked(text); !ok || failed.ExitCode() != usageCode || e.timeout != nil || why != "" {
		return ""
	}
	return strings.TrimSpace(errorIn(text))
}

// errorIn shortens a worker's standard error for display: it drops the progress lines before the error,
// which begins with the name of the binary.
func errorIn(stderr string) string {
	if _, own, ok := strings.Cut(stderr, "wlmsim: "); ok {
		return own
	}
	return stderr
}

// usageCode is the exit code of the command for bad usage. That of a panic is the same.
const usageCode = 2

// RefusedError says why a file or a schedule cannot be run or explored.
type RefusedError struct{ Path, Why string }

func (e *RefusedError) Error() string {
	if strings.HasPrefix(e.Why, e.Path+":") { // A validation error has its own position.
		return e.Why
	}
	return e.Path + ": " + e.Why
}

// panicked returns why the Go runtime ended the process, and its words from there on;
// "": it did not.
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

// Bounds on what a result shows of the goroutines; the folder of the run has all.
const (
	shownLines      = 40
	shownGoroutines = 8
	goroutineLines  = 12
)

// blocked returns those of all goroutines that keep the simulated clock from moving on:
// the ones on it that do not wait for it or for one another. If there is none, what hangs
// is not simulated, and the first ones are shown.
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
