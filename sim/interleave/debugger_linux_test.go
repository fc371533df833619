package interleave_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// roleVariable tells this test binary which part it plays in a process that a test has started.
const roleVariable = "DEBUGGER_TEST_ROLE"

// traced runs a command line under a tracer with the given name, and returns its output. The tracer is
// this binary, which runs [TestAsTracer].
func traced(t *testing.T, tracer, commandLine string) string {
	self, err := os.Executable()
	require.NoError(t, err)
	link := filepath.Join(t.TempDir(), tracer)
	require.NoError(t, os.Symlink(self, link))
	c := plainCommand(link, "-test.run=^TestAsTracer$")
	c.Env = append(c.Env, roleVariable+"=trace "+commandLine)
	out, err := c.CombinedOutput()
	if strings.Contains(string(out), "operation not permitted") {
		t.Skip("this system forbids ptrace")
	}
	require.NoError(t, err, string(out))
	return string(out)
}

func TestAsTracer(t *testing.T) {
	commandLine, isTracer := strings.CutPrefix(os.Getenv(roleVariable), "trace ")
	if !isTracer {
		t.Skip("only runs in the process of another test")
	}
	runtime.LockOSThread() // The tracer is one thread.
	words := strings.Fields(commandLine)
	c := exec.Command(words[0], words[1:]...)
	c.Env = append(os.Environ(), roleVariable+"=traced")
	c.Stdout, c.Stderr, c.SysProcAttr = os.Stdout, os.Stderr, &syscall.SysProcAttr{Ptrace: true}
	require.NoError(t, c.Start())
	for {
		var status syscall.WaitStatus
		_, err := syscall.Wait4(c.Process.Pid, &status, 0, nil)
		require.NoError(t, err)
		if !status.Stopped() {
			return
		}
		signal := status.StopSignal()
		if signal == syscall.SIGTRAP { // which reports the start
			signal = 0
		}
		_ = syscall.PtraceCont(c.Process.Pid, int(signal)) // If the process is exiting, Wait4 reports that.
	}
}

func TestOnlyADebuggerKeepsTheTestsInItsProcess(t *testing.T) {
	shell, dir := plainShell(t)
	binary := filepath.Join(dir, "suite.test")
	out, err := shell("go test -c -o " + binary + " ./testdata/suite")
	require.NoError(t, err, out)

	out = traced(t, "dlv", binary+" -test.v")
	require.Contains(t, out, "--- PASS: TestOrdinary")
	require.Regexp(t, `(?s)a debugger would not follow.*--- FAIL: TestExplored`, out)

	require.Contains(t, traced(t, "strace", binary+" -test.v"), "--- PASS: TestExplored")
}

func TestLongStepUnderADebuggerIsNoHang(t *testing.T) {
	if os.Getenv(roleVariable) == "traced" {
		pause := make(chan int)
		time.AfterFunc(13*time.Second, func() { close(pause) }) // longer than the watchdog waits
		o := explore(t, defaults, func(t testing.TB) {
			<-pause
			t.Error("the step has ended")
		})
		require.Contains(t, o.failure, "the step has ended")
		return
	}
	needHooks(t)
	if testing.Short() {
		t.Skip("waits for the watchdog")
	}
	t.Parallel()
	require.Contains(t, traced(t, "dlv", os.Args[0]+" -test.v -test.run=^"+t.Name()+"$"), "--- PASS: "+t.Name())
}
