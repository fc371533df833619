package coordinator_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// groupWith creates a group without throttling, whose ID is "id-" and its name.
func (w *world) groupWith(name string, settings map[string]string) {
	w.apply(&cluster.CreateGroup{Group: cluster.Group{
		ID: "id-" + name, Name: name, ResiliencyMode: cluster.Soft, Settings: settings,
	}})
}

// Policy 2.
func TestSettingsComeFromTheRequestThenTheGroupThenTheCluster(t *testing.T) {
	w := newWorld(t, options{})
	w.set(cluster.SettingSearchTimeout, "1s")
	w.set(cluster.SettingCancelAfter, "2s")
	for _, override := range []string{"false", "true"} {
		w.groupWith(override, map[string]string{
			"search.default_search_timeout": "3s", "search.cancel_after_time_interval": "4s",
			"search.max_concurrent_shard_requests": "1", "override_request_values": override,
		})
	}

	own := coordinator.Request{Timeout: 5 * time.Second, CancelAfter: 6 * time.Second, MaxConcurrentShards: 7}
	rows := []struct {
		name        string
		request     coordinator.Request
		group, want string
	}{
		{"the cluster's defaults", coordinator.Request{}, "none", "1s 2s 5"},
		{"disabled by the request", coordinator.Request{Timeout: -1, CancelAfter: -1}, "none", "0s 0s 5"},
		{"the group before the cluster", coordinator.Request{}, "id-false", "3s 4s 1"},
		{"the request before the group", own, "id-false", "5s 6s 7"},
		{"a group that overrides requests", own, "id-true", "3s 4s 1"},
	}

	for _, row := range rows {
		got := fmt.Sprint(coordinator.LimitsOf(&row.request, w.State().Group(row.group), w.State(), wlm.ZeroAtOnce))
		require.Equal(t, row.want, got, row.name)
	}
}

// Guards against settings that are cached by group.
func TestNewClusterDefaultReachesAGroupThatHasSearched(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.createGroup("g", cluster.ByGroup, 5)
		slow := searchIn("slow", "g")
		slow.ServiceTime = 5 * time.Second
		scroll := requireCompleted(t, w.search(t.Context(), scrollOf(slow))).ScrollID

		w.set(cluster.SettingCancelAfter, "1s")
		began := time.Now()
		require.ErrorContains(t, w.search(t.Context(), slow).err, "Cancellation timeout of 1s is expired")
		require.Equal(t, time.Second, time.Since(began))

		page := requireCompleted(t, w.search(t.Context(), coordinator.Request{ScrollID: scroll}))
		require.Equal(t, slow.ServiceTime, page.Took, "the next page of a scroll is not cancelled")
	})
}

func TestAnIntervalOfZeroCancelsAtOnce(t *testing.T) {
	inBubble(t, options{wlm: reviewedWith(t, "zero_cancel_interval", "at_once")}, func(t *testing.T, w *tracedWorld) {
		w.groupWith("plain", nil)
		w.groupWith("never", map[string]string{"search.cancel_after_time_interval": "-1"})
		w.groupWith("zero", map[string]string{"search.cancel_after_time_interval": "0"})
		w.groupWith("no-timeout", map[string]string{"search.default_search_timeout": "0"})
		slowIn := func(group string) coordinator.Request {
			r := searchIn("slow", group)
			r.ServiceTime = time.Second
			return r
		}

		w.set(cluster.SettingSearchTimeout, "0")
		for _, zero := range []string{"0", "0s", "0ms"} {
			w.set(cluster.SettingCancelAfter, zero)
			require.ErrorContains(t, w.search(t.Context(), slowIn("plain")).err, "Cancellation timeout of 0s is expired")
		}
		require.Equal(t, time.Second, requireCompleted(t, w.search(t.Context(), slowIn("never"))).Took)

		w.set(cluster.SettingCancelAfter, "-1")
		require.Equal(t, time.Second, requireCompleted(t, w.search(t.Context(), slowIn("plain"))).Took)
		require.Equal(t, time.Second, requireCompleted(t, w.search(t.Context(), slowIn("no-timeout"))).Took)
		require.ErrorContains(t, w.search(t.Context(), slowIn("zero")).err, "Cancellation timeout of 0s is expired")
	})
}
