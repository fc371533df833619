package node_test

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// httpResponse is a response, with the virtual time that it took.
type httpResponse struct {
	status        int
	body, warning string
	took          time.Duration
}

// serveHTTP sends a request such as "PUT /logs {}" to a node.
func (l *lab) serveHTTP(via, request string) httpResponse {
	method, request, _ := strings.Cut(request, " ")
	target, body, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, target, strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	began := time.Now()
	l.nodes[via].ServeHTTP(w, r)
	return httpResponse{w.Code, w.Body.String(), w.Header().Get("Warning"), time.Since(began)}
}

func (l *lab) requireStatus(status int, via, request string) httpResponse {
	l.t.Helper()
	r := l.serveHTTP(via, request)
	require.Equal(l.t, status, r.status, "%s: %s", request, r.body)
	return r
}

// enqueueHTTP returns once a request has reached the leader.
func (l *lab) enqueueHTTP(via, request string) <-chan httpResponse {
	response := make(chan httpResponse, 1)
	go func() { response <- l.serveHTTP(via, request) }()
	time.Sleep(time.Second)
	return response
}

// withEachDetection runs a test on three strict managers that have the index logs.
func withEachDetection(t *testing.T, test func(l *lab, detection node.FailureDetection)) {
	for _, detection := range []node.FailureDetection{node.DetectFast, node.DetectOpenSearch} {
		t.Run(fmt.Sprint(detection), func(t *testing.T) {
			inLab(t, "m1 m2 m3", func(c *node.Config) {
				c.FailureDetection, c.Switches.Publication = detection, wlm.PublicationManagerLast
				c.REST.Strict = true
			}, func(l *lab) {
				l.index(3)
				test(l, detection)
			})
		})
	}
}

func TestInjected429ComesAtOnceBesideAHeldNode(t *testing.T) {
	withEachDetection(t, func(l *lab, _ node.FailureDetection) {
		leader, stuck, free := l.others()
		l.requireStatus(200, free, `PUT /_wlmsim/throttle {"next": 4}`)
		l.holdListeners(stuck)
		for i, via := range l.names {
			require.Less(l.t, l.requireStatus(429, via, "GET /logs/_search").took, 100*time.Millisecond)
			for _, viewer := range l.names {
				require.Contains(l.t, l.serveHTTP(viewer, "GET /_wlmsim/throttle").body, fmt.Sprintf(`"next":%d`, 3-i))
			}
		}
		l.requireStatus(429, leader, "GET /logs/_search")
		for _, via := range l.names {
			l.requireStatus(200, via, "GET /logs/_search")
		}
	})
}

func TestAPISaysWhenThereIsNoLeader(t *testing.T) {
	withEachDetection(t, func(l *lab, detection node.FailureDetection) {
		leader, other, free := l.others()
		events := l.requireStatus(200, free, "GET /_cluster/health?wait_for_events=languid")
		require.Equal(l.t, detection == node.DetectOpenSearch, strings.Contains(events.warning, "[wait_for_events]"))

		l.requireStatus(200, free, `PUT /_wlmsim/throttle {"next": 9}`)
		l.crash(other)
		l.crash(leader)
		multi := l.requireStatus(200, free, "POST /logs/_msearch "+strings.Repeat("{}\n", 8))
		require.Less(l.t, multi.took, 6*time.Second, "until the loss is noticed, all items share one timeout")
		require.Contains(l.t, multi.body, "[next] needs a leader")

		l.await("no leader", func() bool { return l.nodes[free].Leader() == "" })
		search := l.requireStatus(503, free, "GET /logs/_search")
		require.Less(l.t, search.took, time.Millisecond)
		require.Contains(l.t, search.body, "[next] needs a leader")
		require.Contains(l.t, l.requireStatus(200, free, "GET /_cluster/health").warning, "no cluster manager")
		require.Empty(l.t, l.requireStatus(503, free, "GET /_wlm/workload_group").warning)

		l.start(other)
		l.start(leader)
		require.Empty(l.t, l.requireStatus(200, free, "GET /_cluster/health?wait_for_status=green&timeout=5m").warning)
	})
}

func TestOnlyAnInjectedFullPoolFreesAScroll(t *testing.T) {
	withEachDetection(t, func(l *lab, _ node.FailureDetection) {
		leader, silent, free := l.others()
		openAndInject := func(kind string) (nextPage string) {
			var first struct {
				ID string `json:"_scroll_id"`
			}
			body := l.requireStatus(200, free, "GET /logs/_search?scroll=5m").body
			require.NoError(l.t, json.Unmarshal([]byte(body), &first))
			l.requireStatus(200, free, fmt.Sprintf(`PUT /_wlmsim/throttle {"next": 1, "kind": %q}`, kind))
			return "GET /_search/scroll/" + first.ID + "?scroll=5m"
		}
		for _, kind := range []string{"throttle", "resources"} {
			page := openAndInject(kind)
			l.requireStatus(429, free, page)
			l.requireStatus(200, free, page)
		}
		page := openAndInject("pool")
		l.requireStatus(429, free, page)
		require.Contains(l.t, l.requireStatus(404, leader, page).body, "search_context_missing_exception")

		page = openAndInject("pool")
		_, err := l.net.Partition([]string{silent}, []string{leader, free})
		require.NoError(l.t, err)
		require.Less(l.t, l.requireStatus(429, free, page).took, 2*time.Second)
	})
}

func TestDeletingSeveralIndicesIsAtomic(t *testing.T) {
	withQueue(t, func(l *lab, leader, stuck, free string) {
		for _, request := range []string{"PUT /tmp-a", "PUT /tmp-b", `PUT /kept {"aliases": {"tmp-alias": {}}}`} {
			l.requireStatus(200, free, request)
		}
		indices := func() []string { return strings.Fields(l.serveHTTP(free, "GET /_cat/indices?h=index").body) }
		l.holdListeners(stuck)
		l.enqueue(free, "first")
		created := l.enqueueHTTP(free, "PUT /tmp-c")
		require.Regexp(l.t, "delete_index.*nothing was changed", l.requireStatus(503, free, "DELETE /tmp-*").body)
		<-created
		require.Equal(l.t, []string{"kept", "tmp-a", "tmp-b", "tmp-c"}, indices())

		// The stuck node has not published tmp-c, and later updates must not split the deletion.
		deleted := l.enqueueHTTP(stuck, "DELETE /tmp-*")
		l.enqueue(leader, "second")
		l.enqueue(leader, "third")
		require.Equal(l.t, 200, (<-deleted).status)
		require.Equal(l.t, []string{"kept"}, indices())
	})
}

func TestQueuedDeletionDoesNotFollowANewAlias(t *testing.T) {
	withQueue(t, func(l *lab, _, stuck, free string) {
		for _, index := range []string{"a", "b", "kept"} {
			l.requireStatus(200, free, "PUT /"+index)
		}
		l.holdListeners(stuck)
		l.enqueue(free, "first")
		l.enqueueHTTP(free, `POST /_aliases {"actions": [{"remove_index": {"index": "a"}}, {"add": {"index": "kept", "alias": "a"}}]}`)
		deleted := l.enqueueHTTP(free, "DELETE /a,b")
		l.releaseListeners(stuck)
		require.Equal(l.t, 404, (<-deleted).status)
		l.requireStatus(200, free, "HEAD /b,kept")
	})
}
