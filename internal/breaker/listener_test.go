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
		require.Zero(t, b.connections.count)
		require.Zero(t, b.connections.headers.own.Load())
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
	b.connections.pool.limit = 2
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

func TestStuckNodeLeavesTheOthersTheirConnections(t *testing.T) {
	b := New(1 << 20)
	b.connections.pool.limit = 8
	stuck, healthy := holdingServer(t, b.Share(2)), holdingServer(t, b.Share(2))
	for range 8 {
		require.True(t, served(t, stuck(), "", ""))
	}

	idle := healthy()
	require.True(t, served(t, healthy(), "", "")) // The server has accepted idle by now.
	require.False(t, served(t, stuck(), "", ""), "the stuck node must not take the place of another's idle connection")
	require.True(t, served(t, idle, "", ""))
	require.False(t, served(t, healthy(), "", ""), "the total stays bounded")
}

func TestStuckNodeLeavesTheOthersTheirMemory(t *testing.T) {
	for name, budget := range map[string]func(*Breaker) *Breaker{
		"requests": func(b *Breaker) *Breaker { return b },
		"headers":  func(b *Breaker) *Breaker { return b.connections.headers },
	} {
		t.Run(name, func(t *testing.T) {
			b := New(1 << 20)
			fill := func(node *Breaker) (accounts []*Account) {
				for {
					a := &Account{Breaker: node}
					if a.Reserve("search", 1<<10) != nil {
						return accounts
					}
					accounts = append(accounts, a)
				}
			}
			stuck, healthy, kib := budget(b.Share(2)), budget(b.Share(2)), int(budget(b).limit>>10)
			require.Len(t, fill(stuck), kib)
			for range 2 {
				accounts := fill(healthy)
				require.Len(t, accounts, kib/4)
				for _, a := range accounts {
					a.ReleaseAll()
				}
			}
		})
	}
}
