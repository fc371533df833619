//go:build unix

package surroundings_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain/toolchaintest"
)

// build is a way to build a user's tests.
type build string

const (
	deterministic build = "deterministic"
	normal        build = "normal" // with the hooks of package interleave
	withoutHooks  build = "without hooks"
)

// compile builds testdata/races in a module outside the checkout, and returns the test binary.
func compile(t *testing.T, b build) (binary string) {
	root, err := filepath.Abs("../../../..")
	require.NoError(t, err)
	toolchaintest.NeedOverlay(t)
	compiler, err := toolchain.Find(t.Context(), "go", root)
	require.NoError(t, err)
	require.NoError(t, compiler.PatchForTests(t.Context(), filepath.Join(root, "bin", "_overlay")))

	// Outside a workspace, -trimpath would make Go compile all of our packages again.
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/races")))
	own, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	goLine := regexp.MustCompile(`(?m)^go .*\n`).Find(own)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), fmt.Appendf(nil, "module example.org/races\n%s", goLine), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.work"), fmt.Appendf(nil, "%suse .\nuse %q\n", goLine, root), 0o600))

	binary = filepath.Join(dir, "races.test")
	args := []string{"-c", "-vet=off", "-ldflags=-s", "-o", binary}
	var command *exec.Cmd
	switch b {
	case deterministic:
		command = compiler.Command(t.Context(), "test", args...)
	case normal:
		command = compiler.SharedCommand(t.Context(), "test", args...)
	case withoutHooks:
		command = exec.CommandContext(t.Context(), compiler.Go(), append([]string{"test"}, args...)...)
		command.Env = append(os.Environ(), "GOFLAGS=")
	}
	command.Dir = dir
	command.Env = append(command.Env, "GOWORK="+filepath.Join(dir, "go.work"))
	out, err := command.CombinedOutput()
	require.NoError(t, err, string(out))
	return binary
}

// surroundings say how a test binary runs.
type surroundings struct {
	name       string
	slowTest   bool
	env, flags []string
	// The process is stopped for this long after each runsFor. Zero never stops it.
	stoppedFor, runsFor time.Duration
	stoppedOnce         bool
}

// run returns the verbose output of the tests that match a pattern.
func (s surroundings) run(t *testing.T, binary, pattern string) string {
	// The timeout of a test binary needs a processor, which a busy goroutine may keep.
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	if s.slowTest {
		pattern += "|SlowNeighbor"
	}
	flags := append([]string{"-test.v", "-test.parallel=16", "-test.timeout=10m", "-test.run=" + pattern}, s.flags...)
	var out strings.Builder
	command := exec.CommandContext(ctx, binary, flags...)
	command.Dir, command.Stdout, command.Stderr = filepath.Dir(binary), &out, &out
	command.Env = append(os.Environ(), s.env...)
	require.NoError(t, command.Start())

	ended := make(chan error, 1)
	go func() { ended <- command.Wait() }()
	var stop <-chan time.Time
	if s.stoppedFor > 0 {
		stop = time.After(s.runsFor)
	}
	for {
		select {
		case <-ended: // A buggy test makes it fail.
			t.Logf("%v, CPU time %v", command.ProcessState, command.ProcessState.UserTime()+command.ProcessState.SystemTime())
			return out.String()
		case <-stop:
		}

		// A signal fails only if the process has ended.
		_ = command.Process.Signal(syscall.SIGSTOP)
		time.Sleep(s.stoppedFor)
		_ = command.Process.Signal(syscall.SIGCONT)
		if !s.stoppedOnce {
			stop = time.After(s.runsFor)
		}
	}
}

var testHeader = regexp.MustCompile(`^(?:=== \w+|--- \w+:) +(\w+)`)

// outputByTest sorts the lines of a verbose output by their top-level test.
func outputByTest(out string) map[string]string {
	byTest, test := map[string]string{}, ""
	for line := range strings.Lines(out) {
		if m := testHeader.FindStringSubmatch(line); m != nil {
			test = m[1]
		}
		byTest[test] += line
	}
	return byTest
}
