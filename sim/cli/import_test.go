//go:build unix

package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// startPolledNode serves a node with some running searches. It closes polled after the first poll.
func startPolledNode(t *testing.T, searches int) (url string, polled chan struct{}) {
	var tasks []string
	for i := range searches {
		tasks = append(tasks, fmt.Sprintf(`{"node": "n1", "id": %d, "description": "indices[logs], source[]"}`, i+1))
	}

	var polls atomic.Int64
	polled = make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case path == "/_tasks":
			if polls.Add(1) == 2 { // So the first poll is complete.
				close(polled)
			}
			fmt.Fprintf(w, `{"tasks": [%s]}`, strings.Join(tasks, ","))
		case strings.HasPrefix(path, "/_nodes"):
			fmt.Fprint(w, `{"nodes": {"n1": {"name": "n1", "roles": ["data"], "thread_pool": {"search": {"size": 4}}}}}`)
		default:
			fmt.Fprint(w, "null")
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, polled
}

func TestClosedTerminalKeepsThePolls(t *testing.T) {
	skipUnderNohup(t)
	url, polled := startPolledNode(t, 1)

	var printed strings.Builder
	output := filepath.Join(t.TempDir(), "polled.yaml")
	c := exec.Command("wlmsim", "import", url, "--poll", "-o", output)
	c.Stderr = &printed
	require.NoError(t, c.Start())
	exited := make(chan error, 1)
	go func() { exited <- c.Wait() }()
	select {
	case <-polled:
	case err := <-exited:
		t.Fatalf("import ended before it had polled: %v\n%s", err, &printed)
	}
	require.NoError(t, c.Process.Signal(syscall.SIGHUP))
	require.NoError(t, <-exited, &printed)

	_, err := os.Stat(output)
	require.NoError(t, err)
	require.Regexp(t, `^polling .*\nwarning   not all nodes count their searches`, printed.String())
	require.Equal(t, 1, strings.Count(printed.String(), "search.request_stats_enabled"), "a warning is not repeated")
	require.Contains(t, printed.String(), "it cannot be sized as it is: ")
	require.NotContains(t, printed.String(), "wlmsim size")
}

// cancelledByFile is a context that ends when its Err is called after a file has been created.
type cancelledByFile struct {
	context.Context
	cancel func()
	path   string
}

func (c cancelledByFile) Err() error {
	if exists(c.path) {
		c.cancel()
	}
	return c.Context.Err()
}

func TestSignalAfterThePollsSkipsOnlyTheTrialSizing(t *testing.T) {
	testenv.Slow(t)
	url, _ := startPolledNode(t, 40)
	output := filepath.Join(t.TempDir(), "polled.yaml")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var printed strings.Builder
	c := newImport(streams{err: &printed})
	c.SetArgs([]string{url, "--poll", "--for=1s", "-o", output})
	require.NoError(t, c.ExecuteContext(cancelledByFile{ctx, cancel, output}))

	require.FileExists(t, output)
	require.Contains(t, printed.String(), "next: wlmsim size")
	require.Error(t, ctx.Err(), "the trial sizing must look for a signal")
}

func skipUnderNohup(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the command would inherit nohup")
	}
}

func TestImportChecksItsDirectoryBeforeItPolls(t *testing.T) {
	url, _ := startPolledNode(t, 1)
	notADirectory := filepath.Join(t.TempDir(), "file") // Permissions would not stop root.
	require.NoError(t, os.WriteFile(notADirectory, nil, 0o600))

	out, err := exec.Command("wlmsim", "import", url, "--poll", "--for=1s", "-o", notADirectory+"/a.yaml").CombinedOutput()
	require.EqualError(t, err, fmt.Sprint("exit status ", exitInconclusive), "%s", out)
	require.Contains(t, string(out), "want a file in a writable directory")
	require.NotContains(t, string(out), "polling")
}
