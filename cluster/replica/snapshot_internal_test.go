package replica

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestPersistClosesItsSinkAndRaftMayCloseItAgain(t *testing.T) {
	for _, fault := range []error{nil, errors.New("disk full")} {
		store, writes := Memory(), 0
		store.SetFault(func() error { writes++; return fault })
		d, err := store.openDisk(Config{Log: slog.New(slog.DiscardHandler), OnEvent: func(string) {}})
		require.NoError(t, err)
		_, transport := raft.NewInmemTransport("")
		sink, err := d.Create(1, 1, 1, raft.Configuration{}, 0, transport)
		require.NoError(t, err)

		require.ErrorIs(t, snapshot{state: cluster.Empty()}.Persist(sink), fault)
		before := writes
		require.Positive(t, before)

		require.ErrorIs(t, sink.Close(), fault)
		require.Equal(t, before, writes)
	}
}
