package node_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/wlm"
)

// Points in time take no permit to open and to end; searches in them do.
func TestPointsInTime(t *testing.T) {
	inSurface(t, "m1 d1 d2", wlm.Profile310, 1, nil, func(s *surface) {
		whole := s.page(t, s.do("d1", http.MethodPost, "/logs/_search", `{"size":30}`)).ids()
		leave, other := s.start("m1", http.MethodPost, "/logs/_search", costs("1h"))
		var opened struct {
			ID      string `json:"pit_id"`
			Created int64  `json:"creation_time"`
		}
		began := time.Now().UnixMilli()
		r := s.do("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m", "")
		require.Equal(t, http.StatusOK, r.status, r.body)
		r.decode(t, &opened)
		require.InDelta(t, began, opened.Created, 1000)
		in := func(more string) string { return `{"pit":{"id":"` + opened.ID + `"` + more + `},"size":15,"from":5}` }
		require.Equal(t, http.StatusTooManyRequests, s.do("m1", http.MethodPost, "/_search", in("")).status, "a search in it is charged")
		require.Zero(t, s.outcomes("d2", s.group).Completed)
		leave()
		<-other
		time.Sleep(time.Second)
		for range 2 {
			p := s.page(t, s.do("d2", http.MethodPost, "/_search", in(`,"keep_alive":"2m"`)))
			require.Equal(t, opened.ID, p.Point)
			require.Equal(t, whole[5:20], p.ids(), "it does not move")
		}
		time.Sleep(100 * time.Second)
		s.page(t, s.do("m1", http.MethodPost, "/_search", in("")))

		var list struct {
			Pits []struct {
				ID         string `json:"pit_id"`
				KeepAlive  int64  `json:"keep_alive"`
				Successful bool
			}
		}
		s.do("d1", http.MethodGet, "/_search/point_in_time/_all", "").decode(t, &list)
		require.Len(t, list.Pits, 1)
		require.Equal(t, opened.ID, list.Pits[0].ID)
		require.Equal(t, int64(120000), list.Pits[0].KeepAlive)

		r = s.do("d1", http.MethodDelete, "/_search/point_in_time", `{"pit_id":["`+opened.ID+`"]}`)
		require.Equal(t, `{"pits":[{"successful":true,"pit_id":"`+opened.ID+`"}]}`, r.body)
		s.requireMissing(t, s.do("m1", http.MethodPost, "/_search", in("")))
		s.page(t, s.do("m1", http.MethodPost, "/logs/_search/point_in_time?keep_alive=1m", ""))
		s.do("m1", http.MethodDelete, "/_search/point_in_time/_all", "").decode(t, &list)
		require.Len(t, list.Pits, 1)
		require.True(t, list.Pits[0].Successful)
		require.Equal(t, `{"pits":[]}`, s.do("m1", http.MethodGet, "/_search/point_in_time/_all", "").body)
	})
}

func TestPointInTimeWithoutItsDocumentsIsMissing(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 9, sharingDocuments(1<<20), func(s *surface) {
		s.must(201, "m1", "PUT", "/f/_doc/1", "{}")
		id, other := s.openPoint("f")
		other.Shards[0].Shard++ // so the data node keeps its context
		s.must(200, "m1", "DELETE", "/_search/point_in_time", `{"pit_id":"`+other.Text()+`"}`)
		s.requireMissing(t, s.do("m1", "GET", "/_search", `{"pit":{"id":"`+id+`"}}`))
	})
}
