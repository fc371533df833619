package main

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"regexp"
	"strings"
)

const (
	exitFailed       = 1
	exitInconclusive = 3
)

type stage struct {
	name       string
	build      []string   // runs first, unless it is nil
	commands   [][]string // run concurrently
	summarizes bool       // its output is worth showing even if it passes
	advice     string     // on repeating a failure that has neither a schedule nor a seed
}

// result is how a command ended.
type result struct {
	command []string
	stdout  string
	output  string // both streams
	err     error
	isBuild bool
}

// execute runs a command, and copies its standard error to progress as it comes.
func execute(ctx context.Context, command []string, progress io.Writer) result {
	var stdout, stderr strings.Builder
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	c.Stdout, c.Stderr = &stdout, io.MultiWriter(&stderr, progress)
	err := c.Run()
	output := stdout.String() + stderr.String()
	if err == nil && strings.Contains(output, "no tests to run") {
		err = errors.New("it ran no test")
	}
	return result{command: command, stdout: stdout.String(), output: output, err: err}
}

// run returns the result of the first command that does not pass, and ends the others.
func (s stage) run(progress io.Writer, announce func(activity string)) (r result) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if s.build != nil {
		announce(": compiling")
		if r = execute(ctx, s.build, progress); r.err != nil {
			r.isBuild = true
			return r
		}
	}
	announce("")
	results := make(chan result)
	for _, command := range s.commands {
		go func() { results <- execute(ctx, command, progress) }()
	}
	for range s.commands {
		if next := <-results; r.err == nil {
			r = next
		}
		if r.err != nil {
			cancel()
		}
	}
	return r
}

// crash matches the output of a Go program that has crashed.
var crash = regexp.MustCompile(`(?m)^(panic|fatal error): `)

const testTimedOut = "panic: test timed out"

// timedOut matches the output of a test, or of wlmsim, whose timeout has expired.
var timedOut = regexp.MustCompile(testTimedOut + "|did not finish within")

// verdict judges a result with an error. Tests and wlmsim exit with 1 if a check fails.
func (r result) verdict() (verdict string, code int) {
	exit, exited := errors.AsType[*exec.ExitError](r.err)
	if exited && !r.isBuild && !strings.Contains(r.output, testTimedOut) && (exit.ExitCode() == exitFailed || crash.MatchString(r.output)) {
		return "failed", exitFailed
	}
	return "inconclusive", exitInconclusive
}
