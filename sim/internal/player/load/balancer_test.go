package load_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestFailoverTriesTheSameRoleFirstAndManagersLast(t *testing.T) {
	for _, row := range []struct {
		file string
		want []string // the first is the client's own
	}{
		{"cluster: {managers: 1, data: 3, coordinators: 1}", []string{"d3", "d1", "d2", "c1", "m1", "d3"}},
		{"cluster: {managers: 1, data: 1, coordinators: 2}", []string{"c2", "c1", "d1", "m1"}},
		{"cluster: {managers: 3, data: 1}", []string{"m1", "d1", "m2", "m3"}},
		{"cluster: {managers: 1, data: 1}", []string{"d1", "m1", "d1"}},
		{"remotes: {east: {cluster: {managers: 1, data: 2}}}", []string{"east-d2", "east-d1", "east-m1", "east-d2"}},
	} {
		f, err := scenario.Parse("failover.yaml", []byte(row.file))
		require.NoError(t, err)
		for down, want := range row.want {
			require.Equal(t, want, load.Failover(f.Filled(), row.want[0], down), "%s, %d down", row.file, down)
		}
	}
}

func TestPinnedClientMovesOnlyAfterNoResponse(t *testing.T) {
	for via, want := range map[string][]string{
		"d1":       {"d1", "d1", "d1", "d2", "d2", "m1"},
		"[d1]":     {"d1", "d1", "d1", "d1", "d1", "d1"},
		"[d1, d2]": {"d1", "d2", "d1", "d2", "d1", "d2"},
	} {
		p := plan(t, "burst: 1, retry: {attempts: 9, statuses: [0, 429, 503]}, via: "+via, 1)
		r := p.Request(all(p)[0], 0)
		var got []string
		for _, status := range []int{429, 503, 0, 429, 0, 200} {
			r.BeginAttempt(0)
			got = append(got, r.Node())
			r.EndAttempt(0, load.Response{Status: status})
		}
		require.Equal(t, want, got, via)
	}
}

func TestAFailoverIsAnAttemptAfterNoResponse(t *testing.T) {
	for via, want := range map[string][]string{
		"d1":       {"", "", "d1", "", "d2", "d2"},
		"[d1]":     {"", "", "", "", "", ""},
		"[d1, d2]": {"", "", "d2", "", "d2", ""},
	} {
		p := plan(t, "burst: 1, retry: {attempts: 9, statuses: [0, 429]}, via: "+via, 1)
		r := p.Request(all(p)[0], 0)
		var got []string
		for _, status := range []int{429, 0, 429, 0, 0, 200} {
			r.BeginAttempt(0)
			got = append(got, r.FailedOverFrom())
			r.EndAttempt(0, load.Response{Status: status})
		}
		require.Equal(t, want, got, via)
	}
}
