package relay_test

import (
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
	"github.com/wlmsim/wlmsim/sim/internal/opensearch/relay"
)

// patience bounds a wait for something that must happen. glance is how long a test looks for something that must not.
const (
	patience = time.Minute
	glance   = 50 * time.Millisecond
)

var (
	aToB = relay.Links{{"a", "b"}: true}
	both = relay.Links{{"a", "b"}: true, {"b", "a"}: true}
)

// pair is a network of the nodes a and b, in which only b listens.
type pair struct {
	*testing.T
	network  *relay.Network
	port     *relay.Port
	listener net.Listener
}

func newPair(t *testing.T) *pair {
	p := &pair{T: t, network: relay.NewNetwork()}
	t.Cleanup(p.network.Close)
	_, err := p.network.Listen("a")
	require.NoError(t, err)
	p.port, err = p.network.Listen("b")
	require.NoError(t, err)
	p.listener, err = net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { p.listener.Close() })
	p.port.Forward(p.listener.Addr().String())
	return p
}

// dial opens a connection to b, writes its first bytes, and returns both sockets.
func (p *pair) dial(first string) (caller, callee net.Conn) {
	caller, err := net.Dial("tcp", p.port.Address())
	require.NoError(p, err)
	p.send(caller, first)
	callee, err = p.listener.Accept()
	require.NoError(p, err)
	p.Cleanup(func() { caller.Close(); callee.Close() })
	return caller, callee
}

// connect returns the sockets of a connection from a to b, which has delivered a's signature.
func (p *pair) connect() (a, b net.Conn) {
	a, b = p.dial(relay.Signature("a"))
	p.requireText(b, relay.Signature("a"))
	return a, b
}

func (p *pair) send(c net.Conn, text string) {
	_, err := io.WriteString(c, text)
	require.NoError(p, err)
}

func (p *pair) read(c net.Conn, size int, limit time.Duration) (string, error) {
	require.NoError(p, c.SetReadDeadline(time.Now().Add(limit)))
	text := make([]byte, size)
	n, err := io.ReadFull(c, text)
	return string(text[:n]), err
}

func (p *pair) requireText(c net.Conn, want string) {
	p.Helper()
	got, err := p.read(c, len(want), patience)
	require.NoError(p, err)
	require.Equal(p, want, got)
}

func (p *pair) requireSilence(c net.Conn) {
	p.Helper()
	_, err := p.read(c, 1, glance)
	require.ErrorIs(p, err, os.ErrDeadlineExceeded)
}

func (p *pair) requireEnd(c net.Conn) {
	p.Helper()
	_, err := p.read(c, 1, patience)
	require.Error(p, err)
	require.NotErrorIs(p, err, os.ErrDeadlineExceeded)
}

func TestPartitionHoldsOneDirectionAndSparesClients(t *testing.T) {
	p := newPair(t)
	a, b := p.connect()
	heal := p.network.Partition(aToB)
	p.send(a, "one ")
	p.send(a, "two")
	p.send(b, "back")
	p.requireText(a, "back")
	_, served := p.dial("GET /")
	p.requireText(served, "GET /")
	p.requireSilence(b)

	heal()
	p.requireText(b, "one two")
}

func TestOverlappingPartitionsHoldUntilBothHeal(t *testing.T) {
	p := newPair(t)
	a, b := p.connect()
	healFirst, healSecond := p.network.Partition(aToB), p.network.Partition(both)
	p.send(a, "late")
	healFirst()
	p.requireSilence(b)
	healSecond()
	p.requireText(b, "late")
}

func TestKillBehindAPartitionShowsWhenItHeals(t *testing.T) {
	p := newPair(t)
	a, b := p.connect()
	heal := p.network.Partition(both)
	p.network.Kill("a")
	p.requireEnd(a)
	p.requireSilence(b)
	heal()
	p.requireEnd(b)
}

func TestIdleConnectionHidesAKillBehindAPartitionToo(t *testing.T) {
	p := newPair(t)
	a, b := p.dial("")
	p.send(b, "established")
	p.requireText(a, "established")
	heal := p.network.Partition(both)
	p.network.Kill("b")
	p.requireEnd(b)
	p.requireSilence(a)
	heal()
	p.requireEnd(a)
}

func TestClosedSocketsBytesOutlastAShortPartition(t *testing.T) {
	p := newPair(t)
	a, b := p.connect()
	heal := p.network.Partition(both)
	p.send(a, "release")
	require.NoError(t, a.Close())
	p.requireSilence(b)
	heal()
	p.requireText(b, "release")
	p.requireEnd(b)
}

func TestLongPartitionLosesOnlyTheBytesOfAClosedSocket(t *testing.T) {
	p := newPair(t)
	p.network.SetLastResend(glance / 2)
	closing, losing := p.connect()
	open, receiving := p.connect()
	heal := p.network.Partition(both)
	p.send(open, "kept")
	p.send(closing, "lost")
	require.NoError(t, closing.Close())
	require.Eventually(t, func() bool { return p.network.ClosedEnds() == 1 }, patience, time.Millisecond)
	p.requireSilence(losing)

	heal()
	p.requireText(receiving, "kept")
	p.requireEnd(losing)
}

func TestPauseHoldsClientsToo(t *testing.T) {
	p := newPair(t)
	resume := p.network.Pause("b")
	client, b := p.dial("GET /")
	p.send(b, "200")
	p.requireSilence(b)
	p.requireSilence(client)
	resume()
	p.requireText(b, "GET /")
	p.requireText(client, "200")
}

func TestKillEndsAPauseAndLosesWhatTheNodeWrote(t *testing.T) {
	p := newPair(t)
	a, b := p.connect()
	p.network.Pause("b")
	p.send(b, "response")
	p.requireSilence(a)
	p.network.Kill("b")
	p.requireEnd(a)

	require.Empty(t, p.port.Target())
	if p.port.Reopen() != nil {
		t.Skip("another process has taken the port")
	}
	p.port.Forward(p.listener.Addr().String())
	p.connect()
}

func TestKilledNodeReachesNobody(t *testing.T) {
	p := newPair(t)
	p.network.Kill("a")
	a, b := p.dial(relay.Signature("a"))
	p.requireEnd(a)
	p.requireEnd(b)
}

func TestNewestLatencyApplies(t *testing.T) {
	p := newPair(t)
	a, b := p.connect()
	p.network.Delay(aToB, time.Hour, time.Hour)
	end := p.network.Delay(aToB, glance, 2*glance)
	sent := time.Now()
	p.send(a, "soon")
	p.requireText(b, "soon")
	require.GreaterOrEqual(t, time.Since(sent), glance)

	end()
	p.send(a, "late") // Closing the network must not wait for it.
	p.requireSilence(b)
}

func TestOnlyClientsCountAsClientTraffic(t *testing.T) {
	p := newPair(t)
	began := time.Now()
	a, b := p.connect()
	p.send(b, "back")
	p.requireText(a, "back")
	require.False(t, p.network.HadClientTraffic(began, time.Now()))

	_, served := p.dial("GET /")
	p.requireText(served, "GET /")
	require.True(t, p.network.HadClientTraffic(began, time.Now()))
	require.False(t, p.network.HadClientTraffic(began.Add(-time.Hour), began))
	require.False(t, p.network.HadClientTraffic(time.Now().Add(time.Second), time.Now().Add(time.Hour)))
}
