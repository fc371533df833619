package live

import (
	"bytes"
	"io"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestKeptConnectionLastsAsLongAsItsSession(t *testing.T) {
	near, _ := startSessions(t, "127.0.0.1:0")
	far, _ := startSessions(t, "127.0.0.1:0")
	packets := make(chan []byte, 1)
	far.Receive(func(packet []byte) { packets <- packet })
	to := far.Addr().String()
	require.False(t, near.Send(to, nil, time.Minute), "before the first stream")

	send(t, near, far, "a stream")
	for !near.Send(to, []byte("first"), time.Minute) {
		runtime.Gosched()
	}
	require.Equal(t, "first", string(<-packets))
	for _, size := range []int{1, 70_000, maxKeptPacket} {
		packet := bytes.Repeat([]byte{'x'}, size)
		require.True(t, near.Send(to, packet, time.Minute))
		require.Equal(t, packet, <-packets)
	}
	require.False(t, near.Send(to, make([]byte, maxKeptPacket+1), time.Minute))

	session := near.open(to)
	require.False(t, near.Send(to, []byte("late"), -time.Second))
	<-session.CloseChan()
	require.False(t, near.Send(to, nil, time.Minute), "after a failed write")
	require.Empty(t, packets)
}

func TestDisconnectClosesTheKeptConnectionAfterItsPackets(t *testing.T) {
	near, _ := startSessions(t, "127.0.0.1:0")
	far, _ := startSessions(t, "127.0.0.1:0")
	packets := make(chan []byte, 1)
	far.Receive(func(packet []byte) { packets <- packet })
	to := far.Addr().String()
	send(t, near, far, "a stream")
	for !near.Send(to, []byte("release"), time.Minute) {
		runtime.Gosched()
	}

	session := near.open(to)
	near.Disconnect(to)
	<-session.CloseChan()
	require.False(t, near.Send(to, nil, time.Minute))
	require.Equal(t, "release", string(<-packets))
}

func TestInvalidKeptPacketIsNotDelivered(t *testing.T) {
	s, _ := startSessions(t, "127.0.0.1:0")
	s.Receive(func(packet []byte) { t.Errorf("delivered %q", packet) })
	for _, frame := range []string{"\xff\xff\xff\xff", "\x00\x00\x00\x09short"} {
		conn, err := net.Dial("tcp", s.Addr().String())
		require.NoError(t, err)
		_, err = io.WriteString(conn, keptHello+frame)
		require.NoError(t, err)
		require.NoError(t, conn.(*net.TCPConn).CloseWrite())
		reply, err := io.ReadAll(conn)
		require.NoError(t, err)
		require.Equal(t, keptHello, string(reply))
		require.NoError(t, conn.Close())
	}
}
