package node_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/wlm"
)

// Opening a point in time needs no permit, but searching in it does. The test also extends, lists and
// deletes points in time.
func TestPointInTimeNeedsAPermitOnlyToSearch(t *testing.T) {
	withHTTPCluster(t, "m1 d1 d2", wlm.Profile310, 1, nil, func(hc *httpCluster) {
		allHits := hc.requirePage(t, hc.send("d1", http.MethodPost, "/logs/_search", `{"size":30}`)).hitIDs()
		disconnect, other := hc.startRequest("m1", http.MethodPost, "/logs/_search", bodyWithServiceTime("1h"))
		var opened struct {
			ID      string `json:"pit_id"`
			Created int64  `json:"creation_time"`
		}
		began := time.Now().UnixMilli()
		r := hc.send("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m", "")
		require.Equal(t, http.StatusOK, r.status, r.body)
		r.decode(t, &opened)
		require.InDelta(t, began, opened.Created, 1000)
		searchBody := func(more string) string { return `{"pit":{"id":"` + opened.ID + `"` + more + `},"size":15,"from":5}` }
		require.Equal(t, http.StatusTooManyRequests, hc.send("m1", http.MethodPost, "/_search", searchBody("")).status, "a search in a point in time must need a permit")
		require.Zero(t, hc.outcomes("d2", hc.groupID).Completed)
		disconnect()
		<-other
		time.Sleep(time.Second)
		for range 2 {
			p := hc.requirePage(t, hc.send("d2", http.MethodPost, "/_search", searchBody(`,"keep_alive":"2m"`)))
			require.Equal(t, opened.ID, p.Point)
			require.Equal(t, allHits[5:20], p.hitIDs(), "a repeated search must return the same hits")
		}
		time.Sleep(100 * time.Second)
		hc.requirePage(t, hc.send("m1", http.MethodPost, "/_search", searchBody("")))

		var list struct {
			Pits []struct {
				ID         string `json:"pit_id"`
				KeepAlive  int64  `json:"keep_alive"`
				Successful bool
			}
		}
		hc.send("d1", http.MethodGet, "/_search/point_in_time/_all", "").decode(t, &list)
		require.Len(t, list.Pits, 1)
		require.Equal(t, opened.ID, list.Pits[0].ID)
		require.Equal(t, int64(120000), list.Pits[0].KeepAlive)

		r = hc.send("d1", http.MethodDelete, "/_search/point_in_time", `{"pit_id":["`+opened.ID+`"]}`)
		require.Equal(t, `{"pits":[{"successful":true,"pit_id":"`+opened.ID+`"}]}`, r.body)
		hc.requireContextMissing(t, hc.send("m1", http.MethodPost, "/_search", searchBody("")))
		hc.requirePage(t, hc.send("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m", ""))
		hc.send("m1", http.MethodDelete, "/_search/point_in_time/_all", "").decode(t, &list)
		require.Len(t, list.Pits, 1)
		require.True(t, list.Pits[0].Successful)
		require.Equal(t, `{"pits":[]}`, hc.send("m1", http.MethodGet, "/_search/point_in_time/_all", "").body)
	})
}

func TestPointInTimeWithoutItsDocumentsIsMissing(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.Profile310, 9, sharedDocumentStore(1<<20), func(hc *httpCluster) {
		hc.mustSend(201, "m1", "PUT", "/f/_doc/1", "{}")
		id, other := hc.openPointInTime("f")
		other.Shards[0].Shard++ // With the wrong shard, the deletion leaves the data node's context open.
		hc.mustSend(200, "m1", "DELETE", "/_search/point_in_time", `{"pit_id":"`+other.Text()+`"}`)
		hc.requireContextMissing(t, hc.send("m1", "GET", "/_search", `{"pit":{"id":"`+id+`"}}`))
	})
}
