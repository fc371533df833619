package recording

import (
	"net"
	"net/http"
	"sync"
)

// sockets finds the TCP connection of an HTTP request, so that [tap.Search] can check whether the client is still
// connected. The request's context ends too late for that. If a client has timed out while its node was paused, the
// node throttles the search before the context ends, and the journal would count a 429 that nobody received.
type sockets struct {
	open sync.Map // from socketKey to *net.TCPConn
}

type socketKey struct{ node, client string }

// of returns the connection of a request to a node, or nil.
func (s *sockets) of(node string, r *http.Request) *net.TCPConn {
	value, _ := s.open.Load(socketKey{node, r.RemoteAddr})
	conn, _ := value.(*net.TCPConn)
	return conn
}

// Listener implements control.Observer.
func (j *journal) Listener(node string, l net.Listener) net.Listener {
	return &socketListener{Listener: l, node: node, sockets: &j.sockets}
}

type socketListener struct {
	net.Listener
	node    string
	sockets *sockets
}

// Accept implements [net.Listener].
func (l *socketListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn, err
	}
	key := socketKey{l.node, tcp.RemoteAddr().String()}
	l.sockets.open.Store(key, tcp)
	return &socket{TCPConn: tcp, forget: func() { l.sockets.open.CompareAndDelete(key, tcp) }}, nil
}

type socket struct {
	*net.TCPConn
	forget func()
}

// Close implements [net.Conn].
func (s *socket) Close() error {
	s.forget()
	return s.TCPConn.Close()
}
