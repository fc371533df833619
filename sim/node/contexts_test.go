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

// sharingDocuments gives all nodes one store, as wlmsim up does.
func sharingDocuments(capacity int) func(*node.Config) {
	store := documents.NewStore(capacity)
	return func(c *node.Config) { c.REST.Documents = store }
}

// searchStats sums the search statistics of all nodes.
func (s *surface) searchStats() (openContexts, queries int) {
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
	s.must(200, "m1", "GET", "/_nodes/stats", "").decode(s.lab.t, &stats)
	require.Len(s.lab.t, stats.Nodes, len(s.names))
	for _, n := range stats.Nodes {
		openContexts += n.Indices.Search.Open
		queries += n.Indices.Search.Queries
	}
	return openContexts, queries
}

func (s *surface) openPoint(index string) (id string, contexts *wire.Contexts) {
	var point struct {
		ID string `json:"pit_id"`
	}
	s.must(200, "m1", "POST", "/"+index+"/_search/point_in_time?keep_alive=1h", "").decode(s.lab.t, &point)
	contexts, err := wire.ParseContexts(point.ID)
	require.NoError(s.lab.t, err)
	return point.ID, contexts
}

func TestClientThatLeavesBeforeItHasAnIDLeavesNoContexts(t *testing.T) {
	inSurface(t, "m1 d1 d2", wlm.Profile310, 9, nil, func(s *surface) {
		for _, row := range []struct {
			node, path string
			step       probe.Step
		}{
			{"d2", "/logs/_search?scroll=1h", probe.DataNodeAnswer},
			{"m1", "/logs/_search?scroll=1h", probe.Merge},
			{"m1", "/logs/_search?scroll=1h", probe.Merged},
			{"d2", "/logs/_search/point_in_time?keep_alive=1h", probe.DataNodeAnswer},
		} {
			s.holdStep(row.node, row.step, probe.Filter{})
			leave, response := s.start("m1", "POST", row.path, "")
			time.Sleep(time.Second)
			open, _ := s.searchStats()
			require.Equal(t, 6, open, row)
			leave()
			<-response
			time.Sleep(time.Second)
			s.nodes[row.node].Holds().Release(row.step)
			time.Sleep(time.Second)
			open, _ = s.searchStats()
			require.Zero(t, open, row)
		}
	})
}

func TestIndexThatIsDeletedWithUnknownOutcomeFreesItsDocuments(t *testing.T) {
	inSurface(t, "m1 m2 m3", wlm.Profile310, 9, sharingDocuments(100_000), func(s *surface) {
		document, follower := `{"t":"`+strings.Repeat("x", 60_000)+`"}`, s.follower()
		s.must(201, "m1", "PUT", "/big/_doc/1", document)
		s.must(429, "m1", "PUT", "/next/_doc/1", document)
		s.holdStep(follower, probe.ApplierPublished, probe.Filter{})
		leave, response := s.start(follower, "DELETE", "/big", "")
		leave()
		<-response
		time.Sleep(time.Second)
		s.nodes[follower].Holds().Release(probe.ApplierPublished)
		s.must(201, "m1", "PUT", "/next/_doc/1", document)
	})
}

func TestRecreatedIndexHasNeitherTheStatisticsNorTheContextsOfTheOldOne(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 9, sharingDocuments(1<<20), func(s *surface) {
		s.must(200, "m1", "PUT", "/s", "")
		for range 5 {
			s.must(200, "m1", "GET", "/s/_search", "")
		}
		id, _ := s.openPoint("s")
		require.Contains(t, s.must(200, "m1", "GET", "/s/_stats", "").body, `"query_total":5,`)
		s.must(200, "m1", "DELETE", "/s", "")
		s.must(200, "m1", "PUT", "/s", "")

		s.requireMissing(t, s.do("m1", "GET", "/_search", `{"pit":{"id":"`+id+`"}}`))
		require.NotRegexp(t, `"query_total":[^0]`, s.must(200, "m1", "GET", "/s/_stats", "").body)
		open, queries := s.searchStats()
		require.Zero(t, open)
		require.Equal(t, 5, queries, "a node's total does not decrease")
	})
}

func TestContextIDsRepeatUnlessTheyAreSecret(t *testing.T) {
	for secret, distinct := range map[bool]int{false: 1, true: 2} {
		ids := map[wire.ContextID]bool{}
		for range 2 {
			inSurface(t, "m1", wlm.Profile310, 9, func(c *node.Config) { c.SecretContextIDs = secret }, func(s *surface) {
				_, contexts := s.openPoint("logs")
				ids[contexts.ID] = true
			})
		}
		require.Len(t, ids, distinct)
	}
}

