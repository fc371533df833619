package node_test

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/node/internal/remotelink"
)

// pipeListener accepts in-memory connections.
type pipeListener struct {
	net.Listener
	sockets chan net.Conn
	open    context.Context
}

func (l pipeListener) Close() error { return nil }

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case socket := <-l.sockets:
		return socket, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

func (l pipeListener) dial(context.Context, string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.sockets <- server:
		return client, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

// TestInterleavedRemoteLinks races two requests to a remote cluster with a client's disconnect, or
// with the shutdown of the link, the pool or the server.
func TestInterleavedRemoteLinks(t *testing.T) {
	exploreSeeds(t, 16, 40, func(_ *testing.T, r *rand.Rand) func(testing.TB) {
		remotes := sliceOf(cluster.Remote{Alias: "east", Proxy: true, Addresses: sliceOf("east:9300"), Connections: 1 + r.IntN(2)})
		connected, ending := r.IntN(3) > 0, r.IntN(6)
		return func(t testing.TB) {
			serving, stopServer := context.WithCancel(context.Background())
			pooling, stopPool := context.WithCancel(context.Background())
			waiting, disconnect := context.WithCancel(context.Background())
			listener := pipeListener{sockets: make(chan net.Conn), open: serving}
			var served sync.WaitGroup
			var ended atomic.Bool
			served.Go(func() {
				remotelink.Server{Hello: func() remotelink.Hello { return remotelink.Hello{} }, Handle: func(_ context.Context, request []byte) []byte {
					assert.False(t, ended.Load(), "a handler outlives Serve")
					return request
				}}.Serve(serving, listener)
				ended.Store(true)
			})
			pool := remotelink.NewPool(pooling, listener.dial)
			pool.Update(remotes)
			if connected {
				interleave.Setup(func() {})
			}
			closePool := func() { stopPool(); pool.Wait() }
			disturbances := sliceOf(disconnect, stopServer, closePool, func() { pool.Update(nil) }, func() { pool.Update(remotes) }, func() { pool.Connected(waiting, "east") })
			call := func(request string) {
				var response []byte
				conn, err := pool.Get(waiting, "east")
				if err == nil {
					response, err = conn.Call(waiting, []byte(request))
				}
				assert.True(t, string(response) == request || err != nil && ending < 4, "request %q: response %q, error %v", request, response, err)
			}
			concurrently(func() { call("first") }, func() { call("second") }, disturbances[ending])
			closePool()
			stopServer()
			disconnect()
			served.Wait()
		}
	})
}
