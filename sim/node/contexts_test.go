package node_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// sharedDocumentStore configures all nodes with one document store, as wlmsim up does.
func sharedDocumentStore(capacity int) func(*node.Config) {
	store := documents.NewStore(capacity)
	return func(c *node.Config) { c.REST.Documents = store }
}

// searchStats sums the search statistics of all nodes.
func (hc *httpCluster) searchStats() (openContexts, queries int) {
	var stats struct {
		Nodes map[string]struct {
			Indices struct {
				Search struct {
					Open    int `json:"open_contexts"`
					Queries int `json:"query_total"`
				}
			}
		}
	}
	hc.mustSend(200, "m1", "GET", "/_nodes/stats", "").decode(hc.t, &stats)
	require.Len(hc.t, stats.Nodes, len(hc.names))
	for _, n := range stats.Nodes {
		openContexts += n.Indices.Search.Open
		queries += n.Indices.Search.Queries
	}
	return openContexts, queries
}

func (hc *httpCluster) openPointInTime(index string) (id string, contexts *wire.Contexts) {
	var point struct {
		ID string `json:"pit_id"`
	}
	hc.mustSend(200, "m1", "POST", "/"+index+"/_search/point_in_time?keep_alive=1h", "").decode(hc.t, &point)
	contexts, err := wire.ParseContexts(point.ID)
	require.NoError(hc.t, err)
	return point.ID, contexts
}

func TestDisconnectWhileOpeningAScrollFreesItsContexts(t *testing.T) {
	withHTTPCluster(t, "m1 d1 d2", wlm.Profile310, 9, nil, func(hc *httpCluster) {
		for _, row := range []struct {
			node, path string
			step       probe.Step
		}{
			{"d2", "/logs/_search?scroll=1h", probe.DataNodeAnswer},
			{"m1", "/logs/_search?scroll=1h", probe.Merge},
			{"m1", "/logs/_search?scroll=1h", probe.Merged},
		} {
			hc.holdStep(row.node, row.step, probe.Filter{})
			disconnect, response := hc.startRequest("m1", "POST", row.path, "")
			time.Sleep(time.Second)
			open, _ := hc.searchStats()
			require.Equal(t, 6, open, row)
			disconnect()
			<-response
			time.Sleep(time.Second)
			hc.nodes[row.node].Holds().Release(row.step)
			time.Sleep(time.Second)
			open, _ = hc.searchStats()
			require.Zero(t, open, row)
		}
	})
}

func TestIndexThatIsDeletedWithUnknownOutcomeFreesItsDocuments(t *testing.T) {
	withHTTPCluster(t, "m1 m2 m3", wlm.Profile310, 9, sharedDocumentStore(100_000), func(hc *httpCluster) {
		document, follower := `{"t":"`+strings.Repeat("x", 60_000)+`"}`, hc.follower()
		hc.mustSend(201, "m1", "PUT", "/big/_doc/1", document)
		hc.mustSend(429, "m1", "PUT", "/next/_doc/1", document)
		hc.holdStep(follower, probe.ApplierPublished, probe.Filter{})
		disconnect, response := hc.startRequest(follower, "DELETE", "/big", "")
		disconnect()
		<-response
		time.Sleep(time.Second)
		hc.nodes[follower].Holds().Release(probe.ApplierPublished)
		hc.mustSend(201, "m1", "PUT", "/next/_doc/1", document)
	})
}

func TestRecreatedIndexHasNeitherTheStatisticsNorTheContextsOfTheOldOne(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.Profile310, 9, sharedDocumentStore(1<<20), func(hc *httpCluster) {
		hc.mustSend(200, "m1", "PUT", "/s", "")
		for range 5 {
			hc.mustSend(200, "m1", "GET", "/s/_search", "")
		}
		id, _ := hc.openPointInTime("s")
		require.Contains(t, hc.mustSend(200, "m1", "GET", "/s/_stats", "").body, `"query_total":5,`)
		hc.mustSend(200, "m1", "DELETE", "/s", "")
		hc.mustSend(200, "m1", "PUT", "/s", "")

		hc.requireContextMissing(t, hc.send("m1", "GET", "/_search", `{"pit":{"id":"`+id+`"}}`))
		require.NotRegexp(t, `"query_total":[^0]`, hc.mustSend(200, "m1", "GET", "/s/_stats", "").body)
		open, queries := hc.searchStats()
		require.Zero(t, open)
		require.Equal(t, 5, queries, "a node's total does not decrease")
	})
}

func TestContextIDsRepeatUnlessTheyAreSecret(t *testing.T) {
	for secret, distinct := range map[bool]int{false: 1, true: 2} {
		ids := map[wire.ContextID]bool{}
		for range 2 {
			withHTTPCluster(t, "m1", wlm.Profile310, 9, func(c *node.Config) { c.SecretContextIDs = secret }, func(hc *httpCluster) {
				_, contexts := hc.openPointInTime("logs")
				ids[contexts.ID] = true
			})
		}
		require.Len(t, ids, distinct)
	}
}

