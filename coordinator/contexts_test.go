package coordinator_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
)

func scrollOf(r coordinator.Request) coordinator.Request {
	r.Scroll = time.Hour
	return r
}

func (w *world) openScroll() string {
	return requireCompleted(w.t, w.search(w.t.Context(), scrollOf(searchLogs()))).ScrollID
}

func (w *world) openPoint(index string) *coordinator.Point {
	point, err := w.c.OpenPoint(w.t.Context(), coordinator.PointRequest{Index: index, KeepAlive: time.Hour})
	require.NoError(w.t, err)
	return point
}

func TestPagesOfAScrollAreThoseOfOneLargeSearch(t *testing.T) {
	for _, shards := range []int{1, 6} {
		inBubble(t, options{shards: shards}, func(t *testing.T, w *tracedWorld) {
			r := searchLogs()
			r.Size = 30
			want := requireCompleted(t, w.search(t.Context(), r)).Hits

			r.Size, r.ServiceTime = 10, time.Second
			first := requireCompleted(t, w.search(t.Context(), scrollOf(r)))
			hits := first.Hits
			for range 2 {
				next := coordinator.Request{ScrollID: first.ScrollID, From: 3, Size: 1, Count: true}
				page := requireCompleted(t, w.search(t.Context(), next))
				require.Equal(t, time.Second, page.Took, "a page has the service time of the first")
				require.Equal(t, first.ScrollID, page.ScrollID)
				hits = append(hits, page.Hits...)
			}

			require.Equal(t, want, hits, "%d shards", shards)
		})
	}
}

func TestScrollReportsALostShardOnEveryPageAndSurvivesAFailedOne(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		page := coordinator.Request{ScrollID: w.openScroll()}
		w.inject(rejected().on(wire.Query, "d2"))

		for range 2 {
			response := requireCompleted(t, w.search(t.Context(), page))
			require.Equal(t, []int{1, 4}, failedShards(response.Shards.Failures))
			page.ScrollID = response.ScrollID
		}

		page.AllowPartial = new(false)
		require.Error(t, w.search(t.Context(), page).err)
		require.Equal(t, 6, w.openContexts())
	})
}

func TestScrollWhoseIDNoClientLearnsIsFreed(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		r := scrollOf(searchLogs())
		r.AllowPartial = new(false)
		w.inject(rejected().on(wire.OpenScroll, "d2"))
		require.Error(t, w.search(t.Context(), r).err)
		require.Zero(t, w.openContexts(), "after a failure")

		w.inject(delayed(time.Minute).on(wire.OpenScroll, "d2"))
		require.Error(t, w.search(contextWithTimeout(t, time.Second), r).err)
		require.Zero(t, w.openContexts(), "after a disconnect")

		w.inject(nil)
		require.NoError(t, w.holds.Hold(probe.Merged, probe.Filter{}))
		done := w.start(contextWithTimeout(t, time.Second), r)
		time.Sleep(time.Minute)
		w.holds.Release(probe.Merged)
		require.Error(t, (<-done).err)
		require.Zero(t, w.openContexts(), "after a disconnect at the last moment")
	})
}

func TestUnresponsiveNodeDelaysTheCleanupOfACancelledScrollByASecond(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.inject(delayed(time.Hour).on(wire.OpenScroll, "d2").and(delayed(time.Hour).on(wire.Free, "d2")))
		require.Equal(t, time.Minute+time.Second, elapsed(func() { w.search(contextWithTimeout(t, time.Minute), scrollOf(searchLogs())) }))
	})
}

func TestOnlyACancelledTaskEndsTheInterruptedShardsOfALaterPage(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		page, point := coordinator.Request{ScrollID: w.openScroll()}, coordinator.Request{PointID: w.openPoint("logs").ID}
		w.inject(delayed(time.Minute).on(wire.Query, "d2"))

		requireCompleted(t, w.search(contextWithTimeout(t, time.Second), page))
		require.Error(t, w.cancelled(point))
		require.Equal(t, 12, w.openContexts())

		require.Error(t, w.cancelled(page))
		require.Equal(t, 10, w.openContexts())
		require.Equal(t, []string{"d2"}, w.receivers(wire.Free))
	})
}

