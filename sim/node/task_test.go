package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// taskList holds the fields of a GET /_tasks response that the tests read.
type taskList struct {
	Tasks []struct {
		Node, Action, Description string
		ID                        uint64
		Cancelled                 bool
		Parent                    string            `json:"parent_task_id"`
		Headers                   map[string]string `json:"headers"`
	}
	Failures []json.RawMessage `json:"node_failures"`
}

// listTasks lists the cluster's tasks through a node. The query is empty or begins with "&".
func (hc *httpCluster) listTasks(name, query string) (list taskList) {
	r := hc.send(name, http.MethodGet, "/_tasks?detailed&group_by=none"+query, "")
	require.Equal(hc.t, http.StatusOK, r.status, r.body)
	r.decode(hc.t, &list)
	return list
}

// Cancelling a search's task stops the search on every node, and counts as one cancellation.
func TestCancellingASearchTaskStopsItsShardTasks(t *testing.T) {
	withHTTPCluster(t, "m1 d1 d2", wlm.ProfileReviewed, 1, nil, func(hc *httpCluster) {
		m1 := node.NewID(seedOf("m1"))
		disconnect, response := hc.startRequest("m1", http.MethodPost, "/logs/_search", bodyWithServiceTime("1h"), "workloadGroupId", hc.groupID, "X-Opaque-Id", "mine")
		defer disconnect()
		found := hc.listTasks("d2", "")
		require.Len(t, found.Tasks, 7, "any node must list the search's task and its six shard tasks")
		var id string
		for _, x := range found.Tasks {
			require.Equal(t, map[string]string{"X-Opaque-Id": "mine"}, x.Headers)
			if x.Node == m1 {
				id = fmt.Sprintf("%s:%d", x.Node, x.ID)
				require.Equal(t, coordinator.ActionSearch, x.Action)
				require.Contains(t, x.Description, "indices[logs]")
			}
		}
		for _, x := range found.Tasks {
			if x.Node != m1 {
				require.Equal(t, id, x.Parent)
				require.Equal(t, "indices:data/read/search[phase/query]", x.Action)
				require.Contains(t, x.Description, "shardId[[logs][")
			}
		}
		require.Len(t, hc.listTasks("m1", "&parent_task_id="+id).Tasks, 6)
		require.Len(t, hc.listTasks("m1", "&nodes=m1").Tasks, 1)
		require.Empty(t, hc.listTasks("m1", "&actions=*msearch,*scroll").Tasks)

		r := hc.send("d1", http.MethodPost, "/_tasks/"+id+"/_cancel?wait_for_completion", "")
		require.Equal(t, http.StatusOK, r.status, r.body)
		require.Contains(t, r.body, `"cancelled":true`)
		ended := <-response
		require.Equal(t, http.StatusInternalServerError, ended.status)
		kind, reason := ended.errorTypeAndReason(t)
		require.Equal(t, "search_phase_execution_exception: all shards failed", kind+": "+reason)
		require.Contains(t, ended.body, `"root_cause":[{"type":"task_cancelled_exception","reason":"cancelled task with reason: by user request"}]`)
		time.Sleep(time.Second)
		require.Equal(t, coordinator.GroupOutcomes{Group: hc.groupID, Cancelled: 1}, hc.outcomes("m1", hc.groupID))
		hc.requireNoPermitsHeld()
		for name, n := range hc.nodes {
			require.Zero(t, n.Data().Stats().Active, "node %s still runs shard searches", name)
		}
		require.Empty(t, hc.listTasks("m1", "").Tasks)
		require.Equal(t, http.StatusNotFound, hc.send("m1", http.MethodGet, "/_tasks/"+id, "").status)
		require.Contains(t, hc.send("m1", http.MethodPost, "/_tasks/"+id+"/_cancel", "").body, "task ["+id+"] is not found")
	})
}

// A multi-search's task is the parent of its items' tasks. Cancelling it cancels the running items,
// and the waiting item never starts.
func TestCancellingAMultiSearchTaskCancelsItsItems(t *testing.T) {
	withHTTPCluster(t, "m1 d1", wlm.ProfileReviewed, 9, nil, func(hc *httpCluster) {
		disconnect, response := hc.startRequest("m1", http.MethodPost, "/logs/_msearch?max_concurrent_searches=2", strings.Repeat("{}\n"+bodyWithServiceTime("1h")+"\n", 3))
		defer disconnect()
		require.Equal(t, 2, hc.permitsHeld("m1", hc.groupID))
		multi := hc.listTasks("d1", "&actions="+coordinator.ActionMultiSearch).Tasks
		require.Len(t, multi, 1)
		require.Equal(t, "requests[3]", multi[0].Description)
		id := fmt.Sprintf("%s:%d", multi[0].Node, multi[0].ID)
		require.Len(t, hc.listTasks("d1", "&parent_task_id="+id).Tasks, 2, "two items must run while the third waits")

		require.Equal(t, http.StatusOK, hc.send("d1", http.MethodPost, "/_tasks/_cancel?actions=*msearch", "").status)
		r := <-response
		require.Equal(t, http.StatusOK, r.status, r.body)
		require.Equal(t, 3, strings.Count(r.body, `"status":500`))
		require.Equal(t, coordinator.GroupOutcomes{Group: hc.groupID, Cancelled: 2}, hc.outcomes("m1", hc.groupID), "the third item must never start")
	})
}

func TestCancellingAShardTaskFailsOnlyThatShard(t *testing.T) {
	withHTTPCluster(t, "m1 d1 d2", wlm.ProfileReviewed, 9, nil, func(hc *httpCluster) {
		disconnect, response := hc.startRequest("m1", http.MethodPost, "/logs/_search", bodyWithServiceTime("10s"))
		defer disconnect()
		shards := hc.listTasks("m1", "&nodes=d1").Tasks
		require.Len(t, shards, 3)
		id := fmt.Sprintf("%s:%d", shards[1].Node, shards[1].ID)
		require.Equal(t, http.StatusOK, hc.send("m1", http.MethodPost, "/_tasks/"+id+"/_cancel", "").status)
		p := hc.requirePage(t, <-response)
		require.Equal(t, 1, p.Shards.Failed)
		require.Contains(t, p.Shards.Failures[0].Reason.Type, "task_cancelled_exception")
		require.Equal(t, coordinator.GroupOutcomes{Group: hc.groupID, Completed: 1}, hc.outcomes("m1", hc.groupID))
	})
}
