package live_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

func upWithIndex(t *testing.T, security live.Security) live.Member {
	c, err := live.Up(within(t), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: live.NodeOptions{Security: security}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.CreateIndex(within(t), cluster.CreateIndex{Name: "logs", UUID: "logs", Shards: 2}))
	return c.Members[0]
}

func putSeed(t *testing.T, m live.Member, seed string) error {
	return m.Propose(within(t), &cluster.PutSettings{Persistent: map[string]*string{"cluster.remote.far.seeds": &seed}})
}

func TestClustersConnectOnlyWithMutualTrust(t *testing.T) {
	testenv.Slow(t)
	a, err := live.NewSecurity(t.TempDir())
	require.NoError(t, err)
	b, err := live.NewSecurity(t.TempDir())
	require.NoError(t, err)
	trusting := func(s, other live.Security) live.Security {
		s.RemoteCA = other.CA
		return s
	}
	const served = `"_index":"far:logs"`
	for name, row := range map[string]struct {
		home, far live.Security
		want      string
	}{
		"plain text":       {want: served},
		"same authority":   {a, a, served},
		"mutual trust":     {trusting(a, b), trusting(b, a), served},
		"untrusted server": {a, b, "--remote-ca"},
		"untrusted client": {trusting(a, b), b, "connect_transport_exception"},
		"plain client":     {far: b, want: "only one of the two clusters uses TLS"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home, far := upWithIndex(t, row.home), upWithIndex(t, row.far)
			require.NoError(t, putSeed(t, home, far.Addresses().Gossip))
			config, err := row.home.Client()
			require.NoError(t, err)
			scheme := "https"
			if config == nil {
				scheme = "http"
			}
			client := &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
			_, body := get(t, client, fmt.Sprintf("%s://%s/far:logs/_search", scheme, home.Addresses().HTTP))
			require.Contains(t, body, row.want)
		})
	}
}

// Should the check fail, the address leads only to the node itself.
func TestRemoteOffLoopbackRequiresTLS(t *testing.T) {
	m := upWithIndex(t, live.Security{})
	err := putSeed(t, m, strings.Replace(m.Addresses().Gossip, "127.0.0.1", "0.0.0.0", 1))
	require.ErrorContains(t, err, "not a loopback address, so it requires TLS")
}
