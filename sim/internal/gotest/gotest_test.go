package gotest_test

import (
	"flag"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/gotest"
)

func TestPatternSurvivesAShell(t *testing.T) {
	out, err := exec.Command("sh", "-c", "printf %s "+gotest.Pattern("TestA/it's_(1+$x)")).Output()
	require.NoError(t, err)
	require.Equal(t, `^TestA$/^it's_\(1\+\$x\)$`, string(out))
}

func TestPackageIsTheOneUnderTest(t *testing.T) {
	require.Equal(t, "github.com/wlmsim/wlmsim/sim/internal/gotest", gotest.Package())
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