func TestOnlyAdminsSeeScrollIDsInTasks(t *testing.T) {
	hash, err := bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost)
	require.NoError(t, err)
	withCluster(t, "m1", func(c *node.Config) {
		c.REST.Users, c.REST.Admins = map[string]rest.User{"root": {PasswordHash: hash}, "bob": {PasswordHash: hash}}, []string{"root"}
	}, func(tc *testCluster) {
		tc.createLogsIndex(1)
		c := tc.newHTTPClient()
		defer c.transport.CloseIdleConnections()
		get := func(user, path, body string) httpResponse {
			login := &http.Request{Header: http.Header{}}
			login.SetBasicAuth(user, "pw")
			status, text := c.request(tc.t.Context(), "m1", "GET", path, "", "", body, "Authorization", login.Header.Get("Authorization"))
			return httpResponse{status, text}
		}
		var first searchPage
		get("root", "/logs/_search?scroll=1h", bodyWithServiceTime("1m")).decode(t, &first)
		done := make(chan httpResponse)
		go func() { done <- get("root", "/_search/scroll?scroll=1h&scroll_id="+first.ID, "") }()
		time.Sleep(time.Second)
		var listed struct {
			Tasks []struct {
				Node string
				ID   int
			}
		}
		get("bob", "/_tasks?group_by=none&actions=*read/scroll", "").decode(t, &listed)
		for _, path := range []string{
			"/_tasks?detailed", "/_tasks?detailed&group_by=parents", "/_cat/tasks?detailed", fmt.Sprintf("/_tasks/%s:%d", listed.Tasks[0].Node, listed.Tasks[0].ID),
		} {
			require.Contains(t, get("root", path, "").body, first.ID, path)
			hidden := get("bob", path, "").body
			require.Contains(t, hidden, "scrollId[hidden]", path)
			require.NotContains(t, hidden, first.ID, path)
		}
		require.Equal(t, 200, (<-done).status)
	})
}

// Scroll and point-in-time contexts expire after their keep-alive, and are lost when their node
// restarts. Cluster settings limit the keep-alive and the number of open contexts.
func TestContextsObeyKeepAliveAndCountLimits(t *testing.T) {
	withHTTPCluster(t, "m1 d1", wlm.ProfileReviewed, 100, nil, func(hc *httpCluster) {
		const open = "/logs/_search?scroll=1m"
		first := hc.requirePage(t, hc.send("m1", http.MethodPost, open, ""))
		next := `{"scroll_id":"` + first.ID + `","scroll":"2m"}`
		time.Sleep(59 * time.Second)
		hc.requirePage(t, hc.send("m1", http.MethodPost, "/_search/scroll", next))
		time.Sleep(119 * time.Second)
		hc.requirePage(t, hc.send("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`))
		time.Sleep(2 * time.Minute)
		hc.requireContextMissing(t, hc.send("m1", http.MethodPost, "/_search/scroll", next))

		r := hc.send("m1", http.MethodPost, "/logs/_search?scroll=36h", "")
		require.Equal(t, http.StatusBadRequest, r.status, r.body)
		require.Contains(t, r.body, "Keep alive for request (1.5d) is too large. It must be less than (1d). This limit can be set by changing the [search.max_keep_alive] cluster level setting.")
		r = hc.send("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=25h", "")
		require.Equal(t, http.StatusBadRequest, r.status, r.body)
		require.Contains(t, r.body, "[point_in_time.max_keep_alive]")

		eight := "8"
		hc.mustPropose("m1", &cluster.PutSettings{Transient: map[string]*string{
			cluster.SettingMaxScrolls: &eight, cluster.SettingMaxPoints: &eight,
		}})
		hc.awaitSameVersion("m1", "d1")
		last := hc.requirePage(t, hc.send("m1", http.MethodPost, open, "")).ID // This uses six of d1's eight contexts.
		r = hc.send("m1", http.MethodPost, open+"&allow_partial_search_results=false", "")
		require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
		const full = "Trying to create too many %s contexts. Must be less than or equal to: [8]. This limit can be set by changing the [%s] setting."
		require.Contains(t, r.body, fmt.Sprintf(full, "scroll", "search.max_open_scroll_context"))
		partial := hc.requirePage(t, hc.send("m1", http.MethodPost, open, ""))
		require.Equal(t, 2, partial.Shards.Successful, "the rejected search must have freed its contexts")
		require.Equal(t, 4, partial.Shards.Failed)
		require.Equal(t, `{"succeeded":true,"num_freed":8}`, hc.send("m1", http.MethodDelete, "/_search/scroll/_all", "").body)
		hc.requireContextMissing(t, hc.send("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+last+`"}`))
		hc.requirePage(t, hc.send("m1", http.MethodPost, open, ""))
		time.Sleep(time.Minute)
		require.Equal(t, 6, hc.requirePage(t, hc.send("m1", http.MethodPost, open, "")).Shards.Successful, "the earlier scrolls must have expired")

		hc.requirePage(t, hc.send("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m", ""))
		r = hc.send("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m&allow_partial_pit_creation=false", "")
		require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
		require.Contains(t, r.body, fmt.Sprintf(full, "Point In Time", "search.max_open_pit_context"))

		first = hc.requirePage(t, hc.send("m1", http.MethodPost, "/logs/_search?scroll=1h", ""))
		hc.crashNode("d1")
		hc.restartAndAwaitSearchable("d1")
		hc.requireContextMissing(t, hc.send("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`))
	})
}

func TestExpiredContextsAreNotCountedAsOpen(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.Profile310, 9, nil, func(hc *httpCluster) {
		hc.send("m1", "POST", "/logs/_search/point_in_time?keep_alive=2s", "")
		require.Contains(t, hc.send("m1", "GET", "/_nodes/stats", "").body, `"open_contexts":6`)
		time.Sleep(5 * time.Second)
		require.Contains(t, hc.send("m1", "GET", "/_nodes/stats", "").body, `"point_in_time_total":6,"point_in_time_time_in_millis":12000,"point_in_time_current":0`)
	})
}
