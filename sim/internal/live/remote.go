package live

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
)

// Other clusters connect to a node's gossip port, which _nodes shows as its transport address. Both ends
// first send one of these greetings. They have the length of keptHello, so that one read tells all kinds
// of connection apart. Mutual TLS follows if the nodes have certificates.
const (
	plainRemoteHello  = "wlmsim ccs \n"
	secureRemoteHello = "wlmsim ccss\n"
)

// remoteLinks dials other clusters, and is the listener for their connections.
type remoteLinks struct {
	security Security
	resolver livenet.Resolver
	tls      *tls.Config // nil: plain text
	address  net.Addr
	dial     dialFunc
	accepted chan net.Conn
	slots    chan struct{}   // has an element for each incoming connection
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
}

func newRemoteLinks(s Security, r livenet.Resolver, config *tls.Config, address net.Addr, dial dialFunc) *remoteLinks {
	l := &remoteLinks{
		security: s,
		resolver: r,
		tls:      config,
		address:  address,
		dial:     dial,
		accepted: make(chan net.Conn),
	}
	l.slots = make(chan struct{}, maxPortConnections)
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

func (l *remoteLinks) hello() string {
	if l.tls == nil {
		return plainRemoteHello
	}
	return secureRemoteHello
}

// check returns an error if the address of a remote cluster is not a loopback address and this node has no
// TLS. With TLS, every address is accepted, even a host name that cannot be resolved yet.
func (l *remoteLinks) check(address string) error {
	if l.tls != nil {
		return nil
	}
	_, err := l.resolve(l.ctx, address)
	return err
}

// resolve returns the current IP addresses of a remote cluster's node. Without TLS, it fails unless all of
// them are loopback addresses.
func (l *remoteLinks) resolve(ctx context.Context, address string) ([]netip.AddrPort, error) {
	all, err := l.resolver.Resolve(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("remote cluster %w", err)
	}
	if l.tls == nil && slices.ContainsFunc(all, func(at netip.AddrPort) bool { return !at.Addr().IsLoopback() }) {
		return nil, fmt.Errorf("remote cluster address %q is not a loopback address, so it requires TLS: start the nodes of both clusters with --tls-cert, --tls-key and --tls-ca",
			address)
	}
	return all, nil
}

// dialAny returns a connection to the first address that accepts one. If ctx has a deadline, the remaining
// time is divided equally among the addresses that have not been tried.
func (l *remoteLinks) dialAny(ctx context.Context, addresses []netip.AddrPort) (net.Conn, error) {
	var errs []error
	for i, at := range addresses {
		attempt, cancel := ctx, func() {}
		if deadline, limited := ctx.Deadline(); limited {
			attempt, cancel = context.WithTimeout(ctx, time.Until(deadline)/time.Duration(len(addresses)-i))
		}
		conn, err := l.dial(attempt, at.String())
		cancel()
		if err == nil {
			return conn, nil
		}
		errs = append(errs, err)
	}
	return nil, errs[0]
}

// tlsConfig returns the TLS configuration for one connection to or from another cluster. If [Security.RemoteCA] is
// set, it rereads that file each time, since wlmsim up --secure replaces the file at each start.
func (l *remoteLinks) tlsConfig() (*tls.Config, error) {
	config := l.tls.Clone()
	if l.security.RemoteCA == "" {
		return config, nil
	}
	authority, err := Security{CA: l.security.RemoteCA}.authority()
	if err != nil {
		return nil, err
	}
	config.RootCAs, config.ClientCAs = authority, authority
	return config, nil
}

func (l *remoteLinks) dialRemote(ctx context.Context, address string) (net.Conn, error) {
	addresses, err := l.resolve(ctx, address)
	if err != nil {
		return nil, err
	}
	conn, err := l.dialAny(ctx, addresses)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	secured, err := l.greet(ctx, conn, address)
	if err != nil {
		_ = conn.Close()
	}
	return secured, err
}

func (l *remoteLinks) greet(ctx context.Context, conn net.Conn, address string) (net.Conn, error) {
	reply := make([]byte, len(l.hello()))
	// Ignore both errors. Either leaves the reply incomplete, which the switch below reports.
	_, _ = io.WriteString(conn, l.hello())
	_, _ = io.ReadFull(conn, reply)
	switch {
	case !isRemoteHello(string(reply)):
		return nil, errors.New("no wlmsim node responds at this transport address: use the seeds that wlmsim up prints")
	case string(reply) != l.hello():
		return nil, errors.New("only one of the two clusters uses TLS")
	case l.tls == nil:
		return conn, nil
	}
	config, err := l.tlsConfig()
	if err != nil {
		return nil, err
	}
	config.ServerName, _, _ = net.SplitHostPort(address)
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("%w; the clusters need the same --tls-ca, or each other's as --remote-ca", err)
	}
	return secured, nil
}

func isRemoteHello(text string) bool { return text == plainRemoteHello || text == secureRemoteHello }

// divert serves a connection to the gossip port if hello, its first bytes, is the greeting of another
// cluster. It reports whether that was so.
func (l *remoteLinks) divert(conn net.Conn, hello string) (served bool) {
	if !isRemoteHello(hello) {
		return false
	}
	select {
	case l.slots <- struct{}{}:
		l.serveRemote(conn, hello)
		<-l.slots
	default: // All slots are in use, so drop the new connection. Closing an older one would fail its searches.
	}
	return true
}

// serveRemote passes an incoming connection to Accept, and returns when it has been closed.
func (l *remoteLinks) serveRemote(socket net.Conn, hello string) {
	if _, err := io.WriteString(socket, l.hello()); err != nil || hello != l.hello() {
		return
	}
	closed := make(chan struct{})
	conn, err := l.authenticate(watchedConn{socket, sync.OnceFunc(func() { close(closed) })})
	if err != nil {
		return
	}
	select {
	case l.accepted <- conn:
		<-closed
	case <-l.ctx.Done():
	}
}

func (l *remoteLinks) authenticate(conn net.Conn) (net.Conn, error) {
	if l.tls == nil {
		return conn, nil
	}
	config, err := l.tlsConfig()
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(helloTimeout))
	defer conn.SetDeadline(time.Time{})
	secured := tls.Server(conn, config)
	return secured, secured.Handshake()
}

// watchedConn is a connection that reports its Close.
type watchedConn struct {
	net.Conn
	onClose func()
}

func (c watchedConn) Close() error {
	defer c.onClose()
	return c.Conn.Close()
}

func (l *remoteLinks) Accept() (net.Conn, error) {
	select {
	case conn := <-l.accepted:
		return conn, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *remoteLinks) Addr() net.Addr { return l.address }

func (l *remoteLinks) Close() error {
	l.cancel()
	return nil
}
