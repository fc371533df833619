package gotest_test

import (
	"flag"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
)

func TestPatternSurvivesAShell(t *testing.T) {
	out, err := exec.Command("sh", "-c", "printf %s "+gotest.Pattern("TestA/it's_(1+$x)")).Output()
	require.NoError(t, err)
	require.Equal(t, `^TestA$/^it's_\(1\+\$x\)$`, string(out))
}

func TestPatternSelectsEveryTestIfGoTestDoesNotKnowTheName(t *testing.T) {
	for _, name := range []string{"admits only one", "admits", "Testing", "TestLimit admits one", "GET /_search", "Test-1", ""} {
		require.Equal(t, ".", gotest.Pattern(name), name)
	}
	for name, want := range map[string]string{
		"Test": "'^Test$'", "TestSuite/TestMethod": "'^TestSuite$/^TestMethod$'", "Test_é": "'^Test_é$'",
		"FuzzA/seed#0": "'^FuzzA$/^seed#0$'", "ExampleRun_lag": "'^ExampleRun_lag$'",
	} {
		require.Equal(t, want, gotest.Pattern(name))
	}
}

func TestPackageIsTheOneUnderTest(t *testing.T) {
	require.Equal(t, "github.com/wlmsim/wlmsim/internal/goruntime/gotest", gotest.Package())
}

func TestZeroTestHasNoCutoff(t *testing.T) {
	_, ok := gotest.Cutoff(new(testing.T))
	require.False(t, ok)

	_, hasDeadline := t.Deadline()
	_, ok = gotest.Cutoff(t)
	require.Equal(t, hasDeadline, ok)
}

func TestProcessThatHasOutlivedItsTimeoutIsNotAboutToEnd(t *testing.T) {
	timeout := flag.Lookup("test.timeout").Value
	before := timeout.String()
	t.Cleanup(func() { require.NoError(t, timeout.Set(before)) })
	for _, value := range []string{"1ns", "0s", "1000h"} {
		require.NoError(t, timeout.Set(value))
		require.False(t, gotest.IsAboutToTimeOut(), value)
	}
}
