package remotelink

import (
	"context"
	"encoding/json"
	"net"
	"sync"
)

// Hello is the handshake message that a node sends when another cluster connects to it.
type Hello struct {
	Node     string
	Gateways []string // Gateways has the addresses of the nodes that accept cross-cluster requests.
}

// Server serves the requests of other clusters.
type Server struct {
	// Hello returns the greeting for a new connection.
	Hello func() Hello
	// Handle returns the response to a request. It is called concurrently.
	Handle func(ctx context.Context, request []byte) (response []byte)
}

// Serve accepts connections until the listener fails, and then waits for all handlers. The end of ctx
// closes the listener.
func (s Server) Serve(ctx context.Context, l net.Listener) {
	var connections sync.WaitGroup
	defer connections.Wait()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		connections.Go(func() { s.serveConn(ctx, conn) })
	}
}

func (s Server) serveConn(ctx context.Context, conn net.Conn) {
	var work sync.WaitGroup
	defer work.Wait()
	connCtx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	hello, _ := json.Marshal(s.Hello()) // A Hello consists of strings, which always encode.
	responses := make(chan frame, 1)
	responses <- frame{body: hello}
	work.Go(func() { writeFrames(connCtx, conn, responses) })
	for {
		request, err := readFrame(conn)
		if err != nil {
			return
		}
		work.Go(func() {
			// The handler gets ctx and not connCtx, so it runs to its end even if the connection breaks.
			response := frame{request.id, s.Handle(ctx, request.body)}
			select {
			case responses <- response:
			case <-connCtx.Done():
			}
		})
	}
}
