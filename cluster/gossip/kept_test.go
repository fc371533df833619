package gossip_test

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// keptMesh has a kept connection between any two nodes.
type keptMesh struct {
	receivers      sync.Map // by address
	sent, readable atomic.Int32
}

// keptEnd is one node's end of a keptMesh.
type keptEnd struct {
	*keptMesh
	address string
}

func (k keptEnd) Receive(deliver func([]byte)) { k.receivers.Store(k.address, deliver) }

func (k keptEnd) Send(to string, packet []byte, _ time.Duration) bool {
	deliver, open := k.receivers.Load(to)
	if !open {
		return false
	}
	k.sent.Add(1)
	if bytes.Contains(packet, []byte("secret")) {
		k.readable.Add(1)
	}
	deliver.(func([]byte))(packet)
	return true
}

func TestKeptConnectionsCarryOnlyBatchesAndAreEncrypted(t *testing.T) {
	rows := []struct {
		name, key string
		readable  int
	}{
		{"unencrypted", "", 2},
		{"encrypted", "0123456789abcdef", 0},
	}

	for _, row := range rows {
		bubble(t, func(t *testing.T, f *fabric) {
			mesh := &keptMesh{}
			m1, m2, m3 := f.trio(t, func(c *gossip.Config) {
				c.Key, c.Network.Kept = []byte(row.key), keptEnd{mesh, c.Self.Address}
			})
			defer closeAll(t, m1, m2, m3)

			time.Sleep(10 * time.Second)
			assert.Zero(t, mesh.sent.Load(), "probes and gossip are datagrams")

			for _, body := range [][]byte{[]byte("secret"), make([]byte, 1<<20)} {
				got, err := m1.Request(t.Context(), "m2", body)
				require.NoError(t, err)
				assert.Equal(t, body, got)
				assert.EqualValues(t, 2, mesh.sent.Load(), "only the small request and its response")
			}
			assert.EqualValues(t, row.readable, mesh.readable.Load(), row.name)

			mesh.receivers.Delete(m2.address)
			require.NoError(t, <-m1.ask("m2"), "a stream replaces a broken connection")

			closeAll(t, m2)
			require.ErrorIs(t, <-m1.ask("m2"), gossip.ErrNotSent)
			assert.False(t, m1.Alive("m2"))
		})
	}
}

// A packet can be on its way when its receiver withdraws. If its delivery waited, a simulated network would stop.
func TestWithdrawnNodeBlocksNoKeptConnection(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		mesh := &keptMesh{}
		useMesh := func(c *gossip.Config) { c.Network.Kept = keptEnd{mesh, c.Self.Address} }
		m1, m2, m3 := f.trio(t, useMesh)
		impostor := f.start(t, "m2", "10.0.0.9:7946", useMesh)
		defer closeAll(t, m1, m2, m3, impostor)
		_, err := impostor.Join(t.Context(), []string{m1.address})
		require.ErrorIs(t, err, gossip.ErrNameTaken)

		sent := make(chan bool, 1)
		go func() { sent <- keptEnd{mesh, m1.address}.Send(impostor.address, []byte("late"), time.Second) }()
		select {
		case open := <-sent:
			require.True(t, open)
		case <-time.After(time.Second):
			t.Error("the delivery waits for a node that reads no more packets")
		}
	})
}
