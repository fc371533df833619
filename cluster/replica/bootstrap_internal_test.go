package replica

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// unreadable is a stable store that cannot read one key.
type unreadable struct {
	raft.StableStore
	key string
}

func (s unreadable) GetUint64(key []byte) (uint64, error) {
	if string(key) == s.key {
		return 0, errors.New("bad sector")
	}
	return s.StableStore.GetUint64(key)
}

func TestOnlyAFoundersBareFirstTermIsReset(t *testing.T) {
	cannotRead := func(key []byte) func(*Replica) error {
		return func(r *Replica) error {
			r.disk.StableStore = unreadable{r.disk.StableStore, string(key)}
			return nil
		}
	}
	for _, row := range []struct {
		name     string
		change   func(*Replica) error
		wantTerm uint64
		wantErr  string
	}{
		{name: "term 1 alone", change: func(*Replica) error { return nil }},
		{name: "no founder", wantTerm: 1, change: func(r *Replica) error { r.cfg.Found = false; return nil }},
		{name: "later term", wantTerm: 2, change: func(r *Replica) error { return r.disk.SetUint64(keyTerm, 2) }},
		{name: "vote", wantTerm: 1, change: func(r *Replica) error { return r.disk.SetUint64([]byte("LastVoteTerm"), 1) }},
		{name: "cluster ID", wantTerm: 1, change: func(r *Replica) error { return r.disk.Set(keyClusterID, []byte("id")) }},
		{name: "entry", wantTerm: 1, change: func(r *Replica) error { return r.disk.StoreLog(&raft.Log{Index: 1, Term: 1}) }},
		{name: "snapshot", wantTerm: 1, change: func(r *Replica) error {
			_, err := r.disk.storeSnapshot(raft.SnapshotMeta{Version: 1, Index: 1, Term: 1}, nil)
			return err
		}},
		{name: "unreadable term", wantTerm: 1, wantErr: "bad sector", change: cannotRead(keyTerm)},
		{name: "unreadable vote", wantTerm: 1, wantErr: "bad sector", change: cannotRead(keyVoteTerm)},
		{name: "full disk", wantTerm: 1, wantErr: "no space", change: func(r *Replica) error {
			r.cfg.Store.SetFault(func() error { return errors.New("no space") })
			return nil
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := Config{Found: true, Store: Memory(), Log: slog.New(slog.DiscardHandler)}
			disk, err := c.Store.openDisk(c)
			require.NoError(t, err)
			require.NoError(t, disk.SetUint64(keyTerm, 1))
			r := &Replica{cfg: c, disk: disk}
			require.NoError(t, row.change(r))
			require.NoError(t, r.loadClusterID())

			if err := r.undoPartialBootstrap(); row.wantErr == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, row.wantErr)
			}
			term, err := c.Store.memory.GetUint64(keyTerm)
			require.NoError(t, err)
			require.Equal(t, row.wantTerm, term)
		})
	}
}
