package main

import (
	"bufio"
	"bytes"
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	wlmsim = flag.String("wlmsim", "", "test this binary on real nodes, as make real does")
	jars   = flag.String("jars", "", "the directory for --opensearch")
)

// realRun is a "wlmsim run --opensearch" whose scenario has begun.
type realRun struct {
	*exec.Cmd
	stdout bytes.Buffer
	temp   string // its temporary directory, which the command line of its Java process names
}

func startRealRun(t *testing.T, text string) *realRun {
	if *wlmsim == "" {
		t.Skip("needs OpenSearch: run make real")
	}
	file := filepath.Join(t.TempDir(), "file.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o666))
	r := &realRun{Cmd: exec.CommandContext(t.Context(), *wlmsim, "run", file, "--opensearch", *jars), temp: t.TempDir()}
	r.Env, r.Stdout = append(os.Environ(), "TMPDIR="+r.temp), &r.stdout
	stderr, err := r.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, r.Start())

	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		t.Log(lines.Text())
		if strings.HasPrefix(lines.Text(), "running ") {
			go io.Copy(io.Discard, stderr)
			return r
		}
	}
	t.Fatal("the scenario did not begin")
	return nil
}

// java returns the ID of the run's Java process, or 0 if there is none.
func (r *realRun) java() int {
	out, _ := exec.Command("pgrep", "-f", r.temp+"/wlmsim-real").Output() // It fails if nothing matches.
	pid, _ := strconv.Atoi(strings.TrimSpace(string(out)))
	return pid
}

func TestRealNodesListenOnLoopbackAndEndWithWlmsim(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			r := startRealRun(t, `cluster: {managers: 1, data: 2, coordinators: 1}
steps:
  - {at: 0s, delay: applier.received, node: d1, for: 1h}
  - {at: 0s, put_group: g}
  - {at: 0s, pause: d2, for: 1h}
  - {at: 0s, search: s, takes: 1h}`)
			java := r.java()
			require.NotZero(t, java)

			sockets, err := exec.Command("ss", "--no-header", "--listening", "--tcp", "--udp", "--numeric", "--processes").Output()
			require.NoError(t, err)
			listeners := 0
			for line := range strings.Lines(string(sockets)) {
				if strings.Contains(line, "pid="+strconv.Itoa(java)+",") || strings.Contains(line, "pid="+strconv.Itoa(r.Process.Pid)+",") {
					require.Regexp(t, `^(127\.0\.0\.1|\[::ffff:127\.0\.0\.1\]):`, strings.Fields(line)[4])
					listeners++
				}
			}
			require.Equal(t, 16, listeners, "each of four nodes has two ports, and a relay for each")

			require.NoError(t, r.Process.Signal(signal))
			require.Error(t, r.Wait())
			require.Eventually(t, func() bool { return r.java() == 0 }, time.Minute, 50*time.Millisecond)
			left, err := os.ReadDir(r.temp)
			require.NoError(t, err)
			require.Empty(t, left)
		})
	}
}

func TestStoppedJavaProcessMakesTheRunInconclusive(t *testing.T) {
	r := startRealRun(t, `cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 5}}
load: {l: {group: g, every: 100ms, for: 5s}}
expect: [load.l.throttled == 0]`)
	java := r.java()
	require.NotZero(t, java)
	require.NoError(t, syscall.Kill(java, syscall.SIGSTOP))
	time.Sleep(2 * time.Second) // This is the stall.
	require.NoError(t, syscall.Kill(java, syscall.SIGCONT))

	require.Error(t, r.Wait())
	require.Equal(t, 3, r.ProcessState.ExitCode(), r.stdout.String())
	require.Contains(t, r.stdout.String(), "the real nodes stalled")
}
