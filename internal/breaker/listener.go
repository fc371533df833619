package breaker

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
)

// maxConnections bounds the HTTP connections of a process. Each takes tens of kilobytes.
const maxConnections = 10_000

// Estimates for HTTP headers.
const (
	freeHeaderBytes = 2 << 10 // The first bytes of a request's headers are not counted.
	headerFactor    = 24      // Each byte read reserves this many bytes, which very short headers need.
	headerLineBytes = 128     // A parsed header takes this much memory besides its text.
)

// connectionPool has the open connections of all nodes of a process.
type connectionPool struct {
	limit int

	mu   sync.Mutex
	open map[*conn]bool
}

// connections is one node's part of a pool.
type connections struct {
	pool *connectionPool
	// headers is separate from the budget of requests, so that a request can still be read and get its 429
	// when that budget is used up.
	headers *Breaker
	assured int // Other nodes cannot take away this many connections; see [Breaker.Share].
	count   int // The pool's mutex guards count.
}

// add registers a new connection, and returns nil if there is room for it. At the limit, it returns a connection
// that the caller must close. It prefers one without a request in flight, so that idle clients cannot lock out
// others. If there is none, it returns the new connection.
func (p *connectionPool) add(c *conn) (excess *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.open) >= p.limit && c.node.count >= c.node.assured {
		if excess = p.idleLocked(c.node); excess == nil {
			return c
		}
		p.removeLocked(excess)
	}
	p.open[c] = true
	c.node.count++
	return excess
}

// idleLocked returns a connection that may be closed to make room for one of a node, or nil.
func (p *connectionPool) idleLocked(node *connections) *conn {
	for c := range p.open {
		if !c.inHandler.Load() && (c.node == node || c.node.count > c.node.assured) {
			return c
		}
	}
	return nil
}

func (p *connectionPool) remove(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.removeLocked(c)
}

func (p *connectionPool) removeLocked(c *conn) {
	if p.open[c] {
		delete(p.open, c)
		c.node.count--
	}
}

// Listener wraps l to limit the memory that a server uses before any handler runs. It limits the number of
// connections and the size of their headers. The server must have been passed to [Metered]. To use TLS, wrap the
// returned listener.
func (b *Breaker) Listener(l net.Listener) net.Listener { return listener{l, b.connections} }

type listener struct {
	net.Listener
	node *connections
}

func (l listener) Accept() (net.Conn, error) {
	for {
		accepted, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		c := &conn{Conn: accepted, node: l.node, headers: Account{Breaker: l.node.headers}}
		excess := l.node.pool.add(c)
		if excess != nil {
			_ = excess.Close() // It may be closed already.
		}
		if excess != c {
			return c, nil
		}
	}
}

type conn struct {
	net.Conn
	node        *connections
	headers     Account
	inHandler   atomic.Bool
	headerBytes atomic.Int64
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.inHandler.Load() {
		return n, err
	}
	if counted := min(n, int(c.headerBytes.Add(int64(n)))-freeHeaderBytes); counted > 0 {
		if full := c.headers.Reserve("<http_headers>", headerFactor*counted); full != nil {
			// Close the connection. The bytes just read are dropped, and the server must not continue after that
			// gap.
			_ = c.Close()
			return 0, full
		}
	}
	return n, err
}

func (c *conn) Close() error {
	c.node.pool.remove(c)
	return c.Conn.Close()
}

// CloseWrite lets net/http deliver a response to a client that is still sending.
func (c *conn) CloseWrite() error {
	if tcp, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return tcp.CloseWrite()
	}
	return nil
}

type connKey struct{}

// Metered changes a server so that it tells the connections of [Breaker.Listener] when they are reading headers.
// It returns the same server.
func Metered(s *http.Server) *http.Server {
	next := s.Handler
	s.ConnState = trackState
	s.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, withoutTLS(c))
	}
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(connKey{}).(*conn); ok && c.headers.held.Load() > 0 {
			// Replace the estimate with the size of the parsed headers. The server reads ahead, so much of what
			// was counted as headers may have been the body.
			c.headers.Settle(parsedHeaderBytes(r))
		}
		next.ServeHTTP(w, r)
	})
	return s
}

func parsedHeaderBytes(r *http.Request) int {
	size := 3*len(r.RequestURI) + len(r.Method) + len(r.Host) + headerLineBytes*len(r.Trailer)
	for name, values := range r.Header {
		for _, value := range values {
			size += headerLineBytes + len(name) + len(value)
		}
	}
	return size
}

func trackState(c net.Conn, state http.ConnState) {
	if metered, ok := withoutTLS(c).(*conn); ok {
		metered.inHandler.Store(state == http.StateActive)
		metered.headerBytes.Store(0)
		if state != http.StateActive {
			metered.headers.ReleaseAll()
		}
	}
}

func withoutTLS(c net.Conn) net.Conn {
	if secured, ok := c.(*tls.Conn); ok {
		return secured.NetConn()
	}
	return c
}
