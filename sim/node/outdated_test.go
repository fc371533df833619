package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/node"
)

// These tests guard against checks that another commit outdates before their own command is committed.

const swapInAlias = `POST /_aliases {"actions": [
	{"remove_index": {"index": "logs"}}, {"add": {"index": "kept", "alias": "logs"}}]}`

func (l *lab) holdNextProposal(leader string) (release func()) {
	l.holdStep(leader, probe.ClusterProposed, probe.Filter{Count: 1})
	return func() { l.nodes[leader].Holds().Release(probe.ClusterProposed) }
}

func (l *lab) handOver(from, to string) {
	require.NoError(l.t, l.nodes[from].TransferLeadership(l.t.Context(), to))
	l.await("the new leader", func() bool { return l.leader() == to })
}

func TestDeletionDoesNotFollowAnAliasThatOvertakesIt(t *testing.T) {
	for _, c := range []struct {
		name, deletion string
		overtaking     []string
	}{
		{"list", "DELETE /logs,tmp", []string{"PUT /kept", swapInAlias}},
		{"action", `POST /_aliases {"actions": [{"remove_index": {"index": "logs"}}]}`, []string{"PUT /kept", swapInAlias}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inLab(t, "m1", nil, func(l *lab) {
				l.index(1)
				l.requireStatus(200, "m1", "PUT /tmp")
				release := l.holdNextProposal("m1")
				deleted := l.enqueueHTTP("m1", c.deletion)
				for _, request := range c.overtaking {
					l.requireStatus(200, "m1", request)
				}
				release()
				require.Equal(l.t, 404, (<-deleted).status)
				l.requireStatus(200, "m1", "HEAD /tmp,kept")
			})
		})
	}
}

func TestWildcardDeletionSkipsAnIndexThatBecomesAnAlias(t *testing.T) {
	inLab(t, "m1", nil, func(l *lab) {
		l.index(1)
		l.requireStatus(200, "m1", "PUT /tmp")
		release := l.holdNextProposal("m1")
		deleted := l.enqueueHTTP("m1", "DELETE /l*,t*")
		l.requireStatus(200, "m1", "DELETE /logs")
		l.requireStatus(200, "m1", `PUT /kept {"aliases": {"logs": {}}}`)
		release()
		require.Equal(l.t, 200, (<-deleted).status)
		l.requireStatus(200, "m1", "HEAD /kept")
		l.requireStatus(404, "m1", "HEAD /tmp")
	})
}

func TestDeletionDoesNotFollowAnAliasOfAnInterimLeader(t *testing.T) {
	withEachDetection(t, func(l *lab, _ node.FailureDetection) {
		leader, interim, _ := l.others()
		l.requireStatus(200, leader, "PUT /tmp")
		l.requireStatus(200, leader, "PUT /kept")
		release := l.holdNextProposal(leader)
		deleted := l.enqueueHTTP(leader, "DELETE /logs,tmp")
		l.handOver(leader, interim)
		l.requireStatus(200, interim, swapInAlias)
		l.handOver(interim, leader)
		release()
		require.Equal(l.t, 404, (<-deleted).status)
		l.requireStatus(200, leader, "HEAD /tmp,kept")
	})
}

func TestProposedDeletionFollowsNoAliasInAnyExpression(t *testing.T) {
	for _, log := range []*node.Log{nil, node.NewLog(cluster.Empty())} {
		inLab(t, "m1", func(c *node.Config) { c.Alone = log }, func(l *lab) {
			l.requireStatus(200, "m1", "PUT /tmp")
			l.requireStatus(200, "m1", `PUT /kept {"aliases": {"logs": {}}}`)
			for _, expression := range []string{"logs", "tmp,logs", "l*"} {
				_, err := l.propose("m1", &cluster.ChangeAliases{Actions: []cluster.AliasAction{{Index: expression}}})
				require.Equal(l.t, cluster.IndexNotFound, cluster.KindOf(err), expression)
			}
			l.mustPropose("m1", &cluster.ChangeAliases{Actions: []cluster.AliasAction{{Index: "tmp,k*"}}})
			require.Empty(l.t, l.nodes["m1"].State().Indices())
		})
	}
}

