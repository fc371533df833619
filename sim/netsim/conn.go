package netsim

import (
	"container/list"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// stream is a connection.
type stream struct {
	id             uint64
	port           int  // the listener's port
	isPoll         bool // see [Traffic.Polls]
	isPooled       bool // opened by [Host.DialPooled]
	dialer, server conn
	there, back    half // from the dialer to the server, and back
}

// conn is one end of a stream.
type conn struct {
	stream        *stream
	host          *Host
	local, remote net.Addr
	in, out       *half

	// Guarded by the network's lock.
	opened                      bool  // true once the dial has succeeded, or the server's end is in the backlog
	gone                        error // why this end is closed; nil while it is open
	readDeadline, writeDeadline time.Time
	place                       *list.Element // this end's entry in host.conns; nil if it was never added
}

// Errors of a reset connection, as package net returns them.
var (
	errRead  = os.NewSyscallError("read", syscall.ECONNRESET)
	errWrite = os.NewSyscallError("write", syscall.ECONNRESET)
)

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		if err := c.unreadableLocked(); err != nil {
			return 0, c.failed("read", err)
		}
		switch {
		case len(p) == 0:
			return 0, nil
		case c.in.arrived > 0:
			return c.in.readLocked(p), nil
		case c.in.sawEnd:
			return 0, io.EOF
		case c.in.sawReset:
			return 0, c.failed("read", errRead)
		}
		n.waitLocked(&c.in.readers, c.readDeadline, nil)
	}
}

// unreadableLocked returns an error if reads fail regardless of the data that has
// arrived.
func (c *conn) unreadableLocked() error {
	switch {
	case c.gone == nil && passed(c.readDeadline):
		return os.ErrDeadlineExceeded
	case errors.Is(c.gone, syscall.ECONNRESET):
		return errRead
	}
	return c.gone
}

// Write implements net.Conn. It returns when all bytes fit into the window, before they
// arrive.
func (c *conn) Write(p []byte) (int, error) {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for c.out.writing {
		if err := c.unwritableLocked(); err != nil {
			return 0, c.failed("write", err)
		}
		c.out.waitRoomLocked(c.writeDeadline)
	}
	c.out.writing = true
	sent, err := c.writeLocked(p)
	c.out.writing = false
	c.out.writers.wake()
	if err != nil {
		return sent, c.failed("write", err)
	}
	return sent, nil
}

// writeLocked sends p. It blocks while the window is full.
func (c *conn) writeLocked(p []byte) (sent int, err error) {
	for {
		if err := c.unwritableLocked(); err != nil {
			return sent, err
		}
		if sent == len(p) {
			return sent, nil
		}
		k := min(len(p)-sent, c.out.room())
		if k <= 0 {
			c.out.waitRoomLocked(c.writeDeadline)
			continue
		}
		c.tapLocked(p[sent : sent+k])
		// tapLocked has released the lock, so the connection may have been closed meanwhile.
		if c.gone == nil && !c.out.ended && !c.out.reset {
			c.out.writeLocked(p[sent : sent+k])
			sent += k
		}
	}
}

// tapLocked passes bytes to the taps, and releases the lock while it does so. Other writers still
// wait for this Write, so they cannot use up the room in the window meanwhile.
func (c *conn) tapLocked(p []byte) {
	if len(c.out.sinks) == 0 {
		return
	}
	c.host.net.unlocked(func() {
		for _, sink := range c.out.sinks {
			sink(p)
		}
	})
}

// unwritableLocked returns an error if writes fail.
func (c *conn) unwritableLocked() error {
	switch {
	case errors.Is(c.gone, syscall.ECONNRESET), c.gone == nil && c.in.sawReset:
		return errWrite
	case c.gone != nil:
		return c.gone
	case passed(c.writeDeadline):
		return os.ErrDeadlineExceeded
	case c.out.ended:
		return os.NewSyscallError("write", syscall.EPIPE)
	}
	return nil
}

// CloseWrite ends the sending direction of this end, so that the peer reads EOF. This end can still
// read.
func (c *conn) CloseWrite() error {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.gone != nil {
		return c.failed("close", c.gone)
	}
	c.out.sendLocked(End, 0)
	c.out.writers.wake()
	return nil
}

// Close implements net.Conn. Written bytes still arrive, unless a long partition holds them up. A second call
// returns net.ErrClosed.
func (c *conn) Close() error {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.gone != nil {
		return c.failed("close", net.ErrClosed)
	}
	unread := c.in.arrived > 0
	c.out.sendLocked(End, 0)
	c.leaveLocked(net.ErrClosed)
	if unread {
		c.out.sendLocked(Reset, 0)
	}
	return nil
}

// abortLocked closes this end with an error and resets the other one.
func (c *conn) abortLocked(cause error) {
	c.out.sendLocked(Reset, 0)
	c.leaveLocked(cause)
}

// leaveLocked closes this end and wakes its blocked calls. If the other end is closed
// too, messages in flight are dropped.
func (c *conn) leaveLocked(cause error) {
	c.gone = cause
	if c.place != nil {
		c.host.conns.Remove(c.place)
	}
	c.in.bytes.Next(c.in.arrived)
	// Wake the writers that wait for a delayed window update, which will never come now. Their next
	// write causes a reset.
	if c.in.uncredited > 0 {
		c.in.writers.wake()
	}
	c.in.arrived, c.in.uncredited = 0, 0
	c.in.readers.wake()
	c.out.writers.wake()
	if c.in.from.gone != nil {
		if request := &c.stream.there; request.bytes.Len() > 0 {
			request.reportUnreadLocked()
		}
		c.in.forgetLocked()
		c.out.forgetLocked()
		return
	}
	c.in.unholdUnreadLocked()
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error { return c.setDeadlines(&t, &t) }

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error { return c.setDeadlines(&t, nil) }

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(nil, &t) }

func (c *conn) setDeadlines(read, write *time.Time) error {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.gone != nil {
		return c.failed("set", c.gone)
	}
	if read != nil {
		c.readDeadline = *read
		c.in.readers.wake()
	}
	if write != nil {
		c.writeDeadline = *write
		c.out.writers.wake()
	}
	return nil
}

// failed wraps an error like package net.
func (c *conn) failed(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}
