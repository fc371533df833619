package live_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/node"
)

// strayMessages returns an HTTP request, and random bytes after each possible first byte, which
// memberlist reads as the type of a message.
func strayMessages(seed uint64) [][]byte {
	random := rand.New(rand.NewPCG(seed, 0))
	messages := [][]byte{[]byte("GET /_cluster/health HTTP/1.1\r\nHost: localhost\r\n\r\n")}
	for first := range 256 {
		message := []byte{byte(first)}
		for range random.IntN(1000) {
			message = append(message, byte(random.Uint32()))
		}
		messages = append(messages, message)
	}
	return messages
}

// sendStray sends one message. Over TCP, it waits until the node has closed the connection.
func sendStray(t *testing.T, network, address string, message []byte) {
	conn, err := net.Dial(network, address)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = conn.Write(message)
	require.NoError(t, err)
	if stream, ok := conn.(*net.TCPConn); ok {
		_ = stream.CloseWrite() // This fails if the node has already reset the connection.
		_, err = io.Copy(io.Discard, stream)
		require.NotErrorIs(t, err, os.ErrDeadlineExceeded)
	}
}

// memberlist 0.6.0 does not check every field of a message. A client that dials the wrong port must
// still do no harm.
func TestStrayTrafficHarmsNoNode(t *testing.T) {
	for _, row := range []struct {
		name string
		key  []byte
	}{
		{"without a key", nil},
		{"with a key", bytes.Repeat([]byte{7}, 32)},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := options(t)
			o.Security.GossipKey = row.key
			o.FailureDetection = node.DetectOpenSearch // A busy machine then removes no node.
			c := upWith(t, t.TempDir(), o)
			defer func() { require.NoError(t, c.Close()) }()

			target := c.Members[0].Addresses()
			for _, message := range strayMessages(testenv.Seed(t)) {
				sendStray(t, "udp", target.Gossip, message)
				sendStray(t, "tcp", target.Gossip, message)
				sendStray(t, "tcp", target.Raft, message)
			}

			put(t, c.Members[1], "later-group-0000000000", "later")
			for _, m := range c.Members {
				status, body := get(t, newClient(t, nil), "http://"+m.Addresses().HTTP+"/logs/_search")
				require.Equal(t, http.StatusOK, status, body)
				require.Contains(t, body, `"successful":6`)
			}
		})
	}
}
