package control_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	underWay = "An election is under way."
	overdue  = "Enough voters are running, but they have elected no leader for over 10s."
	steps    = "docs/troubleshooting.md#no-leader"
)

// setLeaderless makes all nodes voters, which have no leader or m1.
func (f fixture) setLeaderless(leaderless bool) {
	for _, n := range f.nodes {
		n.mu.Lock()
		n.leaderless, n.voters = leaderless, map[string]bool{"m1": true, "m2": true, "m3": true}
		n.mu.Unlock()
	}
}

// quorumAfter polls the status for some seconds, as wlmsim up does, and returns what it then says of the quorum.
func (f fixture) quorumAfter(seconds int) string {
	for range seconds {
		f.Status(f.t.Context())
		time.Sleep(time.Second)
	}
	return f.Status(f.t.Context()).Quorum
}

func TestOverdueElectionPointsToTheManual(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		f.setLeaderless(true)
		require.Equal(t, underWay, f.quorumAfter(9))
		require.Regexp(t, "^"+overdue+" Waiting may not help: see "+steps, f.quorumAfter(1))

		slow := control.Request{Sides: [][]string{{"m2"}}, Latency: scenario.Range{Min: second, Max: second}}
		require.Regexp(t, "^"+overdue+" Heal the cluster first.*"+steps, f.do("slow", slow).Quorum)
		require.Equal(t, underWay, f.do("heal", control.Request{}).Quorum)

		f.do("kill", control.Request{Node: "m1"})
		require.Regexp(t, "^m1 is down.*"+overdue, f.quorumAfter(10))
		require.Equal(t, underWay, f.do("start", control.Request{Node: "m1"}).Quorum)
	})
}

func TestStartThatTimesOutNamesTheOverdueElection(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		f.setLeaderless(true)
		f.do("kill", control.Request{Node: "m1"})
		f.nodes[0].starting = true
		_, err := f.Do(t.Context(), "start", control.Request{Node: "m1"})
		require.ErrorAs(t, err, new(control.IncompleteError))
		require.Regexp(t, overdue+".*"+steps, err.Error())
	})
}

func TestSeparateElectionsDoNotAddUp(t *testing.T) {
	for _, row := range []struct {
		name    string
		between func(fixture)
	}{
		{"a leader", func(f fixture) {
			f.setLeaderless(false)
			require.Empty(f.t, f.quorumAfter(1))
			f.setLeaderless(true)
		}},
		{"no quorum", func(f fixture) {
			f.do("kill", control.Request{Node: "all"})
			require.NotContains(f.t, f.quorumAfter(20), overdue)
			f.do("start", control.Request{Node: "all"})
		}},
		{"nobody looked", func(fixture) { time.Sleep(time.Minute) }},
	} {
		t.Run(row.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, f fixture) {
				f.setLeaderless(true)
				require.Equal(t, underWay, f.quorumAfter(8))
				row.between(f)
				require.Equal(t, underWay, f.quorumAfter(8))
			})
		})
	}
}

func TestWatchLogsAnOverdueElectionOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		f.setLeaderless(false)
		lines := make(chan string, 1000)
		poll := f.Watch(t.Context(), func(line string) { lines <- line })
		go poll()
		f.setLeaderless(true)
		time.Sleep(time.Minute)
		require.Len(t, lines, 2)
		require.Equal(t, underWay, <-lines)
		require.Contains(t, <-lines, overdue)
	})
}

func TestLastVoterNeedsAManagerWhoseRemovalItMissed(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		f.nodes[1].voters = map[string]bool{"m1": false, "m2": true}
		f.nodes[2].voters = map[string]bool{"m2": true}
		f.do("kill", control.Request{Node: "m1"})
		require.Equal(t, "m1 is down, so the cluster has no leader. An election needs 2 of the voters (m1, m2).",
			f.quorumAfter(20))
	})
}
