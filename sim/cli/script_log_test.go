package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"
)

// scriptT runs scripts in a test. Package testscript logs why a script failed after all that its
// commands printed, which can be hundreds of lines; scriptT logs it before.
type scriptT struct{ *testing.T }

func (t scriptT) Run(name string, script func(testscript.T)) {
	t.T.Run(name, func(t *testing.T) { script(scriptT{t}) })
}

func (t scriptT) Verbose() bool { return testing.Verbose() }

// Log is called once, with the whole log of a script.
func (t scriptT) Log(args ...any) {
	for _, log := range args {
		if text, ok := log.(string); ok {
			log = causeOf(text) + text
		}
		t.T.Log(log)
	}
}

var (
	scriptFailure = regexp.MustCompile(`(?m)^FAIL: \S+\.txt(ar)?:\d+: .*\n`)
	programStart  = regexp.MustCompile(`(?m)^> (\[\S+\] )*(! )?(exec|exits|times-out|outwaits) .*\n`)
	standardError = regexp.MustCompile(`(?m)^\[stderr\]\n([^>].*\n|\n){1,10}`)
)

// causeOf returns a heading for the log of a failed script: the failure, the program that ran last,
// and the start of its standard error. It returns "" if the script did not fail.
func causeOf(log string) string {
	failure := scriptFailure.FindStringIndex(log)
	if failure == nil {
		return ""
	}
	before, cause := log[:failure[0]], log[failure[0]:failure[1]]
	if programs := programStart.FindAllStringIndex(before, -1); len(programs) > 0 {
		last := before[programs[len(programs)-1][0]:]
		cause += programStart.FindString(last) + standardError.FindString(last)
	}
	return cause + "\nThe whole log:\n"
}

// failedScript records the log of a script, which then ends as if skipped instead of failing the test.
type failedScript struct {
	scriptT
	log *string
}

func (f failedScript) Run(name string, script func(testscript.T)) {
	f.T.Run(name, func(t *testing.T) { script(failedScript{scriptT{t}, f.log}) })
}
func (f failedScript) Parallel()       {}
func (f failedScript) FailNow()        { f.SkipNow() }
func (f failedScript) Log(args ...any) { *f.log = args[0].(string) }

// The log comes from package testscript itself, so this fails if a new version changes its format.
func TestFailedScriptPrintsItsCauseFirst(t *testing.T) {
	var log string
	testscript.RunT(failedScript{scriptT{t}, &log}, testscript.Params{Files: []string{"testdata/failing.txtar"}})
	want := []string{
		"FAIL: testdata/failing.txtar:4: no match for `passed` found in stdout",
		"> ! exec wlmsim run missing.yaml",
		"[stderr]",
	}
	lines := strings.Split(causeOf(log), "\n")
	require.Greater(t, len(lines), len(want), log)
	require.Equal(t, want, lines[:len(want)])
	require.Contains(t, lines[len(want)], "missing.yaml")
	require.NotContains(t, causeOf(log), "Usage")
	require.Contains(t, log, "Usage")
	require.Empty(t, causeOf("> exec wlmsim version\nPASS\n"))
}
