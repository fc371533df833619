//go:build unix

package cli

import (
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
)

func TestClosedTerminalKeepsThePolls(t *testing.T) {
	skipUnderNohup(t)
	var polls atomic.Int64
	polled := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case path == "/_tasks":
			if polls.Add(1) == 2 { // So the first poll is complete.
				close(polled)
			}
			fmt.Fprint(w, `{"tasks": [{"node": "n1", "id": 1, "description": "indices[logs], source[]"}]}`)
		case strings.HasPrefix(path, "/_nodes"):
			fmt.Fprint(w, `{"nodes": {"n1": {"name": "n1", "roles": ["data"], "thread_pool": {"search": {"size": 4}}}}}`)
		default:
			fmt.Fprint(w, "null")
		}
	}))
	defer server.Close()

	var printed strings.Builder
	output := filepath.Join(t.TempDir(), "polled.yaml")
	c := exec.Command("wlmsim", "import", server.URL, "--poll", "-o", output)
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

func skipUnderNohup(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the command would inherit nohup")
	}
}
