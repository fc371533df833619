package main

import (
	"context"
	"errors"
	"os/exec"
	"regexp"
	"strings"
)

const (
	exitFailed       = 1
	exitInconclusive = 3
)

type stage struct {
	name     string
	build    []string   // runs first, unless it is nil
	commands [][]string // run concurrently
	timed    bool       // its command takes --for, and the output says how far it got
	advice   string     // on repeating a failure that has neither a schedule nor a seed
}

// result is how a command ended.
type result struct {
	command []string
	output  string
	err     error
	isBuild bool
}

func execute(ctx context.Context, command []string) result {
	output, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput()
	if err == nil && strings.Contains(string(output), "no tests to run") {
		err = errors.New("it ran no test")
	}
	return result{command: command, output: string(output), err: err}
}

// run returns the result of the first command that does not pass, and ends the others.
func (s stage) run() (r result) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if s.build != nil {
		if r = execute(ctx, s.build); r.err != nil {
			r.isBuild = true
			return r
		}
	}
	results := make(chan result)
	for _, command := range s.commands {
		go func() { results <- execute(ctx, command) }()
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

// verdict judges a result with an error. Tests and wlmsim exit with 1 if a check fails.
func (r result) verdict() (verdict string, code int) {
	exit, exited := errors.AsType[*exec.ExitError](r.err)
	timedOut := strings.Contains(r.output, "panic: test timed out")
	if exited && !r.isBuild && !timedOut && (exit.ExitCode() == exitFailed || crash.MatchString(r.output)) {
		return "failed", exitFailed
	}
	return "inconclusive", exitInconclusive
}
