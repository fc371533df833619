package live_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// killDuringBootstrap replaces m1's directory with what a kill between the two writes of raft's bootstrap leaves.
func killDuringBootstrap(t *testing.T, dir string) {
	m1 := filepath.Join(dir, "m1")
	require.NoError(t, os.RemoveAll(m1))
	store := replica.Bolt(filepath.Join(m1, "raft"))
	var writes atomic.Int32
	store.SetFault(func() error {
		if writes.Add(1) > 2 { // Raft stores term 0 when it starts, and term 1 when it bootstraps.
			store.Freeze()
		}
		return nil
	})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	_, err = replica.Open(replica.Config{
		Name: "m1", ID: "AAAAAAAAAAAAAAAAAAAAAQ", Address: listener.Addr().String(), Listener: listener,
		Store: store, Found: true, OnChange: func() {}, Log: slog.New(slog.DiscardHandler),
	})
	require.ErrorContains(t, err, "append configuration entry")
	require.NoError(t, os.WriteFile(filepath.Join(m1, "node.json"), []byte(`{"format": 3, "name": "m1",
		"id": "AAAAAAAAAAAAAAAAAAAAAQ", "roles": ["cluster_manager", "data"], "raft": "", "gossip": ""}`), 0o600))
}

func TestFirstStartThatWasKilledDuringTheBootstrapCanBeRepeated(t *testing.T) {
	testenv.Slow(t)
	dir := t.TempDir()
	killDuringBootstrap(t, dir)
	require.NoError(t, up(t, dir).Close())
}

func TestFirstNodeWithoutALogCreatesNoSecondCluster(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct {
		name       string
		unfinished bool // whether m1 has an unfinished bootstrap
		removed    []string
		want       string
	}{
		{"unfinished bootstrap", true, nil, "joins"},
		{"unfinished bootstrap, no record", true, []string{"cluster.json"}, "joins"},
		{"missing directory, no record", false, []string{"m1", "cluster.json"}, "joins"},
		{"no majority", true, []string{"m2"}, "refused"},
		{"no majority, no record", true, []string{"m2", "cluster.json"}, "waits"},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			first := up(t, dir)
			put(t, first.Members[0], "kept-group-00000000000", "kept")
			require.NoError(t, first.Close())
			if row.unfinished {
				killDuringBootstrap(t, dir)
			}
			for _, name := range row.removed {
				require.NoError(t, os.RemoveAll(filepath.Join(dir, name)))
			}

			o := live.Options{Nodes: 3, HTTP: "127.0.0.1:0", DataDir: dir, Node: options(t)}
			switch row.want {
			case "joins":
				again, err := live.Up(within(t), o)
				require.NoError(t, err)
				for _, m := range again.Members {
					url := "http://" + m.Addresses().HTTP + "/_wlm/workload_group/kept?local=true"
					status, text := get(t, newClient(t, nil), url)
					require.Equal(t, http.StatusOK, status, "%s: %s", m.Name(), text)
				}
				require.NoError(t, again.Close())
			case "refused":
				_, err := live.Up(within(t), o)
				require.ErrorContains(t, err, "needs the data of a majority")
			case "waits":
				require.Contains(t, warningOfStuckStart(t, o), "no leader")
			}
			empty, err := replica.Bolt(filepath.Join(dir, "m1", "raft")).Empty()
			require.NoError(t, err)
			require.Equal(t, row.want != "joins", empty, "whether m1 still has no log")
		})
	}
}

// idleMember is a member that has no node.
type idleMember struct{ live.Member }

func (idleMember) Addresses() live.Addresses { return live.Addresses{} }
func (idleMember) Close() error              { return nil }

func TestNoNodeStartsAfterAnInterrupt(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	start := func(live.NodeOptions) (live.Member, error) {
		if ctx.Err() != nil {
			return nil, errors.New("it was started after the interrupt")
		}
		interrupt()
		return idleMember{}, nil
	}
	_, err := live.Up(ctx, live.Options{Nodes: 3, HTTP: "127.0.0.1:0", Process: start})
	require.ErrorIs(t, err, context.Canceled)
}
