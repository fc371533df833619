package live_test

import (
	"context"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// The context has ended, so the node cannot get any further than its first step.
func TestLeaveDisconnectsClientsFirst(t *testing.T) {
	n, err := live.StartNode(live.NodeOptions{Name: "m1", DataDir: t.TempDir(), NewCluster: true})
	require.NoError(t, err)
	require.NoError(t, n.Ready(within(t)))
	client, err := net.Dial("tcp", n.Addresses.HTTP)
	require.NoError(t, err)
	defer client.Close()

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	require.Error(t, n.Leave(ended))

	require.NoError(t, client.SetDeadline(time.Now().Add(time.Minute)))
	_, _ = io.WriteString(client, "GET / HTTP/1.0\r\n\r\n") // This fails if the connection was reset.
	response, err := io.ReadAll(client)
	require.NotErrorIs(t, err, os.ErrDeadlineExceeded)
	require.Empty(t, string(response))
	require.NoError(t, n.Close())
}
