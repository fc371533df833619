package node_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// Section 1.9: a request goes before its group, unless the group overrides, and
// the group before the cluster.
func TestTheSettingsOfAGroup(t *testing.T) {
	inSurface(t, "m1 d1", wlm.ProfileReviewed, 9, nil, func(s *surface) {
		set := func(pairs ...string) {
			patch := cluster.SettingsPatch{Clear: true}
			s.mustPropose("m1", &cluster.UpdateGroup{Name: "g", Settings: patch})
			patch = cluster.SettingsPatch{Set: map[string]*string{}}
			for i := 0; i < len(pairs); i += 2 {
				patch.Set[pairs[i]] = &pairs[i+1]
			}
			s.mustPropose("m1", &cluster.UpdateGroup{Name: "g", Settings: patch})
			s.awaitSame("m1", "d1")
		}
		configure := func(key, value string) {
			s.mustPropose("m1", &cluster.PutSettings{SettingsChange: cluster.SettingsChange{Transient: map[string]*string{key: &value}}})
		}
		took := func(query, service string) (time.Duration, reply) {
			begun := time.Now()
			r := s.do("m1", http.MethodPost, "/logs/_search?size=0"+query, costs(service))
			return time.Since(begun).Truncate(time.Second), r
		}
		ends := func(want time.Duration, query string) {
			s.lab.t.Helper()
			d, r := took("&max_concurrent_shard_requests=6"+query, "1m")
			require.Equal(s.lab.t, want, d, r.body)
		}
		const yes = "override_request_values"
		configure("search.default_search_timeout", "20s")
		ends(20*time.Second, "")
		set("search.default_search_timeout", "10s")
		ends(10*time.Second, "")
		ends(30*time.Second, "&timeout=30s")
		set("search.default_search_timeout", "10s", yes, "true")
		ends(10*time.Second, "&timeout=30s")
		set()
		configure("search.default_search_timeout", "-1")
		ends(time.Minute, "")

		cancelled := func(want time.Duration, query string) {
			s.lab.t.Helper()
			d, r := took(query, "1m")
			require.Equal(s.lab.t, want, d, r.body)
			require.Contains(s.lab.t, r.body, "cancelled task with reason: Cancellation timeout of "+cluster.FormatTime(want)+" is expired")
		}
		before := s.outcomes("m1", s.group).Cancelled
		configure("search.cancel_after_time_interval", "20s")
		cancelled(20*time.Second, "")
		set("search.cancel_after_time_interval", "10s")
		cancelled(10*time.Second, "")
		cancelled(30*time.Second, "&cancel_after_time_interval=30s")
		set("search.cancel_after_time_interval", "10s", yes, "true")
		cancelled(10*time.Second, "&cancel_after_time_interval=30s")
		require.Equal(t, before+4, s.outcomes("m1", s.group).Cancelled)
		set()
		configure("search.cancel_after_time_interval", "-1")

		// Six shards on one node: one after the other, two, three or all at a time, five unless told.
		served := func(want time.Duration, query string) {
			s.lab.t.Helper()
			d, r := took(query, "10s")
			require.Equal(s.lab.t, http.StatusOK, r.status)
			require.Equal(s.lab.t, want, d)
		}
		served(20*time.Second, "") // five, then the sixth
		served(10*time.Second, "&max_concurrent_shard_requests=6")
		served(60*time.Second, "&max_concurrent_shard_requests=1")
		set("search.max_concurrent_shard_requests", "2")
		served(30*time.Second, "")
		served(20*time.Second, "&max_concurrent_shard_requests=3")
		set("search.max_concurrent_shard_requests", "2", yes, "true")
		served(30*time.Second, "&max_concurrent_shard_requests=3")

		phases := func(want int, query string) {
			s.lab.t.Helper()
			_, r := took(query, "0s")
			require.Equal(s.lab.t, want, s.page(s.lab.t, r).Phases)
		}
		set()
		phases(0, "")
		phases(2, "&batched_reduce_size=5")
		set("search.batched_reduce_size", "2")
		phases(5, "")
		set("search.batched_reduce_size", "2", yes, "true")
		phases(5, "&batched_reduce_size=5")
		set("search.max_buckets", "1") // no aggregations, no buckets: no effect
		phases(0, "")
	})
}
