package replica

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// accepts is send for a follower that may stop instead of responding.
func (s *scripted) accepts(term uint64, prev position, entries []*raft.Log) bool {
	var response raft.AppendEntriesResponse
	err := s.leader.AppendEntries("", "", &raft.AppendEntriesRequest{
		RPCHeader: leaderHeader(), Term: term, PrevLogEntry: prev.index, PrevLogTerm: prev.term, Entries: entries, LeaderCommitIndex: 99,
	}, &response)
	return err == nil && response.Success
}

func (s *scripted) acceptsHistory(h history, after, through int) bool {
	return s.accepts(h.term(len(h)), position{uint64(after), h.term(after)}, h.entries(s.t, after, through))
}

func requireMarked(t *testing.T, store *Store) {
	t.Helper()
	_, err := Open(Config{Listener: newPipes(), Store: store, Log: slog.New(slog.DiscardHandler)})
	require.ErrorIs(t, err, ErrDiverged)
}

// The follower has applied all of its history. The leader was restored from a backup of the first
// two entries, and has gone on from there.
func TestFollowerStopsInsteadOfAcknowledgingAnotherHistory(t *testing.T) {
	const own = history("112222")
	otherCommand := own.entries(t, 2, 4)
	otherCommand[1].Data = history("1119").entries(t, 3, 4)[0].Data
	rows := []struct {
		name      string
		compacted bool
		send      func(s *scripted) bool
		want      string
	}{
		{"an entry of a later term", false, func(s *scripted) bool { return s.acceptsHistory("1133", 2, 4) }, "its log entry 3 has term 3, but this node's committed entry 3 has term 2"},
		{"only the previous entry", false, func(s *scripted) bool { return s.acceptsHistory("1133333", 6, 7) }, "its log entry 6 has term 3, but this node's committed entry 6 has term 2"},
		{"an earlier term beyond the log", false, func(s *scripted) bool { return s.acceptsHistory("111111113", 8, 9) }, "its log entry 8 has term 1, but this node's committed entry 6 has term 2"},
		{"the same term again", false, func(s *scripted) bool { return s.accepts(2, position{2, 1}, otherCommand) }, "its log entry 4 has the same term as this node's, but another content"},
		{"an entry within the snapshot", true, func(s *scripted) bool { return s.acceptsHistory("1133", 2, 4) }, "its log entry 3 has term 3, but this node's committed entry 6 has term 2"},
		{"the last entry of the snapshot", true, func(s *scripted) bool { return s.acceptsHistory("1111113", 6, 7) }, "its log entry 6 has term 1, but this node's committed entry 6 has term 2"},
		{"a snapshot", false, func(s *scripted) bool { return s.install("1133", 4, history("1133").state(t, 4)) }, "its log entry 4 has term 3, but this node's committed entry 4 has term 2"},
	}

	for _, row := range rows {
		eachStore(t, row.name, func(t *testing.T, store *Store) {
			s := newScripted(t, store)
			if row.compacted {
				require.True(t, s.install(own, len(own), own.state(t, len(own))))
			} else {
				require.True(t, s.send(own, 0, len(own), len(own)))
			}

			require.False(t, s.acceptsHistory("1111", 0, 4), "a deposed leader")
			synctest.Wait()
			require.Empty(t, s.stopped, "a deposed leader proves nothing")

			require.False(t, row.send(s))
			err := <-s.stopped
			require.ErrorIs(t, err, ErrDiverged)
			require.ErrorContains(t, err, row.want)
			s.requireState(own, len(own))
			requireMarked(t, store)
		})
	}
}

// After a restart a follower has applied nothing, and raft would take the entry for a duplicate.
func TestSameTermWithAnotherContentStopsBeforeItIsApplied(t *testing.T) {
	eachStore(t, "", func(t *testing.T, store *Store) {
		s := newScripted(t, store)
		require.True(t, s.send("122", 0, 3, 0))

		require.False(t, s.accepts(2, position{2, 2}, []*raft.Log{{Index: 3, Term: 2, Type: raft.LogBarrier}}))
		require.ErrorIs(t, <-s.stopped, ErrDiverged)
	})
}