func TestOnlyAdminsSeeScrollIDsInTasks(t *testing.T) {
	hash, err := bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost)
	require.NoError(t, err)
	inLab(t, "m1", func(c *node.Config) {
		c.REST.Users, c.REST.Admins = map[string]rest.User{"root": {PasswordHash: hash}, "bob": {PasswordHash: hash}}, []string{"root"}
	}, func(l *lab) {
		l.index(1)
		c := l.client()
		defer c.transport.CloseIdleConnections()
		get := func(user, path, body string) reply {
			login := &http.Request{Header: http.Header{}}
			login.SetBasicAuth(user, "pw")
			status, text := c.ask(l.t.Context(), "m1", "GET", path, "", "", body, "Authorization", login.Header.Get("Authorization"))
			return reply{status, text}
		}
		var first page
		get("root", "/logs/_search?scroll=1h", costs("1m")).decode(t, &first)
		done := make(chan reply)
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

// Contexts are bounded in time and number, and the bounds are the cluster's
// settings.
func TestContextsAreBounded(t *testing.T) {
	inSurface(t, "m1 d1", wlm.ProfileReviewed, 100, nil, func(s *surface) {
		const open = "/logs/_search?scroll=1m"
		first := s.page(t, s.do("m1", http.MethodPost, open, ""))
		next := `{"scroll_id":"` + first.ID + `","scroll":"2m"}`
		time.Sleep(59 * time.Second)
		s.page(t, s.do("m1", http.MethodPost, "/_search/scroll", next))
		time.Sleep(119 * time.Second)
		s.page(t, s.do("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`))
		time.Sleep(2 * time.Minute)
		s.requireMissing(t, s.do("m1", http.MethodPost, "/_search/scroll", next))

		r := s.do("m1", http.MethodPost, "/logs/_search?scroll=36h", "")
		require.Equal(t, http.StatusBadRequest, r.status, r.body)
		require.Contains(t, r.body, "Keep alive for request (1.5d) is too large. It must be less than (1d). This limit can be set by changing the [search.max_keep_alive] cluster level setting.")
		r = s.do("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=25h", "")
		require.Equal(t, http.StatusBadRequest, r.status, r.body)
		require.Contains(t, r.body, "[point_in_time.max_keep_alive]")

		eight := "8"
		s.mustPropose("m1", &cluster.PutSettings{SettingsChange: cluster.SettingsChange{Transient: map[string]*string{
			cluster.SettingMaxScrolls: &eight, cluster.SettingMaxPoints: &eight}}})
		s.awaitSame("m1", "d1")
		last := s.page(t, s.do("m1", http.MethodPost, open, "")).ID // six shards on d1, of eight that it may keep
		r = s.do("m1", http.MethodPost, open+"&allow_partial_search_results=false", "")
		require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
		const full = "Trying to create too many %s contexts. Must be less than or equal to: [8]. This limit can be set by changing the [%s] setting."
		require.Contains(t, r.body, fmt.Sprintf(full, "scroll", "search.max_open_scroll_context"))
		partial := s.page(t, s.do("m1", http.MethodPost, open, ""))
		require.Equal(t, 2, partial.Shards.Successful, "those of the refused search are free again")
		require.Equal(t, 4, partial.Shards.Failed)
		require.Equal(t, `{"succeeded":true,"num_freed":8}`, s.do("m1", http.MethodDelete, "/_search/scroll/_all", "").body)
		s.requireMissing(t, s.do("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+last+`"}`))
		s.page(t, s.do("m1", http.MethodPost, open, ""))
		time.Sleep(time.Minute)
		require.Equal(t, 6, s.page(t, s.do("m1", http.MethodPost, open, "")).Shards.Successful, "the others' time is over")

		s.page(t, s.do("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m", ""))
		r = s.do("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m&allow_partial_pit_creation=false", "")
		require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
		require.Contains(t, r.body, fmt.Sprintf(full, "Point In Time", "search.max_open_pit_context"))

		first = s.page(t, s.do("m1", http.MethodPost, "/logs/_search?scroll=1h", ""))
		s.crash("d1")
		s.startAgain("d1")
		s.requireMissing(t, s.do("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`))
	})
}

func TestExpiredContextsLeaveTheStats(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 9, nil, func(s *surface) {
		s.do("m1", "POST", "/logs/_search/point_in_time?keep_alive=2s", "")
		require.Contains(t, s.do("m1", "GET", "/_nodes/stats", "").body, `"open_contexts":6`)
		time.Sleep(5 * time.Second)
		require.Contains(t, s.do("m1", "GET", "/_nodes/stats", "").body, `"point_in_time_total":6,"point_in_time_time_in_millis":12000,"point_in_time_current":0`)
	})
}
