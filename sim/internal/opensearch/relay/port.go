package relay

import "net"

// Port is the address at which others reach one port of a node. It stays the same when the node restarts.
//
// A port is closed while its node is down, and then refuses connections. While the node is starting, the port is
// open but has no target, and connections wait.
type Port struct {
	network *Network
	node    string
	address string

	// The network's mutex guards these fields.
	listener net.Listener // nil while the port is closed
	target   string       // the node's own address, or ""
}

// Listen opens a port for a node that is about to start.
func (n *Network) Listen(node string) (*Port, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &Port{network: n, node: node, address: listener.Addr().String()}
	n.update(func() { n.ports = append(n.ports, p) })
	p.accept(listener)
	return p, nil
}

// Address returns the address at which the port listens, such as 127.0.0.1:40123.
func (p *Port) Address() string { return p.address }

// Reopen opens the port again if [Network.Kill] has closed it. It fails if another process has taken the address
// meanwhile. Calls for one port must not overlap.
func (p *Port) Reopen() error {
	if p.isOpen() {
		return nil
	}
	listener, err := net.Listen("tcp", p.address)
	if err != nil {
		return err
	}
	p.accept(listener)
	return nil
}

func (p *Port) isOpen() bool {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	return p.listener != nil
}

func (p *Port) accept(listener net.Listener) {
	n := p.network
	n.update(func() { p.listener = listener })
	n.goroutines.Go(func() {
		for {
			accepted, err := listener.Accept()
			if err != nil {
				return
			}
			n.goroutines.Go(func() { p.serve(listener, accepted) })
		}
	})
}

func (p *Port) closeLocked() {
	if p.listener != nil {
		p.listener.Close()
	}
	p.listener, p.target = nil, ""
}

// Forward sets the address at which the node itself listens. It does nothing if the port is closed.
func (p *Port) Forward(target string) {
	p.network.update(func() {
		if p.listener != nil {
			p.target = target
		}
	})
}

// Target returns the address at which the node itself listens, and which no fault affects. It returns "" if the node
// is down or still starting.
func (p *Port) Target() string {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	return p.target
}

// awaitTarget waits until the node has started, and returns its address. It returns "" once listener has been closed.
func (p *Port) awaitTarget(listener net.Listener) string {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	for p.listener == listener {
		if p.target != "" {
			return p.target
		}
		p.network.changed.Wait()
	}
	return ""
}

// serve connects a socket that listener has accepted to the node, and copies bytes until the connection ends.
func (p *Port) serve(listener net.Listener, accepted net.Conn) {
	dialed, err := net.Dial("tcp", p.awaitTarget(listener))
	if err != nil { // The node was killed. Its peer learns that from the closed socket.
		accepted.Close()
		return
	}

	n := p.network
	caller, callee := &end{socket: accepted}, &end{socket: dialed, node: p.node, isKnown: true}
	c := &connection{ends: [2]*end{caller, callee}, dropped: make(chan struct{})}
	n.update(func() {
		n.connections[c] = true
		if p.listener != listener {
			n.dropLocked(c)
		}
	})
	n.goroutines.Go(func() { n.copy(c, callee, caller) })
	n.copy(c, caller, callee)
}
