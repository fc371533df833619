package livenet_test

import (
	"context"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// moment is how long a test waits for something that must not happen.
const moment = 30 * time.Millisecond

var blocked = livenet.Path{Blocked: true}

func connect(t *testing.T) (host *livenet.Host, address string, ends [2]net.Conn) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	host, address = livenet.NewHost(nil), listener.Addr().String()
	ends[0], err = host.Dial(t.Context(), address)
	require.NoError(t, err)
	ends[1], err = listener.Accept()
	require.NoError(t, err)
	t.Cleanup(func() {
		host.Close()
		ends[1].Close()
		listener.Close()
	})
	return host, address, ends
}

func send(t *testing.T, conn net.Conn, text string) {
	_, err := io.WriteString(conn, text)
	require.NoError(t, err)
}

func receive(t *testing.T, conn net.Conn, want string) {
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Minute)))
	got := make([]byte, len(want))
	_, err := io.ReadFull(conn, got)
	require.NoError(t, err)
	require.Equal(t, want, string(got))
}

func TestPartitionDelaysOneDirectionOfAnOpenConnection(t *testing.T) {
	for sender, link := range []livenet.Link{{blocked, {}}, {{}, blocked}} {
		host, address, ends := connect(t)
		from, to := ends[sender], ends[1-sender]
		host.SetLinks(livenet.Links{address: link})
		send(t, from, "one ")
		send(t, from, "two")
		send(t, to, "back")
		receive(t, from, "back")
		require.NoError(t, to.SetReadDeadline(time.Now().Add(moment)))
		_, err := to.Read(make([]byte, 1))
		require.ErrorIs(t, err, os.ErrDeadlineExceeded)

		ctx, cancel := context.WithTimeout(t.Context(), moment)
		_, err = host.Dial(ctx, address)
		cancel()
		require.ErrorIs(t, err, context.DeadlineExceeded, "a refused dial would declare the peer dead")

		host.SetLinks(nil)
		receive(t, to, "one two")
	}
}

func TestLatencyKeepsTheOrderAndDeliversBeforeTheEnd(t *testing.T) {
	host, address, ends := connect(t)
	host.SetLinks(livenet.Links{address: {{MinLatency: moment, MaxLatency: 2 * moment}}})
	began := time.Now()
	for _, letter := range "abcdefgh" {
		send(t, ends[0], string(letter))
	}
	require.NoError(t, ends[0].Close())
	got, err := io.ReadAll(ends[1])
	require.NoError(t, err)
	require.Equal(t, "abcdefgh", string(got))
	require.GreaterOrEqual(t, time.Since(began), moment)
}

func TestPauseHoldsOnlyTheBytesThatAreSentDuringIt(t *testing.T) {
	host, address, ends := connect(t)
	host.SetLinks(livenet.Links{address: {blocked}})
	send(t, ends[0], "early")
	send(t, ends[0], "") // This returns only when the first bytes are in flight.
	resume := host.Pause()
	host.SetLinks(nil)
	receive(t, ends[1], "early")

	go func() { _, _ = io.WriteString(ends[0], "late") }() // The last line shows that it succeeded.
	require.NoError(t, ends[1].SetReadDeadline(time.Now().Add(moment)))
	_, err := ends[1].Read(make([]byte, 1))
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	resume()
	receive(t, ends[1], "late")
}

func TestCloseEndsBothSides(t *testing.T) {
	host, address, ends := connect(t)
	host.Close()
	for _, end := range ends {
		_, err := end.Read(make([]byte, 1))
		require.Error(t, err)
	}
	_, err := host.Dial(t.Context(), address)
	require.ErrorIs(t, err, net.ErrClosed)
}

func TestPartitionDropsDatagrams(t *testing.T) {
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	require.NoError(t, err)
	defer socket.Close()
	host := livenet.NewHost(livenet.Links{socket.LocalAddr().String(): {blocked}})
	for _, text := range []string{"lost", "kept"} {
		_, err = host.Packets(socket).WriteTo([]byte(text), socket.LocalAddr())
		require.NoError(t, err)
		host.SetLinks(nil)
	}
	receive(t, socket.(net.Conn), "kept")
}

func TestLinksOfCombinesFaults(t *testing.T) {
	slow, slower := livenet.Path{MaxLatency: 1}, livenet.Path{MaxLatency: 2}
	links := livenet.LinksOf("a", map[string][]string{"a": {":1"}, "b": {":2"}, "c": {":3"}, "d": {":4"}}, []*livenet.Fault{
		{Sides: [][]string{{"a"}, {"b"}}, OneWay: true, Path: blocked},
		{Sides: [][]string{{"b", "c"}, {"a"}}, Path: slower},
		{Sides: [][]string{{"a"}, {"c"}}, Path: slow},
	})
	require.Equal(t, livenet.Links{":2": {{Blocked: true, MaxLatency: 2}, slower}, ":3": {slow, slow}}, links)
}