func TestClearScrollsFreesTheNamedOnesOrAll(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		first, second := w.openScroll(), w.openScroll()
		w.openScroll()
		point := w.openPoint("logs")
		freed := func(ids ...string) int {
			n, err := w.c.ClearScrolls(t.Context(), ids)
			require.NoError(t, err)
			return n
		}

		for _, invalid := range []string{"?", point.ID} {
			_, err := w.c.ClearScrolls(t.Context(), []string{first, invalid})
			require.EqualError(t, err, "Cannot parse scroll id")
		}

		require.Equal(t, 12, freed(first, second))
		require.Zero(t, freed(first))

		w.inject(rejected().on(wire.FreeScrolls, "d2"))
		require.Equal(t, 4, freed())
		require.Equal(t, 2+6, w.openContexts())
	})
}

func TestInvalidIDFailsASearchAfterItsAdmission(t *testing.T) {
	requireFailure := func(t *testing.T, w *tracedWorld, r coordinator.Request, want string) {
		r.ID = "one"
		require.EqualError(t, w.search(t.Context(), r).err, want)
		require.Equal(t, 1, w.releases(r.ID))
	}

	long := strings.Repeat("?", 1024)
	rows := []struct {
		name    string
		request coordinator.Request
		want    string
	}{
		{"malformed scroll", coordinator.Request{ScrollID: "?"}, "Cannot parse scroll id"},
		{"longest that is quoted whole", coordinator.Request{PointID: long}, "invalid id: [" + long + "]"},
		{"longer", coordinator.Request{PointID: long + "?"}, "invalid id: [" + long + "...]"},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			inBubble(t, options{}, func(t *testing.T, w *tracedWorld) { requireFailure(t, w, row.request, row.want) })
		})
	}

	t.Run("scroll as a point in time", func(t *testing.T) {
		inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
			scroll := w.openScroll()
			requireFailure(t, w, coordinator.Request{PointID: scroll}, "invalid id: ["+scroll+"]")
		})
	})
}

func TestRulesSeeTheIndicesOfAScrollOrPoint(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.createGroup("g", cluster.ByGroup, 1)
		w.rule("1", "g", "index=logs")

		require.Equal(t, "g", w.tagged(t.Context(), coordinator.Request{ScrollID: w.openScroll()}))
		require.Equal(t, "g", w.tagged(t.Context(), coordinator.Request{PointID: w.openPoint("*").ID}))

		w.createGroup("h", cluster.ByGroup, 1)
		w.rule("2", "h", "user=alice index=other")
		w.c.RefreshRules()
		alice := asUser(t.Context(), "alice")
		first := requireCompleted(t, w.search(alice, scrollOf(coordinator.Request{Size: 1})))
		require.Equal(t, cluster.DefaultGroupID, first.Group)
		require.Equal(t, "h", w.tagged(alice, coordinator.Request{ScrollID: first.ScrollID}), "index patterns are ignored")
	})
}

func TestProfileDecidesWhetherALaterPageNeedsAPermit(t *testing.T) {
	rows := []struct {
		profile    string
		wantPermit bool
	}{
		{"3.10", true},
		{"reviewed", false},
		{"submitted", false},
	}

	for _, row := range rows {
		t.Run(row.profile, func(t *testing.T) {
			inBubble(t, options{wlm: profileConfig(t, row.profile)}, func(t *testing.T, w *tracedWorld) {
				w.createGroup("g", cluster.ByGroup, 1)
				page := coordinator.Request{ScrollID: w.openScroll(), GroupHeader: "id-g"}
				require.Equal(t, row.wantPermit, requireCompleted(t, w.search(t.Context(), page)).Permit)
			})
		})
	}
}