func TestRestartedNodeDefendsTheWritesThatItHasAcknowledged(t *testing.T) {
	for _, acknowledged := range []uint64{2, 3} {
		eachStore(t, "", func(t *testing.T, store *Store) {
			s := newScripted(t, store)
			require.True(t, s.send("1122", 0, 4, 0))
			require.NoError(t, s.disk.storeAcknowledged(acknowledged))
			require.NoError(t, s.Close())

			s = newScripted(t, store)
			if acknowledged == 2 {
				require.True(t, s.acceptsHistory("1133", 2, 4), "entries 3 and 4 may never have been committed")
				return
			}
			require.False(t, s.acceptsHistory("1133", 2, 4))
			require.ErrorIs(t, <-s.stopped, ErrDiverged)
		})
	}
}

func TestDivergedReplicaNeitherVotesNorAcknowledges(t *testing.T) {
	eachStore(t, "", func(t *testing.T, store *Store) {
		s := newScripted(t, store)
		requestVote := func(term uint64) error {
			request := &raft.RequestVoteRequest{RPCHeader: leaderHeader(), Term: term, LastLogIndex: 9, LastLogTerm: term}
			return s.leader.RequestVote("", "", request, &raft.RequestVoteResponse{})
		}

		require.True(t, s.send("1122", 0, 4, 4))
		require.NoError(t, requestVote(3))

		require.False(t, s.acceptsHistory("1133", 2, 4))
		require.Error(t, requestVote(4))
		require.False(t, s.acceptsHistory("11224", 4, 5), "not even its own history")
		require.ErrorIs(t, <-s.stopped, ErrDiverged)
	})
}

func TestDeletingTheMarkKeepsTheData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := newScripted(t, Bolt(dir))
		require.True(t, s.send("1122", 0, 4, 4))

		require.False(t, s.acceptsHistory("1133", 2, 4))
		err := <-s.stopped
		require.ErrorContains(t, err, "If the leader is right: move this node's data directory aside")
		require.ErrorContains(t, err, "If this node is right: stop all nodes, delete the file "+divergedFile(dir))
		require.ErrorIs(t, s.VerifyLeader(context.Background()), ErrClosed)

		_, err = Open(Config{Listener: newPipes(), Store: Bolt(dir)})
		require.ErrorContains(t, err, "an earlier run stopped with")
		require.ErrorContains(t, err, "its log entry 3 has term 3")

		require.NoError(t, os.Truncate(divergedFile(dir), 0)) // as on a full disk
		requireMarked(t, Bolt(dir))

		require.NoError(t, os.Remove(divergedFile(dir)))
		s = newScripted(t, Bolt(dir))
		require.True(t, s.send("11224", 4, 5, 5))
		s.requireState("11224", 5)
	})
}

// A node stops if it has applied the leader's log without reaching its version, so this must not
// be true early.
func TestHasAppliedWaitsForTheStateMachine(t *testing.T) {
	eachStore(t, "", func(t *testing.T, store *Store) {
		const log = history("111111")
		s := newScripted(t, store)
		proceed := make(chan struct{})
		s.machine.deliver = func(*cluster.State) error { <-proceed; return nil }

		require.True(t, s.send(log, 0, 2, 2))
		synctest.Wait()
		require.False(t, s.HasApplied(2), "both commands are queued")

		proceed <- struct{}{}
		synctest.Wait()
		require.True(t, s.HasApplied(1))
		require.False(t, s.HasApplied(2))

		installed := make(chan bool)
		go func() { installed <- s.install(log, 5, log.state(t, 5)) }()
		synctest.Wait()
		require.False(t, s.HasApplied(2), "the snapshot is stored, but the command is still queued")

		close(proceed)
		require.True(t, <-installed)
		require.True(t, s.HasApplied(5))

		require.True(t, s.accepts(1, position{5, 1}, []*raft.Log{{Index: 6, Term: 1, Type: raft.LogBarrier}}))
		require.True(t, s.HasApplied(6), "the state machine never sees a barrier")
		require.False(t, s.HasApplied(7))
	})
}

func TestSnapshotThatReplacesAcknowledgedWritesIsLogged(t *testing.T) {
	rows := []struct {
		own   history
		warns bool
	}{
		{"1122", true},
		{"11223", false},
	}

	for _, row := range rows {
		eachStore(t, string(row.own), func(t *testing.T, store *Store) {
			var log strings.Builder
			s := newScripted(t, store)
			s.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
			require.True(t, s.send(row.own, 0, len(row.own), 0))
			require.NoError(t, s.disk.storeAcknowledged(3))

			const leader = history("11223444")
			require.True(t, s.install(leader, 8, leader.state(t, 8)))

			require.Equal(t, row.warns, strings.Contains(log.String(), "those writes may be lost"))
		})
	}
}
