package main

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVerdictIsThatOfTheFirstStageThatDoesNotPass(t *testing.T) {
	for _, row := range []struct {
		build, script, want string
		code                int
	}{
		{"true", "true", "--for 1m0s\n\npassed: first, second, last, in ", 0},
		{"true", "echo why; exit 1", "why\n\nto repeat the stage: sh -c 'echo why; exit 1' # twice\nfailed: second ", 1},
		{"true", "echo why; exit 3", "why\n\n.*\ninconclusive: second ", 3},
		{"true", "echo fatal error: why; exit 2", "fatal error: why\n\n.*\nfailed: second ", 1},
		{"true", "echo panic: test timed out; exit 1", "panic: test timed out\n\n.*\ninconclusive: second ", 3},
		{"true", "echo no tests to run", "no tests to run\n\n.*\ninconclusive: second ", 3},
		{"false", "exit 1", "\nto repeat the stage: false.*\ninconclusive: second ", 3},
	} {
		var out strings.Builder
		code := runStages(&out, io.Discard, []stage{
			{name: "first", commands: [][]string{{"echo", "noise"}}},
			{name: "second", build: []string{row.build}, commands: [][]string{{"true"}, {"sh", "-c", row.script}}, advice: "twice"},
			{name: "last", commands: [][]string{{"echo"}}, timed: true},
		})
		require.Equal(t, row.code, code)
		require.Regexp(t, "^"+row.want+".*\n$", out.String())
	}
}

func TestFailureEndsTheOtherCommandsOfItsStage(t *testing.T) {
	r := stage{commands: [][]string{{"sleep", "3600"}, {"false"}}}.run()
	require.Equal(t, []string{"false"}, r.command)
}
