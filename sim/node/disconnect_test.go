package node_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// Guards against a model that frees a permit earlier than OpenSearch does.
func TestCountAndScrollPageOutliveTheirClients(t *testing.T) {
	for _, profile := range []string{wlm.Profile310, wlm.Profile311, wlm.ProfileReviewed} {
		t.Run(profile, func(t *testing.T) {
			withHTTPCluster(t, "m1 d1", profile, 1, nil, func(hc *httpCluster) {
				slow := bodyWithServiceTime("5s")
				scroll := hc.requirePage(t, hc.send("m1", http.MethodPost, "/logs/_search?scroll=1h", slow)).ID
				pagePermits := 1
				if profile == wlm.ProfileReviewed {
					pagePermits = 0
				}

				for _, row := range []struct {
					path, body           string
					permits              int // held after the disconnection
					completed, cancelled uint64
				}{
					{"/logs/_count", slow, 1, 1, 0},
					{"/_search/scroll", `{"scroll_id":"` + scroll + `","scroll":"1h"}`, pagePermits, 1, 0},
					{"/logs/_search", slow, 0, 0, 1},
					{"/logs/_search?scroll=1h", slow, 0, 0, 1},
					{"/logs/_msearch", "{}\n" + slow + "\n", 0, 0, 1},
				} {
					want := hc.outcomes("m1", hc.groupID)
					want.Completed += row.completed
					want.Cancelled += row.cancelled

					disconnect, response := hc.startRequest("m1", http.MethodPost, row.path, row.body)
					disconnect()
					<-response
					time.Sleep(time.Second)
					require.Equal(t, row.permits, hc.permitsHeld("m1", hc.groupID), row.path)

					time.Sleep(time.Minute)
					require.Equal(t, want, hc.outcomes("m1", hc.groupID), row.path)
				}
			})
		})
	}
}

func TestTasksAPICancelsACountWhoseClientHasLeft(t *testing.T) {
	withHTTPCluster(t, "m1 d1", wlm.Profile310, 1, nil, func(hc *httpCluster) {
		disconnect, response := hc.startRequest("m1", http.MethodPost, "/logs/_count", bodyWithServiceTime("1h"))
		disconnect()
		<-response
		time.Sleep(time.Second)
		require.Equal(t, 1, hc.permitsHeld("m1", hc.groupID))

		hc.mustSend(200, "m1", http.MethodPost, "/_tasks/_cancel?actions="+coordinator.ActionSearch, "")
		time.Sleep(time.Second)
		require.Equal(t, coordinator.GroupOutcomes{Group: hc.groupID, Cancelled: 1}, hc.outcomes("m1", hc.groupID))
	})
}

func TestCancellationReachesOnlyAnExemptNestedSearch(t *testing.T) {
	for _, row := range []struct {
		name, profile    string
		limited, isChild bool
	}{
		{"with a permit", wlm.Profile310, true, true},
		{"with a permit under 3.11", wlm.Profile311, true, true},
		{"without a limit", wlm.Profile310, false, false},
		{"without a limit under 3.11", wlm.Profile311, false, false},
		{"with a permit for each search", wlm.ProfileReviewed, true, false},
	} {
		for _, by := range []string{"disconnection", "tasks API"} {
			t.Run(row.name+"/"+by, func(t *testing.T) {
				withHTTPCluster(t, "m1 d1", row.profile, 2, nil, func(hc *httpCluster) {
					group := hc.groupID
					if !row.limited {
						group = cluster.DefaultGroupID
					}
					hc.holdStep("d1", probe.DataNodeAnswer, probe.Filter{})
					disconnect, response := hc.startRequest("m1", http.MethodPost, "/logs/_search", termsLookupBody, "workloadGroupId", group)
					defer disconnect()
					tasks := hc.listTasks("m1", "&actions="+coordinator.ActionSearch).Tasks
					require.Len(t, tasks, 2)
					outer := fmt.Sprintf("%s:%d", tasks[0].Node, tasks[0].ID)
					require.Equal(t, row.isChild, tasks[1].Parent == outer, "the parent is %q", tasks[1].Parent)

					if by == "disconnection" {
						disconnect()
					} else {
						hc.mustSend(200, "m1", http.MethodPost, "/_tasks/"+outer+"/_cancel", "")
					}
					time.Sleep(time.Second)
					if !row.isChild {
						require.Equal(t, 2, hc.nodes["m1"].Coordinator().Running(), "the outer search waits for the nested one")
					}

					hc.nodes["d1"].Holds().Release(probe.DataNodeAnswer)
					require.NotEqual(t, http.StatusOK, (<-response).status)
					time.Sleep(time.Second)
					want := coordinator.GroupOutcomes{Group: group, Cancelled: 1, Completed: 1}
					if row.isChild {
						want = coordinator.GroupOutcomes{Group: group, Cancelled: 2}
					}
					require.Equal(t, want, hc.outcomes("m1", group))
				})
			})
		}
	}
}

func TestContextsOpenAndCloseAlthoughTheClientDisconnects(t *testing.T) {
	withHTTPCluster(t, "m1 d1 d2", wlm.Profile310, 9, nil, func(hc *httpCluster) {
		gone, disconnect := context.WithCancel(hc.t.Context())
		disconnect()
		// abandon sends a request whose client has already left, and returns the number of open reader contexts.
		abandon := func(method, path string) int {
			hc.nodes["m1"].ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(gone, method, path, nil))
			open, _ := hc.searchStats()
			return open
		}

		require.Equal(t, 6, abandon(http.MethodPost, "/logs/_search/point_in_time?keep_alive=1h"))
		require.Zero(t, abandon(http.MethodDelete, "/_search/point_in_time/_all"))

		scroll := hc.requirePage(t, hc.send("m1", http.MethodPost, "/logs/_search?scroll=1h", "")).ID
		require.Zero(t, abandon(http.MethodDelete, "/_search/scroll/"+scroll))
	})
}
