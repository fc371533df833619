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

// listed is what a client reads of a list of tasks.
type listed struct {
	Tasks []struct {
		Node, Action, Description string
		ID                        uint64
		Cancelled                 bool
		Parent                    string            `json:"parent_task_id"`
		Headers                   map[string]string `json:"headers"`
	}
	Failures []json.RawMessage `json:"node_failures"`
}

func (s *surface) tasks(name, query string) (l listed) {
	r := s.do(name, http.MethodGet, "/_tasks?detailed&group_by=none"+query, "")
	require.Equal(s.lab.t, http.StatusOK, r.status, r.body)
	r.decode(s.lab.t, &l)
	return l
}

// A search that is cancelled by its task ends everywhere, with one outcome.
func TestASearchIsCancelledByItsTask(t *testing.T) {
	inSurface(t, "m1 d1 d2", wlm.ProfileReviewed, 1, nil, func(s *surface) {
		m1 := node.NewID(seedOf("m1"))
		leave, answer := s.start("m1", http.MethodPost, "/logs/_search", costs("1h"), "workloadGroupId", s.group, "X-Opaque-Id", "mine")
		defer leave()
		found := s.tasks("d2", "")
		require.Len(t, found.Tasks, 7, "the search and its six shards, on any node")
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
		require.Len(t, s.tasks("m1", "&parent_task_id="+id).Tasks, 6)
		require.Len(t, s.tasks("m1", "&nodes=m1").Tasks, 1)
		require.Empty(t, s.tasks("m1", "&actions=*msearch,*scroll").Tasks)

		r := s.do("d1", http.MethodPost, "/_tasks/"+id+"/_cancel?wait_for_completion", "")
		require.Equal(t, http.StatusOK, r.status, r.body)
		require.Contains(t, r.body, `"cancelled":true`)
		ended := <-answer
		require.Equal(t, http.StatusInternalServerError, ended.status)
		kind, reason := ended.failure(t)
		require.Equal(t, "search_phase_execution_exception: all shards failed", kind+": "+reason)
		require.Contains(t, ended.body, `"root_cause":[{"type":"task_cancelled_exception","reason":"cancelled task with reason: by user request"}]`)
		time.Sleep(time.Second)
		require.Equal(t, coordinator.GroupOutcomes{Group: s.group, Cancelled: 1}, s.outcomes("m1", s.group))
		s.requireNoPermit()
		for name, n := range s.nodes {
			require.Zero(t, n.Data().Stats().Active, "node %s works on", name)
		}
		require.Empty(t, s.tasks("m1", "").Tasks)
		require.Equal(t, http.StatusNotFound, s.do("m1", http.MethodGet, "/_tasks/"+id, "").status)
		require.Contains(t, s.do("m1", http.MethodPost, "/_tasks/"+id+"/_cancel", "").body, "task ["+id+"] is not found")
	})
}

// A multi-search is the parent of its searches, and they end with it.
func TestAMultiSearchIsTheParentOfItsSearches(t *testing.T) {
	inSurface(t, "m1 d1", wlm.ProfileReviewed, 9, nil, func(s *surface) {
		leave, answer := s.start("m1", http.MethodPost, "/logs/_msearch?max_concurrent_searches=2", strings.Repeat("{}\n"+costs("1h")+"\n", 3))
		defer leave()
		require.Equal(t, 2, s.held("m1", s.group))
		multi := s.tasks("d1", "&actions="+coordinator.ActionMultiSearch).Tasks
		require.Len(t, multi, 1)
		require.Equal(t, "requests[3]", multi[0].Description)
		id := fmt.Sprintf("%s:%d", multi[0].Node, multi[0].ID)
		require.Len(t, s.tasks("d1", "&parent_task_id="+id).Tasks, 2, "two run, the third waits")

		require.Equal(t, http.StatusOK, s.do("d1", http.MethodPost, "/_tasks/_cancel?actions=*msearch", "").status)
		r := <-answer
		require.Equal(t, http.StatusOK, r.status, r.body)
		require.Equal(t, 3, strings.Count(r.body, `"status":500`))
		require.Equal(t, coordinator.GroupOutcomes{Group: s.group, Cancelled: 2}, s.outcomes("m1", s.group), "the third never started")
	})
}

func TestAShardsTaskIsCancelledAlone(t *testing.T) {
	inSurface(t, "m1 d1 d2", wlm.ProfileReviewed, 9, nil, func(s *surface) {
		leave, answer := s.start("m1", http.MethodPost, "/logs/_search", costs("10s"))
		defer leave()
		shards := s.tasks("m1", "&nodes=d1").Tasks
		require.Len(t, shards, 3)
		id := fmt.Sprintf("%s:%d", shards[1].Node, shards[1].ID)
		require.Equal(t, http.StatusOK, s.do("m1", http.MethodPost, "/_tasks/"+id+"/_cancel", "").status)
		p := s.page(t, <-answer)
		require.Equal(t, 1, p.Shards.Failed)
		require.Contains(t, p.Shards.Failures[0].Reason.Type, "task_cancelled_exception")
		require.Equal(t, coordinator.GroupOutcomes{Group: s.group, Completed: 1}, s.outcomes("m1", s.group))
	})
}