func TestRemoveIndexThroughALaggingNodeDeletesEveryMatch(t *testing.T) {
	withEachDetection(t, func(l *lab, _ node.FailureDetection) {
		leader, stuck, _ := l.others()
		l.holdListeners(stuck)
		l.requireStatus(200, leader, "PUT /tmp-a")
		l.requireStatus(200, leader, "PUT /tmp-b")
		l.requireStatus(200, stuck, `POST /_aliases {"actions": [{"remove_index": {"index": "tmp-*"}}]}`)
		l.requireStatus(404, leader, "HEAD /tmp-b")
	})
}

func TestDocumentFollowsAnAliasThatOvertakesItsAutoCreation(t *testing.T) {
	inLab(t, "m1", sharingDocuments(1<<20), func(l *lab) {
		release := l.holdNextProposal("m1")
		indexed := l.enqueueHTTP("m1", "PUT /logs/_doc/1 {}")
		l.requireStatus(200, "m1", `PUT /kept {"aliases": {"logs": {}}}`)
		release()
		require.Equal(l.t, 201, (<-indexed).status)
		l.requireStatus(200, "m1", "GET /kept/_doc/1")
		l.requireStatus(400, "m1", "PUT /UPPERCASE/_doc/1 {}")
	})
}

// requireLeaveIsFinal lets d2 leave while m1 holds a proposal, which must not bring d2 back.
func (l *lab) requireLeaveIsFinal(release func()) {
	require.NoError(l.t, l.nodes["d2"].Leave(l.t.Context()))
	l.stop("d2")
	release()
	time.Sleep(time.Minute)
	require.Nil(l.t, l.nodes["m1"].State().Node("d2"))
}

// holdJoin starts d2, and holds the proposal with which m1 puts it into the cluster state.
func (l *lab) holdJoin() (release func()) {
	release = l.holdNextProposal("m1")
	l.names = append(l.names, "d2")
	l.start("d2")
	require.True(l.t, l.nodes["m1"].Holds().Await(nil, probe.ClusterProposed, 1))
	return release
}

func TestLeaveIsNotUndoneByALateJoin(t *testing.T) {
	inLab(t, "m1 d1", nil, func(l *lab) { l.requireLeaveIsFinal(l.holdJoin()) })
}

func TestLeaveIsNotUndoneByALateMark(t *testing.T) {
	inLab(t, "m1 d1 d2", nil, func(l *lab) {
		l.setFirstSharedLimit()
		release := l.holdNextProposal("m1")
		l.crash("d2")
		require.True(l.t, l.nodes["m1"].Holds().Await(nil, probe.ClusterProposed, 1))
		l.start("d2")
		l.requireLeaveIsFinal(release)
	})
}

func TestLeaveIsNotUndoneByAnUnappliedJoin(t *testing.T) {
	inLab(t, "m1 d1", nil, func(l *lab) {
		release := l.holdJoin()
		written := make(chan struct{})
		l.stores["m1"].SetFault(func() error { <-written; return nil })
		time.AfterFunc(10*time.Second, func() { close(written) })
		release()
		l.requireLeaveIsFinal(func() {})
	})
}

func TestInitialSettingsPrecedeAClientsFirstWrite(t *testing.T) {
	inLab(t, "m1", nil, func(l *lab) {
		l.stop("m1")
		clear(l.stores) // The next start founds a new cluster.
		holds := &probe.Holds{}
		defer holds.Close()
		require.NoError(l.t, holds.Hold(probe.ClusterProposed, probe.Filter{Count: 1}))
		l.tune = func(c *node.Config) {
			c.Hooks = []probe.Hook{holds}
			c.Settings.Persistent["search.default_allow_partial_results"] = new("true")
		}
		l.start("m1")
		require.True(l.t, holds.Await(nil, probe.ClusterProposed, 1))
		l.requireStatus(200, "m1", `PUT /_cluster/settings {"persistent": {"search.default_allow_partial_results": false}}`)
		holds.Release(probe.ClusterProposed)
		l.awaitReady("m1")
		state := l.nodes["m1"].State()
		require.False(l.t, state.AllowPartialResults())
		require.Equal(l.t, cluster.Enabled, state.Mode())
	})
}
