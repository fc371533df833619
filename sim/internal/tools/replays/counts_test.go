package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
)

func TestReplayMatchesOnlyWithTheLiveUsersAndCauses(t *testing.T) {
	alice, bob, aliceUnavailable := throttled("alice", sharedLimit), throttled("bob", sharedLimit), throttled("alice", ownerUnavailable)
	ok := outcome{name: served}
	live := counts{alice: 100, ok: 40, {name: unreachable}: 3}
	for _, row := range []struct {
		name     string
		replayed counts
		want     bool
	}{
		{"equal", counts{alice: 100, ok: 40}, true},
		{"within 5%", counts{alice: 95, bob: 5, ok: 42}, true},
		{"another user", counts{alice: 94, bob: 6, ok: 40}, false},
		{"another cause", counts{alice: 94, aliceUnavailable: 6, ok: 40}, false},
		{"another total", counts{alice: 105, bob: 1, ok: 40}, false},
		{"fewer served", counts{alice: 100, ok: 37}, false},
	} {
		require.Equal(t, row.want, live.matches(row.replayed, 5), row.name)
	}
	require.True(t, live.withoutUsers().matches(counts{bob: 100, ok: 40}.withoutUsers(), 0))
}

func TestHistoryGivesTheUserAndCauseOfEach429(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(`{"wlmsim_history": 1}
{"kind": "request.sent", "search": "1", "detail": "a/role"}
{"kind": "request.sent", "search": "2", "detail": "a/"}
{"kind": "request.sent", "search": "3", "detail": "b/"}
{"kind": "request.sent", "search": "4", "detail": "b/"}
{"kind": "wlm.shared_answered", "search": "2", "detail": "full"}
{"kind": "wlm.shared_answered", "search": "3", "detail": "no answer"}
{"kind": "wlm.shared_answered", "search": "4", "detail": "granted"}
{"kind": "request.answered", "search": "1", "status": 429}
{"kind": "request.answered", "search": "2", "status": 429}
{"kind": "request.answered", "search": "3", "status": 429}
{"kind": "request.answered", "search": "4", "status": 200}
`), 0o666))
	got, err := count429s(path, map[string]string{"a": "alice", "b": "bob"})
	require.NoError(t, err)
	require.Equal(t, counts{throttled("alice", nodeLimit): 1, throttled("alice", sharedLimit): 1, throttled("bob", ownerUnavailable): 1}, got)
}
