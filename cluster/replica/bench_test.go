package replica_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/replica"
)

func bolt(t testing.TB) func(string) *replica.Store {
	return func(string) *replica.Store { return replica.Bolt(t.TempDir()) }
}

// BenchmarkPutOnEveryNode measures a change until all of three nodes have
// delivered it, with Bolt and loopback connections. It should take less than 20
// ms.
func BenchmarkPutOnEveryNode(b *testing.B) {
	c := newCluster(b, nil, 3, bolt(b))
	c.open()
	defer c.close()
	c.propose(create("g"))

	version, stamp := uint64(1), int64(0)
	for b.Loop() {
		version++
		stamp++
		c.propose(update("g", stamp))
		for _, name := range c.names {
			c.nodes[name].version(version)
		}
		c.mu.Lock()
		for _, name := range c.names {
			c.nodes[name].delivered = nil
		}
		c.mu.Unlock()
	}
}

// BenchmarkLeaderOfANewCluster measures the start of three nodes until all know
// the leader, including the creation of their files.
func BenchmarkLeaderOfANewCluster(b *testing.B) {
	for b.Loop() {
		b.StopTimer()
		c := newCluster(b, nil, 3, bolt(b))
		b.StartTimer()
		c.open()
		b.StopTimer()
		c.close()
		b.StartTimer()
	}
}

// BenchmarkWriteAndSync measures one fsync. A change waits for four in a row.
func BenchmarkWriteAndSync(b *testing.B) {
	f, err := os.Create(filepath.Join(b.TempDir(), "file"))
	require.NoError(b, err)
	defer f.Close()
	block := make([]byte, 4096)

	for b.Loop() {
		_, err := f.WriteAt(block, 0)
		require.NoError(b, err)
		require.NoError(b, f.Sync())
	}
}
