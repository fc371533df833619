package coordinator_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestNestedSearchNameContainsParentName(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		outer := rapid.String().Draw(t, "outer")
		i := rapid.IntRange(0, 100).Draw(t, "number")
		name, nested := coordinator.OuterName(coordinator.NestedName(outer, i))
		require.True(t, nested)
		require.Equal(t, outer, name)
	})

	for _, name := range []string{"", "a", "a/", "a/0", "a/01", "a/-1", "a/b", "a/+1"} {
		_, nested := coordinator.OuterName(name)
		require.False(t, nested, name)
	}
}

// The first one in order, even if another one fails earlier. Each search releases
// its permit once.
func TestASearchFailsWithItsFirstNestedError(t *testing.T) {
	w := newWorld(t, options{})
	w.createGroup("g", "group", 9)

	r := searchIn("outer", "g")
	r.Lookups = []coordinator.Lookup{{Index: "logs", Query: []byte("q")}, {Index: "first"}, {Index: "second"}}
	a := w.search(t.Context(), r)
	require.EqualError(t, a.err, "no such index [first]")
	o := w.outcomes("g")
	require.Equal(t, [2]uint64{1, 1}, [2]uint64{o.Completed, o.Failed}, "a lookup in a missing index starts no search")
	w.requireIdle()

	r = searchIn("deep", "g")
	r.Lookups = []coordinator.Lookup{{Index: "logs", Lookups: []coordinator.Lookup{{Index: "logs"}}}}
	requireCompleted(t, w.search(t.Context(), r))
	require.Equal(t, 1, w.releases("deep"))
	require.Equal(t, 1, w.releases("deep/1"))
	require.Equal(t, 1, w.releases("deep/1/1"))
	w.requireIdle()
}

// releasedGroup creates a group with one bucket, in the JSON form of release
// 3.10.
func (w *world) releasedGroup(name string, mode cluster.ResiliencyMode, limit int64) {
	w.apply(&cluster.CreateGroup{Form: cluster.KeyBy, Group: cluster.Group{
		ID: "id-" + name, Name: name, ResiliencyMode: mode, ResourceLimits: map[string]float64{"cpu": 0.01}, Throttling: &cluster.Throttling{NodeLimit: &limit},
	}})
}

// Under 3.10, at the limit, nested searches of a counted search are exempt,
// over two levels. In a group in mode monitor, a search over the limit is counted
// once, without its nested searches.
func TestTheNestedSearchesOfACountedSearchAreExempt(t *testing.T) {
	rows := []struct {
		mode cluster.ResiliencyMode
		want [2]uint64 // throttled, would throttle
	}{
		{cluster.Enforced, [2]uint64{1, 0}},
		{cluster.Soft, [2]uint64{1, 0}},
		{cluster.Monitor, [2]uint64{0, 1}},
	}

	for _, row := range rows {
		t.Run(string(row.mode), func(t *testing.T) {
			w := newWorld(t, options{wlm: profileConfig(t, wlm.Profile310)})
			w.releasedGroup("g", row.mode, 1)
			require.NoError(t, w.holds.Hold(probe.FannedOut, probe.Filter{Search: "first"}))
			first := w.start(t.Context(), searchIn("first", "g"))
			require.True(t, w.holds.Await(t.Context().Done(), probe.FannedOut, 1))

			deep := []coordinator.Lookup{{Index: "logs", Lookups: []coordinator.Lookup{{Index: "logs"}}}}
			other := searchIn("other", "g")
			other.Lookups = deep
			a := w.search(t.Context(), other)
			if row.mode == cluster.Monitor {
				require.False(t, requireCompleted(t, a).Permit)
			} else {
				requireThrottled(t, a)
			}
			require.Equal(t, 1, w.permitsHeld("g"))
			require.Equal(t, row.want, [2]uint64{w.stats("id-g").Throttled, *w.stats("id-g").WouldThrottle})

			w.holds.Release(probe.FannedOut)
			requireCompleted(t, <-first)

			alone := searchIn("alone", "g")
			alone.Lookups = deep
			require.True(t, requireCompleted(t, w.search(t.Context(), alone)).Permit)
			require.Equal(t, row.want, [2]uint64{w.stats("id-g").Throttled, *w.stats("id-g").WouldThrottle})
			w.requireIdle()
		})
	}
}

func TestShardsOfAnUntaggedSearchCountForTheGroupOfItsNestedSearch(t *testing.T) {
	inBubble(t, options{shards: 1}, func(t *testing.T, w *tracedWorld) {
		w.apply(&cluster.CreateIndex{Name: "terms", Shards: 1})
		w.createGroup("g", cluster.ByGroup, 1)
		w.rule("1", "g", "index=terms")
		r := searchLogs()
		r.Lookups = []coordinator.Lookup{{Index: "terms"}}

		require.Equal(t, cluster.DefaultGroupID, requireCompleted(t, w.search(t.Context(), r)).Group)

		outer := w.sent(wire.Query)[1]
		require.Equal(t, []string{"logs", "id-g"}, []string{outer.Shards[0].Index, outer.Group})
	})
}
