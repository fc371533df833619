package cli

import (
	"bufio"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live"
)

func TestCommandsNameARedirectThatWouldExposeThePassword(t *testing.T) {
	t.Parallel()
	var reached atomic.Int64
	count := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { reached.Add(1) })
	plain, secure := httptest.NewServer(count), httptest.NewTLSServer(count)
	defer plain.Close()
	defer secure.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem") // All test servers have the same certificate.
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	require.NoError(t, os.WriteFile(ca, certificate, 0o600))
	for _, target := range []string{plain.URL, strings.Replace(secure.URL, "127.0.0.1", "localhost", 1)} {
		proxy := httptest.NewTLSServer(http.RedirectHandler(target, http.StatusFound))
		defer proxy.Close()
		withLogin := strings.Replace(proxy.URL, "://", "://admin:secret@", 1)
		for _, args := range [][]string{
			{"import", withLogin, "--server-ca", ca, "-o", filepath.Join(t.TempDir(), "a.yaml")},
			{"ctl", "status", "--control", withLogin, "--tls-ca", ca},
			{"ctl", "status", "--control", proxy.URL, "--tls-ca", ca, "--password", "secret"},
		} {
			code, _, errs := command(args...)
			require.Equal(t, exitInconclusive, code, errs)
			require.Contains(t, errs, "redirects to "+target+": credentials are not sent")
			require.NotContains(t, errs, "secret")
		}
	}
	require.Zero(t, reached.Load())
}

func TestSecureClusterOnLocalhost(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := startControlled(t, "--nodes", "1", "--http", "127.0.0.1:0", "--secure", dir)
	t.Run("ctl logs in through a node", func(t *testing.T) {
		node := strings.Replace(c.Nodes[0].URL, "https://127.0.0.1", "localhost", 1)
		code, _, errs := command("ctl", "status", "--secure", dir, "--control", node)
		require.Zero(t, code, errs)
	})
	t.Run("a large request gets its 401", func(t *testing.T) {
		trusted, err := live.Security{CA: filepath.Join(dir, "ca.pem")}.Client()
		require.NoError(t, err)
		for _, server := range []string{c.Nodes[0].URL, c.Control} {
			conn, err := tls.Dial("tcp", strings.TrimPrefix(server, "https://"), trusted)
			require.NoError(t, err)
			defer conn.Close()
			const size = 9_000_000
			_, err = fmt.Fprintf(conn, "POST /_bulk HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s",
				size, make([]byte, size))
			require.NoError(t, err)
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			require.NoError(t, err)
			require.Equal(t, http.StatusUnauthorized, response.StatusCode)
		}
	})
}
