package breaker

import (
	"crypto/tls"
	"net"
	"net/http"
	"sync/atomic"
)

// headerFactor is the memory for each byte of very short HTTP headers.
const headerFactor = 24

// Listener accounts for long HTTP headers, which a server reads before any handler runs.
// The server's ConnState must be [ConnState]. TLS goes on top of the result.
func (b *Breaker) Listener(l net.Listener) net.Listener { return listener{l, b} }

type listener struct {
	net.Listener
	breaker *Breaker
}

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if tcp, ok := c.(*net.TCPConn); ok {
		return &conn{TCPConn: tcp, account: Account{Breaker: l.breaker}}, err
	}
	return c, err
}

type conn struct {
	*net.TCPConn
	account     Account
	inHandler   atomic.Bool
	headerBytes atomic.Int64
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.TCPConn.Read(p)
	if !c.inHandler.Load() && c.headerBytes.Add(int64(n)) > Small {
		if full := c.account.Reserve("<http_headers>", headerFactor*n); full != nil {
			_ = c.Close() // or the server might read on, without these bytes
			return 0, full
		}
	}
	return n, err
}

// ConnState tells a connection of [Breaker.Listener] where headers begin and end.
func ConnState(c net.Conn, state http.ConnState) {
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn()
	}
	if metered, ok := c.(*conn); ok {
		metered.inHandler.Store(state == http.StateActive)
		metered.headerBytes.Store(0)
		if state != http.StateActive {
			metered.account.ReleaseAll()
		}
	}
}
