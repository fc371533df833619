package remotelink

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// connectTimeout bounds an attempt to connect to one address, as in OpenSearch.
const connectTimeout = 30 * time.Second

// Pool has a node's connections to remote clusters. It is safe for concurrent use.
type Pool struct {
	ctx  context.Context
	dial Dialer
	work sync.WaitGroup

	mu    sync.Mutex // mu guards the slice links, and the mutable fields of each link.
	links []*link
}

// link holds the connections to one remote cluster.
type link struct {
	cluster.Remote
	// ctx ends when the remote cluster is removed or reconfigured.
	ctx    context.Context
	cancel context.CancelFunc
	conns  []*Conn
	// roundRobin counts the connections that Get has handed out, to choose the next one.
	roundRobin int
	// attemptDone is closed when the current attempt to connect ends. It is nil if none is in progress.
	attemptDone chan struct{}
	// lastErr is the error of the last attempt to connect, or nil.
	lastErr error
}

// NewPool returns a pool whose connections close when ctx ends.
func NewPool(ctx context.Context, dial Dialer) *Pool { return &Pool{ctx: ctx, dial: dial} }

// Wait waits until the pool's goroutines have ended. Call it after the pool's context has ended.
func (p *Pool) Wait() {
	p.Update(nil)
	p.work.Wait()
}

// Update starts to connect to new remote clusters, and disconnects from removed ones.
func (p *Pool) Update(remotes []cluster.Remote) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.links = slices.DeleteFunc(p.links, func(l *link) bool {
		stale := !slices.ContainsFunc(remotes, l.leadsTo)
		if stale {
			l.cancel()
		}
		return stale
	})
	for _, r := range remotes {
		if p.findLocked(r.Alias) == nil {
			l := &link{Remote: r}
			l.ctx, l.cancel = context.WithCancel(p.ctx)
			p.links = append(p.links, l)
			p.connectLocked(l)
		}
	}
}

// leadsTo reports whether l was made for r with the same connection settings, so that it can be kept.
func (l *link) leadsTo(r cluster.Remote) bool {
	sameMode := l.Proxy == r.Proxy && l.Connections == r.Connections
	return l.Alias == r.Alias && sameMode && slices.Equal(l.Addresses, r.Addresses)
}

func (p *Pool) findLocked(alias string) *link {
	if i := slices.IndexFunc(p.links, func(l *link) bool { return l.Alias == alias }); i >= 0 {
		return p.links[i]
	}
	return nil
}

// Get returns one of the connections to a remote cluster, chosen round-robin. If there is none, it
// first tries to connect.
func (p *Pool) Get(ctx context.Context, alias string) (*Conn, error) {
	var attemptDone chan struct{}
	p.mu.Lock()
	l := p.findLocked(alias)
	if l != nil && len(l.conns) == 0 {
		attemptDone = p.connectLocked(l)
	}
	p.mu.Unlock()
	if l == nil {
		return nil, cluster.Errorf(cluster.NoSuchRemote, "no such remote cluster: [%s]", alias)
	}
	awaitAttempt(ctx, attemptDone)
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case len(l.conns) > 0:
		l.roundRobin++
		return l.conns[l.roundRobin%len(l.conns)], nil
	case l.lastErr != nil:
		return nil, l.lastErr
	}
	return nil, errConnect(l.Addresses[0], errors.New("no gateway node is connected"))
}

// Connected returns the number of connections to a remote cluster. If an attempt to connect is in
// progress, it first waits until that attempt or ctx ends.
func (p *Pool) Connected(ctx context.Context, alias string) int {
	p.mu.Lock()
	l := p.findLocked(alias)
	if l == nil {
		l = &link{}
	}
	attemptDone := l.attemptDone
	p.mu.Unlock()
	awaitAttempt(ctx, attemptDone)
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(l.conns)
}

func awaitAttempt(ctx context.Context, attemptDone <-chan struct{}) {
	if attemptDone == nil {
		return
	}
	select {
	case <-attemptDone:
	case <-ctx.Done():
	}
}

// connectLocked starts an attempt to connect unless one is in progress, and returns l.attemptDone.
func (p *Pool) connectLocked(l *link) chan struct{} {
	if l.attemptDone != nil || l.ctx.Err() != nil {
		return l.attemptDone
	}
	l.attemptDone = make(chan struct{})
	p.work.Go(func() {
		err := p.connect(l)
		p.mu.Lock()
		defer p.mu.Unlock()
		close(l.attemptDone)
		l.attemptDone = nil
		l.lastErr = err
	})
	return l.attemptDone
}

// connect opens connections to l's remote cluster until it has the configured number, or every address
// was tried. It returns the last error, if any.
func (p *Pool) connect(l *link) error {
	addresses, failure := p.discover(l)
	for _, address := range addresses {
		if !p.needsConn(l, address) {
			continue
		}
		conn, err := p.dial.open(l.ctx, address)
		if err != nil {
			failure = err
			continue
		}
		p.addConn(l, conn)
	}
	return failure
}

// discover returns the addresses to connect to: the gateway nodes listed by the first seed that
// responds. In proxy mode, it returns the proxy's address once for each connection that is wanted.
func (p *Pool) discover(l *link) (addresses []string, err error) {
	for _, seed := range l.Addresses {
		var conn *Conn
		if conn, err = p.dial.open(l.ctx, seed); err != nil {
			continue
		}
		_ = conn.socket.Close()
		if l.Proxy {
			return slices.Repeat([]string{seed}, l.Connections), nil
		}
		return conn.Gateways, nil
	}
	return nil, err
}

// needsConn reports whether l should open another connection to address. Only a proxy gets more than one.
func (p *Pool) needsConn(l *link, address string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	connected := slices.ContainsFunc(l.conns, func(c *Conn) bool { return c.address == address })
	return len(l.conns) < l.Connections && (l.Proxy || !connected)
}

// addConn adds conn to l, and runs it in the background until it breaks. If other connections remain,
// the pool then looks for a replacement at once. Otherwise the next request does.
func (p *Pool) addConn(l *link, conn *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l.conns = append(l.conns, conn)
	p.work.Go(func() {
		conn.run(l.ctx)
		p.mu.Lock()
		defer p.mu.Unlock()
		close(conn.broken)
		l.conns = slices.DeleteFunc(l.conns, func(c *Conn) bool { return c == conn })
		if len(l.conns) > 0 {
			p.connectLocked(l)
		}
	})
}