func TestSearchRenewsAPointInTimeAndKeepsItsOwnQuery(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		r := searchLogs()
		want := requireCompleted(t, w.search(t.Context(), r))
		r.Index, r.PointID, r.KeepAlive = "", w.openPoint("logs").ID, 2*time.Hour
		want.PointID = r.PointID

		require.Equal(t, want, requireCompleted(t, w.search(t.Context(), r)))
		time.Sleep(90 * time.Minute)
		require.Equal(t, want, requireCompleted(t, w.search(t.Context(), r)))
	})
}

func TestPointsAreListedOldestFirstWithTheirEarliestContext(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.apply(&cluster.CreateIndex{Name: "audit", Shards: 1, FirstNode: 2})

		var want []coordinator.Point
		for _, slow := range []string{"d1", "d2", "d3", "d1", "d2", "d3"} {
			w.inject(delayed(time.Second).on(wire.OpenPoint, slow))
			point := w.openPoint("*")
			created := time.UnixMilli(point.Created.UnixMilli())
			want = append(want, coordinator.Point{ID: point.ID, Created: created, KeepAlive: time.Hour})
		}

		points, err := w.c.Points(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, points)

		contexts, err := wire.ParseContexts(points[0].ID)
		require.NoError(t, err)
		require.Equal(t, "audit,logs", contexts.Indices)
	})
}

func TestFreePointsSucceedsWhereEveryNodeHasResponded(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.apply(&cluster.CreateIndex{Name: "audit", Shards: 1})
		wide, narrow := w.openPoint("logs").ID, w.openPoint("audit").ID
		w.openPoint("audit")

		_, err := w.c.FreePoints(t.Context(), []string{wide, "?"})
		require.EqualError(t, err, "invalid id: [?]")
		require.Equal(t, 8, w.openContexts())

		w.inject(rejected().on(wire.Free, "d2"))
		freed, err := w.c.FreePoints(t.Context(), []string{wide, narrow})
		require.NoError(t, err)
		require.Equal(t, []coordinator.FreedPoint{{ID: wide}, {ID: narrow, Successful: true}}, freed)
		require.Equal(t, 3, w.openContexts())
	})
}

func TestPointInTimeHasTheSelectedShardsOrFails(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		open := func(ctx context.Context, r coordinator.PointRequest) (*coordinator.Point, error) {
			r.KeepAlive = time.Hour
			return w.c.OpenPoint(ctx, r)
		}

		_, err := open(t.Context(), coordinator.PointRequest{Index: "missing"})
		require.Equal(t, cluster.IndexNotFound, cluster.KindOf(err))

		w.inject(delayed(5*time.Second).on(wire.OpenPoint, "d2"))
		_, err = open(contextWithTimeout(t, time.Second), coordinator.PointRequest{})
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Zero(t, w.openContexts())

		w.inject(rejected().on(wire.OpenPoint, "d2"))
		point, err := open(t.Context(), coordinator.PointRequest{Preference: "_shards:0,1,2", AllowPartial: true})
		require.NoError(t, err)
		require.Equal(t, []int{3, 2}, []int{point.Shards.Total, point.Shards.Successful})

		_, err = open(t.Context(), coordinator.PointRequest{Preference: "_replica", AllowPartial: true})
		require.Equal(t, coordinator.NoShardAvailable, causeOf(t, err))
		require.Equal(t, "create_pit", searchError(t, err).Phase)
		require.Empty(t, w.c.Outcomes())
	})
}

func TestSecretContextIDsDifferBetweenEqualRuns(t *testing.T) {
	for _, secret := range []bool{false, true} {
		var ids []string
		for range 2 {
			inBubble(t, options{config: coordinator.Config{SecretContextIDs: secret}}, func(_ *testing.T, w *tracedWorld) {
				ids = append(ids, w.openScroll())
			})
		}

		require.Equal(t, secret, ids[0] != ids[1])
	}
}
