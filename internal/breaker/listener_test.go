package breaker

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/netutil"
)

// holdingServer starts a server whose responses never end, and returns how to connect to it.
func holdingServer(t *testing.T, b *Breaker) (dial func() net.Conn) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}))
	server.Listener = b.Listener(netutil.LimitListener(server.Listener, 1000)) // wraps connections, as fault injection does
	Metered(server.Config)
	server.Start()
	t.Cleanup(func() {
		server.Close()
		require.Empty(t, b.connections.open)
		require.Zero(t, b.connections.headers.Used())
	})
	return func() net.Conn {
		c, err := net.Dial("tcp", server.Listener.Addr().String())
		require.NoError(t, err)
		require.NoError(t, c.SetDeadline(time.Now().Add(time.Minute)))
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
}

// served sends a request, and reports whether a response begins before the connection is closed.
func served(t *testing.T, c net.Conn, headers, body string) bool {
	_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a\r\n"+headers+"\r\n"+body) // the read fails too
	status, err := bufio.NewReader(c).ReadString('\n')
	require.NotErrorIs(t, err, os.ErrDeadlineExceeded)
	return strings.Contains(status, "200")
}

func TestConnectionLimitClosesSilentConnectionsFirst(t *testing.T) {
	b := New(1 << 20)
	b.connections.limit = 2
	dial := holdingServer(t, b)
	silent := dial()
	require.True(t, served(t, dial(), "", ""))
	require.True(t, served(t, dial(), "", ""))
	require.False(t, served(t, silent, "", ""))
	require.False(t, served(t, dial(), "", ""), "both connections have a request in flight")
}

func TestListenerCountsHeadersButNotBodies(t *testing.T) {
	dial := holdingServer(t, New(1<<20))
	for range 20 {
		require.True(t, served(t, dial(), "Content-Length: 50000\r\n", strings.Repeat("x", 50_000)))
	}
	many := strings.Repeat("a: "+strings.Repeat("b", 40)+"\r\n", 480) // Go 1.27 allows 500 headers.
	require.True(t, served(t, dial(), many, ""))
	require.False(t, served(t, dial(), many, ""), "the headers of requests in flight add up")
	require.True(t, served(t, dial(), "", ""))
}
