package replica

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

// writeOldStore writes a store in data format 1. In it, m2 has replaced its disk and m3
// is still joining. Package sim/tests/releases tests the files of the release itself.
func writeOldStore(t *testing.T, withSnapshot bool) files {
	f, err := openFiles(t.TempDir(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)

	servers := []raft.Server{{ID: "m1", Address: "a:1"}, {ID: "m2", Address: "b:1"}, {ID: "m3", Address: "c:1", Suffrage: raft.Nonvoter}}
	configure := func(n int) *raft.Log {
		return &raft.Log{Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: servers[:n]})}
	}
	state := cluster.Empty()
	putM2 := func(id string) *raft.Log {
		command := &cluster.PutNode{Node: cluster.Node{Name: "m2", ID: id, Roles: []cluster.Role{cluster.Manager}}}
		state, err = cluster.Apply(state, command)
		require.NoError(t, err)
		data, err := cluster.EncodeCommand(command)
		require.NoError(t, err)
		return &raft.Log{Data: data}
	}

	entries := []*raft.Log{configure(1), configure(2), putM2("lost"), putM2("two"), configure(3)}
	for i, entry := range entries {
		entry.Index, entry.Term = uint64(i+1), 1
	}
	require.NoError(t, f.log.BoltStore.StoreLogs(entries))
	require.NoError(t, f.log.SetUint64(keyTerm, 1))

	if withSnapshot {
		_, transport := raft.NewInmemTransport("")
		sink, err := f.snapshots.Create(1, 4, 1, raft.Configuration{Servers: servers[:2]}, 2, transport)
		require.NoError(t, err)
		require.NoError(t, cluster.EncodeState(sink, state))
		require.NoError(t, sink.Close())
		require.NoError(t, f.log.DeleteRange(4, 4)) // as if the leader had sent the snapshot
	}
	return f
}

func TestMigrationResumesAfterEveryStep(t *testing.T) {
	self := Server{Name: "m1", ID: "one"}
	want := []raft.Server{
		{ID: "m1/one", Address: "a:1/one"}, {ID: "m2/two", Address: "b:1/two"}, {ID: "m3/unknown", Address: "c:1/unknown", Suffrage: raft.Nonvoter},
	}
	rows := []struct {
		withSnapshot bool
		steps        int
	}{
		{withSnapshot: false, steps: 1},
		{withSnapshot: true, steps: 3},
	}

	for _, row := range rows {
		for done := range row.steps + 1 {
			t.Run(fmt.Sprintf("snapshot %t, crash after step %d", row.withSnapshot, done), func(t *testing.T) {
				f := writeOldStore(t, row.withSnapshot)
				steps, err := f.migration(self)
				require.NoError(t, err)
				require.Len(t, steps, row.steps)
				for _, step := range steps[:done] {
					require.NoError(t, step())
				}
				require.NoError(t, f.log.Close())

				b, err := openBolt(f.dir, self, slog.New(slog.DiscardHandler))
				require.NoError(t, err)
				require.NoError(t, b.close())

				var log bytes.Buffer
				b, err = openBolt(f.dir, self, slog.New(slog.NewTextHandler(&log, nil)))
				require.NoError(t, err)
				defer b.close()
				require.Empty(t, log.String(), "it migrates once")

				var last raft.Log
				require.NoError(t, b.GetLog(5, &last))
				require.Equal(t, want, raft.DecodeConfiguration(last.Data).Servers)
				if row.withSnapshot {
					list, err := b.List()
					require.NoError(t, err)
					require.Equal(t, want[:2], list[0].Configuration.Servers)
				}
			})
		}
	}
}

func TestMigrationReportsDamagedConfiguration(t *testing.T) {
	f := writeOldStore(t, false)
	defer f.log.Close()
	require.NoError(t, f.log.BoltStore.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: []byte{0xc1}}))

	_, err := f.migration(Server{})
	require.ErrorContains(t, err, "raft.db is damaged: log entry 1")
}

func TestUnknownFieldOfStoredGroupIsAWarning(t *testing.T) {
	var log, stored bytes.Buffer
	m := newMachine(func(*cluster.State) error { return nil }, func() {}, slog.New(slog.NewTextHandler(&log, nil)))
	apply := func(kind, body string) {
		m.Apply(&raft.Log{Data: fmt.Appendf(nil, `{"format":1,"kind":%q,"body":%s}`, kind, body)})
	}

	apply("create_group", `{"group":{"colour":1,"_id":"x","name":"g","resiliency_mode":"soft","resource_limits":{"cpu":0.1}}}`)
	apply("update_group", `{"shape":1,"name":"g","resiliency_mode":"enforced"}`)

	require.NoError(t, cluster.EncodeState(&stored, m.state.Load()))
	edited := strings.Replace(stored.String(), `"_id"`, `"throttling":{"smell":1,"node_limit":3},"_id"`, 1)
	require.NoError(t, m.Restore(io.NopCloser(strings.NewReader(edited))))

	g := m.state.Load().GroupNamed("g")
	require.Equal(t, cluster.Enforced, g.ResiliencyMode)
	require.EqualValues(t, 3, *g.Throttling.NodeLimit)
	require.Regexp(t, `(?s)WARN.*group=g field=colour.*group=g field=shape.*group=g field=smell`, log.String())

	apply("delete_group", `{"name":"g","unless":"busy"}`)
	require.ErrorContains(t, m.err, `unknown field "unless"`, "other commands stay strict")
}
