package rest_test

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// scrape returns the value of each series whose name or labels contain part.
func (w *world) scrape(t *testing.T, part string) map[string]int {
	t.Helper()
	r := w.do(http.MethodGet, "/_wlmsim/metrics", "")
	require.Equal(t, http.StatusOK, r.Code, r.Body)
	values := map[string]int{}
	for line := range strings.Lines(r.Body.String()) {
		if strings.HasPrefix(line, "#") || !strings.Contains(line, part) {
			continue
		}
		series, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		value, err := strconv.Atoi(text)
		require.NoError(t, err)
		values[series] = value
	}
	return values
}

// groupValues are the values of a group's series.
type groupValues struct{ held, buckets, shared, completed, throttled int }

func (v groupValues) seriesOf(id string) map[string]int {
	gauge := func(name string) string { return fmt.Sprintf("wlmsim_%s{group=%q}", name, id) }
	searches := func(outcome string) string {
		return fmt.Sprintf("wlmsim_searches_total{group=%q,outcome=%q}", id, outcome)
	}
	return map[string]int{
		gauge("permits_held"):        v.held,
		gauge("permit_buckets"):      v.buckets,
		gauge("shared_permits_held"): v.shared,
		searches("completed"):        v.completed,
		searches("throttled"):        v.throttled,
		searches("failed"):           0,
		searches("cancelled"):        0,
	}
}

// The scrape also fails if two routes have the same pattern, and so the same series.
func TestMetricsCountThe429sOfEveryRouteFromZero(t *testing.T) {
	for _, alias := range []bool{false, true} {
		w := newWorld(t, func(c *rest.Config) { c.QueryGroupAlias = alias })
		want := map[string]int{}
		for _, route := range w.handler.Routes() {
			want[fmt.Sprintf("wlmsim_http_throttled_total{route=%q}", route.Pattern)] = 0
		}
		require.Equal(t, want, w.scrape(t, "http_throttled_total"))

		w.searcher.answer = "rejected"
		w.do(http.MethodGet, "/_search", "")
		want[`wlmsim_http_throttled_total{route="/_search"}`] = 1
		require.Equal(t, want, w.scrape(t, "http_throttled_total"))
	}
}

func TestMetricsFollowAGroupFromCreationToDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLiveWorld(t, `{"attribute":"username","node_limit":2}`)
		require.Equal(t, groupValues{}.seriesOf(l.group), l.scrape(t, l.group))
		require.Equal(t, groupValues{}.seriesOf(cluster.DefaultGroupID), l.scrape(t, cluster.DefaultGroupID))

		for _, user := range []string{"alice", "alice", "alice", "bob"} {
			l.search(rest.HeaderUser, user)
		}
		busy := groupValues{held: 3, buckets: 2, throttled: 1}.seriesOf(l.group)
		require.Equal(t, busy, l.scrape(t, l.group))

		// The permits of a deleted group are shown until their release, and its counters stay.
		require.Equal(t, http.StatusOK, l.do(http.MethodDelete, "/_wlm/workload_group/g", "").Code)
		require.Equal(t, busy, l.scrape(t, l.group))

		close(l.peers.release)
		synctest.Wait()
		require.Empty(t, l.scrape(t, "permit_buckets{group=\""+l.group))
		require.Subset(t, groupValues{completed: 3, throttled: 1}.seriesOf(l.group), l.scrape(t, l.group))
		require.Len(t, l.scrape(t, l.group), 4)
	})
}

func TestScrapeInTheRegistrationLagCreatesNoCounter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLiveWorld(t, `{"attribute":"group","node_limit":1}`)
		require.Equal(t, http.StatusOK, l.createGroup("late", `{"attribute":"group","node_limit":1}`).Code)
		late := l.cluster.State().GroupNamed("late").ID // The throttle has not been notified of it.
		before := bodyOf(l.do(http.MethodGet, "/_wlmsim/state", ""))

		require.Equal(t, groupValues{}.seriesOf(late), l.scrape(t, late))
		require.Equal(t, before, bodyOf(l.do(http.MethodGet, "/_wlmsim/state", "")))
		require.Empty(t, l.coordinator.Outcomes())
		_, err := l.throttle.Stats([]string{late})
		require.ErrorContains(t, err, "does not exist")

		require.Equal(t, http.StatusOK, l.do(http.MethodDelete, "/_wlm/workload_group/late", "").Code)
		require.Empty(t, l.scrape(t, late))
	})
}

func TestMetricsShowSharedPermitsApartFromLocalOnes(t *testing.T) {
	var permits []wlm.GroupPermits
	w := newWorld(t, func(c *rest.Config) { c.Permits = func() []wlm.GroupPermits { return permits } })
	require.Equal(t, http.StatusOK, w.createGroup("g", `{"attribute":"group","node_limit":1}`).Code)
	id := w.cluster.State().GroupNamed("g").ID
	permits = []wlm.GroupPermits{{Group: id, Buckets: 1, Held: 1, Shared: 2}}

	require.Equal(t, groupValues{held: 1, buckets: 1, shared: 2}.seriesOf(id), w.scrape(t, id))
}
