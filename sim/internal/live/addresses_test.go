package live

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
)

// answering returns a resolver that gives these responses in turn for any name, and then repeats
// the last. A response lists IP addresses; an empty one is an unknown name.
func answering(responses ...string) livenet.Resolver {
	var lookups atomic.Int32
	return livenet.Resolver{Lookup: func(context.Context, string) (ips []netip.Addr, err error) {
		for ip := range strings.FieldsSeq(responses[min(int(lookups.Add(1)), len(responses))-1]) {
			ips = append(ips, netip.MustParseAddr(ip))
		}
		if ips == nil {
			return nil, errors.New("no such host")
		}
		return ips, nil
	}}
}

func startReady(t *testing.T, o NodeOptions) *Node {
	t.Helper()
	n, err := StartNode(o)
	require.NoError(t, err)
	t.Cleanup(func() { _ = n.Close() }) // the test may have closed it
	require.NoError(t, n.Ready(t.Context()))
	return n
}

// The address off loopback is 0.0.0.0, which leads only to this machine should a check fail.
func TestEveryAddressOfANameIsChecked(t *testing.T) {
	own, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer own.Close()
	seed := strings.Replace(own.Addr().String(), "127.0.0.1", "m1", 1)
	for want, options := range map[string][]NodeOptions{
		"not a loopback address": {{HTTP: "m1:0"}, {HTTP: ":0"}},
		"cannot reach address":   {{Raft: "m1:0"}, {Gossip: "m1:0"}, {Gossip: ":0"}, {Join: []string{seed}}},

		`HTTP address "m1": want host:port`:         {{HTTP: "m1"}},
		`raft address "m1:http": want host:port`:    {{Raft: "m1:http"}},
		`gossip address "m1:65536": want host:port`: {{Gossip: "m1:65536"}},
		"want host:port of a member's gossip":       {{Join: []string{"m1"}}, {Join: []string{"127.0.0.1:0"}}},
	} {
		for _, o := range options {
			o.Name, o.DataDir, o.resolver = "m2", t.TempDir(), answering("127.0.0.1 0.0.0.0")
			_, err := StartNode(o)
			require.ErrorAs(t, err, new(OptionsError))
			require.ErrorContains(t, err, want)
		}
	}
}

func TestNameIsNotResolvedAgainAfterItsCheck(t *testing.T) {
	l, err := NodeOptions{resolver: answering("127.0.0.1", "0.0.0.0")}.ListenHTTP("m1:0")
	require.NoError(t, err)
	defer l.Close()
	require.True(t, l.Addr().(*net.TCPAddr).IP.IsLoopback())

	var dialed []string
	dial := func(_ context.Context, address string) (net.Conn, error) {
		dialed = append(dialed, address)
		return nil, errors.New("refused")
	}
	remotes := newRemoteLinks(Security{}, answering("::1 127.0.0.1", "127.0.0.1 192.0.2.1"), nil, nil, dial)
	defer remotes.Close()
	_, err = remotes.dialRemote(t.Context(), "localhost:1")
	require.EqualError(t, err, "refused")
	_, err = remotes.dialRemote(t.Context(), "localhost:1")
	require.ErrorContains(t, err, "requires TLS")
	require.Equal(t, []string{"127.0.0.1:1", "[::1]:1"}, dialed)
}

func TestNameToJoinIsResolvedAndCheckedAtEachAttempt(t *testing.T) {
	first := startReady(t, NodeOptions{Name: "m1", DataDir: t.TempDir(), NewCluster: true, Gossip: "localhost:0"})
	seed := strings.Replace(first.Addresses.Gossip, "127.0.0.1", "m1", 1)
	o := NodeOptions{Name: "m2", DataDir: t.TempDir(), Join: []string{seed}, resolver: answering("", "", "127.0.0.1")}
	require.Equal(t, "m1", startReady(t, o).Leader())

	o.resolver = answering("127.0.0.1 192.0.2.1")
	_, err := o.resolveSeed(t.Context(), seed)
	require.ErrorContains(t, err, `"192.0.2.1:`)
}

func TestRaftDefaultsToTheAddressOfGossip(t *testing.T) {
	ip, own := testenv.OwnLoopback()
	if !own {
		t.Skip("needs a second loopback address")
	}
	for name, row := range map[string]struct{ firstRaft, want string }{
		"a new directory": {"", ip + ":"},
		"a directory from when the default was loopback": {anyLoopbackPort, "127.0.0.1:"},
	} {
		t.Run(name, func(t *testing.T) {
			o := NodeOptions{Name: "m1", DataDir: t.TempDir(), NewCluster: true, Gossip: ip + ":0", Raft: row.firstRaft}
			first := startReady(t, o)
			require.Contains(t, first.Addresses.Raft, row.want)
			require.NoError(t, first.Close())
			o.NewCluster, o.Raft = false, ""
			require.Contains(t, startReady(t, o).Addresses.Raft, row.want)
		})
	}
}

func TestCertificateWithoutTheAddressOfRaftIsReported(t *testing.T) {
	security, err := NewSecurity(t.TempDir(), "127.0.0.5")
	require.NoError(t, err)
	config, _, err := security.tlsConfigs()
	require.NoError(t, err)
	var log strings.Builder
	o := NodeOptions{Raft: "127.0.0.5:0", Log: slog.New(slog.NewTextHandler(&log, nil))}
	o.warnUnlessCertified(config)
	require.Empty(t, log.String())
	o.Raft = "127.0.0.6:0"
	o.warnUnlessCertified(config)
	require.Contains(t, log.String(), "subjectAltName=IP:127.0.0.6")
}
