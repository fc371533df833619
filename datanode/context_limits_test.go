package datanode_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
)

func TestScrollsAndPointsHaveSeparateLimits(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.set(cluster.SettingMaxScrolls, "1")
		f.set(cluster.SettingMaxPoints, "2")

		scroll, point := f.send(opening(wire.OpenScroll, 1, 0, 1)), f.send(opening(wire.OpenPoint, 2, 0, 1, 2))

		require.Equal(t, []cluster.Kind{"", cluster.TooMany}, scroll.failures())
		require.Regexp(t, `too many scroll contexts.*\[1\].*`+cluster.SettingMaxScrolls, scroll.Shards[1].Failure)
		require.Equal(t, []cluster.Kind{"", "", cluster.TooMany}, point.failures())
		require.Regexp(t, `too many Point In Time contexts.*\[2\].*`+cluster.SettingMaxPoints, point.Shards[2].Failure)
	})
}

func TestKeepAliveOverTheLimitFailsAndEndsOnlyAScroll(t *testing.T) {
	rows := []struct {
		name    string
		phase   wire.Phase
		next    *wire.SearchRequest
		setting string
		after   cluster.Kind
	}{
		{"scroll", wire.OpenScroll, of(wire.Query, 1, 0), cluster.SettingMaxKeepAlive, wire.ContextMissing},
		{"point in time", wire.OpenPoint, inPoint(1, 0), cluster.SettingMaxPointKeepAlive, ""},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
				f.set(row.setting, "10m")
				first := opening(row.phase, 1, 0)
				first.KeepAlive = 10 * time.Minute
				require.Nil(t, f.send(first).Shards[0].Failure)

				tooLong := *row.next
				tooLong.KeepAlive = 11 * time.Minute
				require.Regexp(t, `\(11m\) is too large.*\(10m\).*\[`+row.setting, f.send(&tooLong).Shards[0].Failure)
				require.Equal(t, []cluster.Kind{row.after}, f.send(row.next).failures())
			})
		})
	}
}

func TestKeepAliveLimitOfZeroAllowsNothingAndANegativeOneEverything(t *testing.T) {
	rows := []struct {
		limit string
		want  cluster.Kind
	}{
		{"0", cluster.IllegalArgument},
		{"-1", ""},
	}

	for _, row := range rows {
		t.Run("limit="+row.limit, func(t *testing.T) {
			inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
				f.set(cluster.SettingMaxPointKeepAlive, row.limit)
				require.Equal(t, []cluster.Kind{row.want}, f.send(opening(wire.OpenPoint, 1, 0)).failures())
			})
		})
	}
}

// Invariant 6.
func TestRejectedPageEndsAScrollButNotAPointInTime(t *testing.T) {
	for _, phase := range []wire.Phase{wire.Query, wire.Fetch} {
		inBubble(t, datanode.Config{Workers: 1, Queue: 1}, func(t *testing.T, f *fixture) {
			f.send(opening(wire.OpenScroll, 1, 0, 1))
			f.send(opening(wire.OpenPoint, 2, 0))
			f.occupy(2)

			require.Equal(t, []cluster.Kind{cluster.TooMany}, f.send(of(phase, 1, 0)).failures())
			require.Equal(t, []cluster.Kind{cluster.TooMany}, f.send(inPhase(phase, inPoint(2, 0))).failures())

			time.Sleep(3 * time.Second)
			require.Equal(t, []cluster.Kind{wire.ContextMissing, ""}, f.send(of(wire.Query, 1, 0, 1)).failures())
			require.Equal(t, []cluster.Kind{""}, f.send(inPoint(2, 0)).failures())
		})
	}
}

// Invariant 6.
func TestCancelledPageKeepsItsScroll(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.send(opening(wire.OpenScroll, 1, 1))
		page := of(wire.Query, 1, 0, 1) // Shard 0 has no context.
		page.ServiceTime = time.Hour
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()

		done := f.start(ctx, page)
		time.Sleep(90 * time.Second)
		require.Equal(t, 1, f.Searches()["logs"].Contexts.Scrolls.Open, "it is in use, although its keep-alive has passed")

		require.Error(t, (<-done).err)
		time.Sleep(time.Minute - 1)
		require.Equal(t, 1, f.Searches()["logs"].Contexts.Scrolls.Open)

		time.Sleep(time.Nanosecond)
		require.Zero(t, f.Searches()["logs"].Contexts.Scrolls.Open)
	})
}

func TestFetchMovesAScrollPastTheReturnedHits(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		first := f.send(opening(wire.OpenScroll, 1, 0, 1))

		fetch := of(wire.Fetch, 1, 0, 1)
		fetch.Returned = []int{3} // It has no number for shard 1.
		require.Equal(t, []cluster.Kind{"", wire.ContextMissing}, f.send(fetch).failures())

		page := of(wire.Query, 1, 0, 1)
		page.Query = nil // The context knows the query.
		next := f.send(page)
		require.Equal(t, first.Shards[0].Hits[3:], next.Shards[0].Hits[:7])
		require.Equal(t, first.Shards[1].Hits, next.Shards[1].Hits)

		fetch.Returned = []int{int(first.Shards[0].Total), 0}
		f.send(fetch)
		require.Nil(t, f.send(page).Shards[0].Hits, "the scroll has ended on this shard")
	})
}

func TestPointInTimeServesAnyQueryFromItsFirstHit(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.send(opening(wire.OpenPoint, 1, 0))
		require.Zero(t, f.Stats(), "opening it takes no worker")
		require.Equal(t, []cluster.Kind{cluster.IllegalArgument}, f.send(opening(wire.OpenPoint, 1, 0)).failures())

		for _, query := range []string{"a", "b"} {
			plain, search := request("plain", 0, 0), inPoint(1, 0)
			plain.Query, search.Query = []byte(query), []byte(query)
			require.Equal(t, f.send(plain).Shards, f.send(search).Shards)
		}
	})
}
