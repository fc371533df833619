package node_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/wlm"
)

// injectSlow makes the next searches take 10 s.
func (hc *httpCluster) injectSlow(next int) {
	hc.mustSend(http.StatusOK, "m1", http.MethodPut, "/_wlmsim/throttle", fmt.Sprintf(`{"kind": "slow", "takes": "10s", "next": %d}`, next))
}

// requireTakes sends a search request through m1, and requires status 200 after the given time.
func (hc *httpCluster) requireTakes(want time.Duration, path, body string) httpResponse {
	hc.t.Helper()
	began := time.Now()
	r := hc.mustSend(http.StatusOK, "m1", http.MethodPost, path, body)
	require.Equal(hc.t, want, time.Since(began).Truncate(time.Second), path)
	return r
}

func TestInjectedSlowDelaysOnlyTheSelectedPagesOfAScroll(t *testing.T) {
	const slow, own = 10 * time.Second, 2 * time.Second
	withHTTPCluster(t, "m1 d1", wlm.Profile310, 1, nil, func(hc *httpCluster) {
		openScroll := func(takes time.Duration) (nextPage string) {
			first := hc.requireTakes(takes, "/logs/_search?scroll=5m&size=1&max_concurrent_shard_requests=6", bodyWithServiceTime("2s"))
			return "/_search/scroll/" + hc.requirePage(t, first).ID + "?scroll=5m"
		}

		hc.injectSlow(1)
		page := openScroll(slow)
		hc.requireTakes(own, page, "")

		page = openScroll(own)
		hc.injectSlow(2)
		for _, takes := range []time.Duration{slow, slow, own} {
			hc.requireTakes(takes, page, "")
		}

		hc.injectSlow(100)
		page = openScroll(slow)
		hc.mustSend(http.StatusOK, "m1", http.MethodDelete, "/_wlmsim/throttle", "")
		hc.requireTakes(own, page, "")
	})
}

func TestInjectedSlowReplacesTheServiceTimeOutsideScrolls(t *testing.T) {
	withHTTPCluster(t, "m1 d1", wlm.Profile310, 1, nil, func(hc *httpCluster) {
		hc.injectSlow(4)
		hc.requireTakes(10*time.Second, "/logs/_search", bodyWithServiceTime("1m"))
		hc.requireTakes(10*time.Second, "/logs/_count", "")
		hc.requireTakes(10*time.Second, "/logs/_msearch", "{}\n"+bodyWithServiceTime("1m")+"\n")

		disconnect, response := hc.startRequest("m1", http.MethodPost, "/logs/_search", "")
		defer disconnect()
		time.Sleep(9 * time.Second)
		require.Equal(t, 1, hc.permitsHeld("m1", hc.groupID))
		require.Equal(t, http.StatusOK, (<-response).status)
	})
}
