package remotelink

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// startGateways returns a pool that reaches nodes a to d, and a function per node that stops it.
// A node echoes a number after that many seconds.
func startGateways(t *testing.T) (*Pool, map[string]context.CancelFunc) {
	names := []string{"a", "b", "c", "d"}
	running, stop := map[string]context.Context{}, map[string]context.CancelFunc{}
	for _, name := range names {
		running[name], stop[name] = context.WithCancel(t.Context())
	}
	echo := func(_ context.Context, request []byte) []byte {
		seconds, _ := strconv.Atoi(string(request))
		select {
		case <-time.After(time.Duration(seconds) * time.Second):
		case <-t.Context().Done():
		}
		return request
	}
	pool := NewPool(t.Context(), func(_ context.Context, address string) (net.Conn, error) {
		near, far := net.Pipe()
		switch ctx := running[address]; {
		case ctx == nil: // accepts and says nothing
		case ctx.Err() != nil:
			return nil, errors.New("connection refused")
		default:
			go Server{func() Hello { return Hello{address, names} }, echo}.serveConn(ctx, far)
		}
		return near, nil
	})
	t.Cleanup(pool.Wait)
	return pool, stop
}

func nextGateways(t *testing.T, pool *Pool, count int) (names []string) {
	for range count {
		conn, err := pool.Get(t.Context(), "far")
		require.NoError(t, err)
		names = append(names, conn.Node)
	}
	return names
}

func TestPoolRotatesAndReplacesGateways(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool, stop := startGateways(t)
		pool.Update([]cluster.Remote{{Alias: "far", Addresses: []string{"silent", "d"}, Connections: 3}})
		require.Equal(t, 3, pool.Connected(t.Context(), "far"))
		require.ElementsMatch(t, []string{"a", "b", "c"}, nextGateways(t, pool, 3))

		stop["b"]()
		time.Sleep(2 * connectTimeout)
		require.ElementsMatch(t, []string{"a", "c", "d"}, nextGateways(t, pool, 3))

		pool.Update([]cluster.Remote{{Alias: "far", Proxy: true, Addresses: []string{"c"}, Connections: 2}})
		require.Equal(t, 2, pool.Connected(t.Context(), "far"))
		require.Equal(t, []string{"c", "c"}, nextGateways(t, pool, 2))

		pool.Update(nil)
		_, err := pool.Get(t.Context(), "far")
		require.Equal(t, cluster.NoSuchRemote, cluster.KindOf(err))
	})
}

func TestCallsShareAConnectionUntilItBreaks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool, stop := startGateways(t)
		pool.Update([]cluster.Remote{{Alias: "far", Addresses: []string{"a"}, Connections: 1}})
		conn, err := pool.Get(t.Context(), "far")
		require.NoError(t, err)
		time.AfterFunc(10*time.Second, stop["a"])
		var calls sync.WaitGroup
		for _, seconds := range []string{"9", "5", "1", "7"} {
			calls.Go(func() {
				response, err := conn.Call(t.Context(), []byte(seconds))
				assert.NoError(t, err)
				assert.Equal(t, seconds, string(response))
			})
		}
		_, err = conn.Call(t.Context(), []byte("60"))
		calls.Wait()
		require.ErrorContains(t, err, "disconnected")
		_, err = pool.Get(t.Context(), "far")
		require.Equal(t, cluster.ConnectFailed, cluster.KindOf(err))
	})
}

func FuzzReadFrame(f *testing.F) {
	f.Add(frame{7, []byte("body")}.encode())
	f.Add(frame{7, []byte("body")}.encode()[:10])
	f.Add([]byte("HTTP/1.1 400 Bad Request"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if read, err := readFrame(bytes.NewReader(data)); err == nil {
			require.True(t, bytes.HasPrefix(data, read.encode()))
		}
	})
}
