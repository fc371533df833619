package remotelink

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"sync"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
)

// Conn is a connection to a node of a remote cluster. It is safe for concurrent use.
type Conn struct {
	Hello
	address  string
	socket   net.Conn
	requests chan frame
	broken   chan struct{} // broken is closed when the connection has ended.
	lastID   atomic.Uint32
	waiting  sync.Map // waiting maps the ID of each request in flight to the chan []byte for its response.
}

// Dialer connects to the [Server] at an address.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// open connects to a node of a remote cluster, and reads the [Hello] that the node sends first.
func (dial Dialer) open(ctx context.Context, address string) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	socket, err := dial(ctx, address)
	if err != nil {
		return nil, errConnect(address, err)
	}
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	c := &Conn{address: address, socket: socket, requests: make(chan frame), broken: make(chan struct{})}
	hello, err := readFrame(socket)
	if err == nil {
		err = json.Unmarshal(hello.body, &c.Hello)
	}
	if err != nil {
		_ = socket.Close()
		return nil, errConnect(address, fmt.Errorf("handshake: %w", err))
	}
	return c, nil
}

func errConnect(address string, cause error) error {
	return fmt.Errorf("%w: %v", cluster.Errorf(cluster.ConnectFailed, "[][%s] connect_exception", address), cause)
}

// run sends requests and delivers responses until ctx ends or the connection breaks.
func (c *Conn) run(ctx context.Context) {
	var writer sync.WaitGroup
	defer writer.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	writer.Go(func() { writeFrames(ctx, c.socket, c.requests) })
	for {
		response, err := readFrame(c.socket)
		if err != nil {
			return
		}
		if caller, waits := c.waiting.LoadAndDelete(response.id); waits {
			caller.(chan []byte) <- response.body
		}
	}
}

// Call sends a request and waits for its response. If ctx ends first, Call returns, but the request is
// not cancelled on the other node.
func (c *Conn) Call(ctx context.Context, request []byte) ([]byte, error) {
	id := c.lastID.Add(1)
	response := make(chan []byte, 1)
	c.waiting.Store(id, response)
	defer c.waiting.Delete(id)
	requests := c.requests
	for {
		select {
		case requests <- frame{id, request}:
			requests = nil
		case body := <-response:
			return body, nil
		case <-c.broken:
			return nil, cluster.Errorf("node_disconnected_exception", "[%s][%s] disconnected", c.Node, c.address)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
