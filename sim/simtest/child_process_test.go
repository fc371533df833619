package simtest_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

const childVariable = "WLMSIM_TEST_CHILD"

// inChildProcess reports whether [outputOfChildProcess] has started this process.
func inChildProcess() bool { return os.Getenv(childVariable) != "" }

// outputOfChildProcess runs a test again in a process of its own, where it may fail, leak or crash.
func outputOfChildProcess(t *testing.T, flags ...string) string {
	testenv.Slow(t)
	flags = append(flags, "-test.timeout=5m", "-test.run=^"+t.Name()+"$")
	command := exec.CommandContext(t.Context(), os.Args[0], flags...)
	command.Env = append(os.Environ(), childVariable+"=1")
	out, _ := command.CombinedOutput() // The output says how it ended.
	return string(out)
}
