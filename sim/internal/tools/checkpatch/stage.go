package main

import (
	"bufio"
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
	summarizes bool       // whether the stage's output is shown even if the stage passes
	seeds      []string   // the variables, as NAME=VALUE, that a replay of one of its tests needs
	advice     string     // how to repeat a failure that has neither a schedule nor a seed
}

// result is how a command ended.
type result struct {
	command []string
	output  string
	err     error
	isBuild bool
}

// progressLine matches the progress of exactgo, of the Interleaved tests and of wlmsim.
var progressLine = regexp.MustCompile(`^(compiling the standard library|explored up to |\d+ of \d+ \w+, \d+ failed)`)

// execute runs a command. It passes lines of progress on at once, and keeps the other output.
func execute(ctx context.Context, command []string, progress func(line string)) result {
	var output strings.Builder
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	reader, writer := io.Pipe()
	c.Stdout, c.Stderr = writer, writer
	go func() { writer.CloseWithError(c.Run()) }()
	var err error
	for lines := bufio.NewReader(reader); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		if progressLine.MatchString(line) {
			progress(strings.TrimSpace(line))
		} else {
			output.WriteString(line)
		}
	}
	if err == io.EOF && ranNoTest(output.String()) {
		err = errors.New("it ran no test")
	} else if err == io.EOF {
		err = nil
	}
	return result{command: command, output: output.String(), err: err}
}

// run returns the result of the first command that does not pass, and ends the others.
func (s stage) run(progress func(line string)) (r result) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if s.build != nil {
		progress("compiling")
		if r = execute(ctx, s.build, progress); r.err != nil {
			r.isBuild = true
			return r
		}
	}
	progress("running")
	results := make(chan result)
	for _, command := range s.commands {
		go func() { results <- execute(ctx, command, progress) }()
	}
	for range s.commands {
		next := <-results
		if r.err == nil {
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

// hangingTest matches a test that the watchdog has ended. The watchdog lists a subtest after its parent, so the
// last match is the most specific.
var hangingTest = regexp.MustCompile(`(?m)^--- FAIL: (\S+) \(hangs\)$`)

// timedOut reports whether a test binary or wlmsim has given up on a test.
func (r result) timedOut() bool {
	exit, exited := errors.AsType[*exec.ExitError](r.err)
	return strings.Contains(r.output, "panic: test timed out") ||
		exited && exit.ExitCode() == exitInconclusive && strings.Contains(r.output, "process: timeout after")
}

const slowMachineAdvice = "on a slow machine, try make check-patch TIMEOUT=1h"

// verdict decides whether a command that ended with an error has failed, or is inconclusive. Tests and wlmsim exit
// with 1 if a check fails.
func (r result) verdict() (verdict, reason string, code int) {
	exit, exited := errors.AsType[*exec.ExitError](r.err)
	hanging := hangingTest.FindAllStringSubmatch(r.output, -1)
	switch {
	case r.isBuild:
		return "inconclusive", "the build failed", exitInconclusive
	case hanging != nil:
		return "failed", hanging[len(hanging)-1][1] + " hangs; " + slowMachineAdvice, exitFailed
	case r.timedOut():
		return "inconclusive", "timed out; " + slowMachineAdvice, exitInconclusive
	case exited && (exit.ExitCode() == exitFailed || crash.MatchString(r.output)):
		return "failed", r.err.Error(), exitFailed
	}
	return "inconclusive", r.err.Error(), exitInconclusive
}

// testedPackage matches the line of go test for a package in which tests have run and passed.
var testedPackage = regexp.MustCompile(`(?m)^ok +\t\S+\t\S+$`)

// ranNoTest reports whether the output of a test command shows that no test has run in any package. It is false if
// tests have passed in one package and none has run in another. No test runs in a package that has only TestManual
// tests, because those are skipped.
func ranNoTest(output string) bool {
	return strings.Contains(output, "no tests to run") && !testedPackage.MatchString(output)
}
