package replica

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/wlmsim/wlmsim/cluster"
)

// ProposeRaw appends any bytes to the log, like a node of another version.
func (r *Replica) ProposeRaw(data []byte) error {
	_, err := r.apply(data)
	return err
}

// EditSnapshot changes the snapshot of a store in memory.
func (s *Store) EditSnapshot(t testing.TB, edit func([]byte) []byte) {
	s.open.mu.Lock() // raft may be reading it
	defer s.open.mu.Unlock()
	list, err := s.memory.List()
	require.NoError(t, err)
	meta, from, err := s.memory.Open(list[0].ID)
	require.NoError(t, err)
	data, err := io.ReadAll(from)
	require.NoError(t, err)
	_, transport := raft.NewInmemTransport("")
	to, err := s.memory.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, transport)
	require.NoError(t, err)
	_, err = to.Write(edit(data))
	require.NoError(t, err)
}

// Size returns the number of log entries and the index of the newest snapshot.
// The store must be open.
func (s *Store) Size(t testing.TB) (entries int, snapshot uint64) {
	first, last, err := s.open.storedRange()
	require.NoError(t, err)
	list, err := s.open.List()
	require.NoError(t, err)
	if len(list) > 0 {
		snapshot = list[0].Index
	}
	if last < first {
		return 0, snapshot
	}
	return int(last - first + 1), snapshot
}

// InstallSnapshot stores a snapshot as if it came from the leader.
func (s *Store) InstallSnapshot(index uint64) error {
	_, transport := raft.NewInmemTransport("")
	sink, err := s.open.Create(1, index, 1, raft.Configuration{}, 0, transport)
	if err != nil {
		return err
	}
	return sink.Close()
}

// Snapshot takes a snapshot now.
func (r *Replica) Snapshot() error { return r.raft.Snapshot().Error() }

// Machine is the state machine without raft.
type Machine struct{ m *machine }

// NewMachine returns a state machine that delivers to deliver.
func NewMachine(deliver func(*cluster.State) error) *Machine {
	return &Machine{newMachine(deliver, func() {}, slog.New(slog.DiscardHandler))}
}

// Apply applies an entry and returns the new state or an error.
func (m *Machine) Apply(data []byte) (*cluster.State, error) {
	switch result := m.m.Apply(&raft.Log{Data: data}).(type) {
	case *cluster.State:
		return result, nil
	case rejection:
		return nil, result.reason
	default:
		return nil, result.(error)
	}
}

// Restore loads a snapshot.
func (m *Machine) Restore(data []byte) error { return m.m.Restore(io.NopCloser(bytes.NewReader(data))) }

// State returns the machine's state.
func (m *Machine) State() *cluster.State { return m.m.state.Load() }

// NewBoltFile returns the content of a file that Bolt has just created.
func NewBoltFile(t testing.TB) []byte {
	path := filepath.Join(t.TempDir(), "new.db")
	db, err := bbolt.Open(path, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return content
}
