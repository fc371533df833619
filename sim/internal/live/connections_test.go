package live

import (
	"context"
	"io"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

// connect opens a connection that sends a hello and nothing else.
func connect(t *testing.T, to net.Addr, hello string) net.Conn {
	conn, err := net.Dial("tcp", to.String())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	_, err = io.WriteString(conn, hello)
	require.NoError(t, err)
	return conn
}

func TestIdleConnectionsDoNotLockMembersOut(t *testing.T) {
	testenv.Slow(t)
	for name, hello := range map[string]string{"silent": "", "kept": keptHello, "cross-cluster": plainRemoteHello} {
		t.Run(name, func(t *testing.T) {
			first, err := StartNode(NodeOptions{Name: "m1", DataDir: t.TempDir(), NewCluster: true})
			require.NoError(t, err)
			defer first.Close()
			address, err := net.ResolveTCPAddr("tcp", first.Addresses.Gossip)
			require.NoError(t, err)
			closed := make(chan struct{}, maxPortConnections+1)
			for range maxPortConnections + 1 {
				conn := connect(t, address, hello)
				go func() {
					_, _ = io.Copy(io.Discard, conn)
					closed <- struct{}{}
				}()
			}
			<-closed // the one over the budget

			second, err := StartNode(NodeOptions{Name: "m2", DataDir: t.TempDir(), Join: []string{first.Addresses.Gossip}})
			require.NoError(t, err)
			defer second.Close()
			require.NoError(t, second.Ready(t.Context()))
		})
	}
}

func TestConcurrentDialsShareOneSession(t *testing.T) {
	const dials = 4
	near, _ := startSessions(t, "127.0.0.1:0")
	far, _ := startSessions(t, "127.0.0.1:0")
	var dialing, done sync.WaitGroup
	dialing.Add(dials)
	closed := make(chan struct{}, 2*dials)
	near.dial = func(ctx context.Context, address string) (net.Conn, error) {
		if ctx == t.Context() { // not the kept connection
			dialing.Done()
			dialing.Wait()
		}
		conn, err := dialTCP(ctx, address)
		return watchedConn{conn, sync.OnceFunc(func() { closed <- struct{}{} })}, err
	}
	for range dials {
		done.Go(func() {
			_, err := near.Dial(t.Context(), far.Addr().String())
			assert.NoError(t, err)
		})
	}
	done.Wait()
	require.Len(t, closed, dials-1)
	require.Equal(t, dials, near.open(far.Addr().String()).NumStreams())
}

// hungSessions returns sessions without timeouts, and the address of a peer that never responds.
func hungSessions(t *testing.T) (near *sessions, hung string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	near, _ = startSessions(t, "127.0.0.1:0")
	near.config.EnableKeepAlive = false
	return near, l.Addr().String()
}

func TestDialReturnsWhenItsContextEnds(t *testing.T) {
	near, hung := hungSessions(t)
	near.config.AcceptBacklog = 1 // yamux opens no more streams until the peer accepts one
	_, err := near.Dial(t.Context(), hung)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	go cancel()
	_, err = near.Dial(ctx, hung)
	require.ErrorIs(t, err, context.Canceled)
}

func TestCloseDoesNotWaitForAHungPeer(t *testing.T) {
	near, hung := hungSessions(t)
	packets, err := net.ListenPacket("udp", "127.0.0.1:0")
	require.NoError(t, err)
	g, err := gossip.Start(gossip.Config{
		Self:    gossip.Member{Name: "m1", Address: near.Addr().String()},
		Network: gossip.Network{Listener: near, Packets: packets, Dial: near.Dial},
		Handler: func(context.Context, string, []byte) ([]byte, error) { return nil, nil },
		Timings: gossip.Timings{Dial: time.Hour, Stream: time.Hour}, Log: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	var joining sync.WaitGroup
	defer joining.Wait()
	joining.Go(func() { _, _ = g.Join(t.Context(), []string{hung}) })
	for near.open(hung) == nil || near.open(hung).NumStreams() == 0 {
		runtime.Gosched()
	}
	require.NoError(t, g.Close()) // would take an hour
}

func TestBothEndsNoticeABrokenKeptConnection(t *testing.T) {
	near, _ := startSessions(t, "127.0.0.1:0")
	far, _ := startSessions(t, "127.0.0.1:0")
	delivered := make(chan struct{})
	far.Receive(func([]byte) { close(delivered) })
	nearBreaks, farBreaks := make(chan string, 2), make(chan string, 2)
	near.OnBreak(func(address string) { nearBreaks <- address })
	far.OnBreak(func(address string) { farBreaks <- address })
	to := far.Addr().String()
	send(t, near, far, "a stream")
	for !near.Send(to, nil, time.Minute) {
		runtime.Gosched()
	}
	require.Empty(t, nearBreaks)
	<-delivered
	require.Len(t, farBreaks, 1, "a new connection may replace one that broke")
	require.Equal(t, "", <-farBreaks)

	kept, _ := near.kept.Load(to)
	require.NoError(t, kept.(net.Conn).Close())
	require.Equal(t, to, <-nearBreaks)
	require.Equal(t, "", <-farBreaks)
}
