package coordinator_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// federation is a world with the remote clusters east and west. Each remote has an index named after
// it, with three shards. It implements [coordinator.Remotes], as a gateway node does.
type federation struct {
	*tracedWorld
	east, west *tracedWorld
	down       string // This cluster is unreachable.

	requestsMu sync.Mutex
	requests   []coordinator.RemoteRequest // to any remote cluster
}

var errUnreachable = errors.New("the cluster is unreachable")

func inFederation(t *testing.T, o options, test func(*testing.T, *federation)) {
	f := &federation{}
	o.config.Remotes = f
	inBubble(t, o, func(t *testing.T, w *tracedWorld) {
		f.tracedWorld, f.east, f.west = w, newTracedWorld(t, options{}), newTracedWorld(t, options{})
		for _, alias := range []string{"east", "west"} {
			f.remote(alias).apply(&cluster.CreateIndex{Name: alias, Shards: 3})
			f.set("cluster.remote."+alias+".seeds", "127.0.0.1:9300")
		}
		test(t, f)
	})
}

func (f *federation) remote(alias string) *tracedWorld {
	return map[string]*tracedWorld{"east": f.east, "west": f.west}[alias]
}

func (f *federation) Connect(ctx context.Context, alias string) error {
	if alias == f.down {
		return errUnreachable
	}
	return ctx.Err()
}

func (f *federation) Send(
	ctx context.Context, alias string, r *coordinator.RemoteRequest,
) (*coordinator.RemoteResponse, error) {
	f.requestsMu.Lock()
	f.requests = append(f.requests, *r)
	f.requestsMu.Unlock()

	err := f.Connect(ctx, alias)
	if err != nil {
		return nil, err
	}

	remote, response := f.remote(alias), &coordinator.RemoteResponse{}
	search := r.Locate
	switch {
	case r.Search != nil:
		search = r.Search
		response.Search, err = remote.c.Search(context.Background(), *r.Search)
	case r.Locate != nil:
		response.Located, response.Missing, err = remote.c.Locate(remote.State(), r.Locate)
	default:
		response.Shards, err = remote.peers.Search(ctx, r.Node, r.Shards)
	}

	if search != nil && search.WantDocuments {
		response.Documents = map[string][]byte{alias: []byte("documents")}
	}
	return response, err
}

// searchAllClusters returns a search of one index in each of the three clusters.
func searchAllClusters(fullRoundTrips bool) coordinator.Request {
	r := searchLogs()
	r.Index, r.FullRoundTrips = "logs,east:east,west:west", fullRoundTrips
	return r
}

func inBothModes(t *testing.T, test func(*testing.T, *federation, coordinator.Request)) {
	modes := []struct {
		name           string
		fullRoundTrips bool
	}{
		{"minimized", false},
		{"full round trips", true},
	}

	for _, row := range modes {
		t.Run(row.name, func(t *testing.T) {
			inFederation(t, options{}, func(t *testing.T, f *federation) { test(t, f, searchAllClusters(row.fullRoundTrips)) })
		})
	}
}

// Hits depend only on the index, the shard and the query, so one cluster with all indices is the oracle.
func TestCrossClusterSearchFindsWhatOneClusterWithAllIndicesFinds(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		one := newWorld(t, options{})
		one.apply(&cluster.CreateIndex{Name: "east", Shards: 3}, &cluster.CreateIndex{Name: "west", Shards: 3})
		for _, w := range []*world{one, f.world} {
			w.createGroup("g", cluster.ByGroup, 1)
		}

		r.From, r.Size, r.GroupHeader, r.ServiceTime = 5, 40, "id-g", time.Second
		got := requireCompleted(t, f.search(t.Context(), r))

		r.Index = "*"
		want := requireCompleted(t, one.search(t.Context(), r))
		for i, h := range want.Hits {
			if h.Index != "logs" {
				want.Hits[i].Index = h.Index + ":" + h.Index
			}
		}
		want.Clusters, want.Documents = &coordinator.ClusterSummary{Total: 3, Successful: 3}, map[string][]byte{}
		if !r.FullRoundTrips {
			want.ReducePhases = 4
		}

		require.Equal(t, want, got)
	})
}

func TestIndexExpressionSelectsTheClusters(t *testing.T) {
	rows := []struct {
		index                          string
		clusters, shards, reducePhases int
	}{
		{"east:logs", 1, 6, 1},
		{"east:logs,east:east", 1, 9, 1},
		{"*:logs", 2, 12, 3},
		{"logs,w*:logs", 2, 12, 3},
	}

	for _, row := range rows {
		t.Run(row.index, func(t *testing.T) {
			inFederation(t, options{}, func(t *testing.T, f *federation) {
				r := requireCompleted(t, f.search(t.Context(), coordinator.Request{Index: row.index}))
				require.Equal(t, row.clusters, r.Clusters.Total)
				require.Equal(t, row.shards, r.Shards.Total)
				require.Equal(t, row.reducePhases, r.ReducePhases)
			})
		})
	}

	inFederation(t, options{}, func(t *testing.T, f *federation) {
		require.Nil(t, requireCompleted(t, f.search(t.Context(), searchLogs())).Clusters)
		require.Nil(t, requireCompleted(t, f.search(t.Context(), coordinator.Request{Index: "north:*"})).Clusters)

		notFound := []struct {
			name    string
			request coordinator.Request
		}{
			{"unknown cluster", coordinator.Request{Index: "north:logs"}},
			{"no index", coordinator.Request{Index: "east:"}},
			{"missing remote index", coordinator.Request{Index: "east:missing", FullRoundTrips: true}},
			{"missing local index", coordinator.Request{Index: "missing,east:logs"}},
			{"missing local index with full round trips", coordinator.Request{Index: "missing,east:logs", FullRoundTrips: true}},
			{"a search from another cluster is not forwarded", coordinator.Request{Index: "east:logs", Alias: "near"}},
		}
		for _, row := range notFound {
			require.Equal(t, cluster.IndexNotFound, cluster.KindOf(f.search(t.Context(), row.request).err), row.name)
		}

		invalid := coordinator.Request{Index: "east:logs", PointID: "?"}
		require.EqualError(t, f.search(t.Context(), invalid).err, "invalid id: [?]")
	})
}

func TestRemoteCoordinatorTakesPartOnlyWithMinimizedRoundTrips(t *testing.T) {
	inFederation(t, options{}, func(t *testing.T, f *federation) {
		notMinimized := []coordinator.Request{
			{FullRoundTrips: true},
			{DFS: true},
			{Scroll: time.Minute},
		}
		for _, r := range notMinimized {
			r.Index = "east:logs"
			require.Equal(t, 6, requireCompleted(t, f.search(t.Context(), r)).Shards.Successful)
		}
		require.Empty(t, f.east.c.Outcomes())

		requireCompleted(t, f.search(t.Context(), coordinator.Request{Index: "east:logs"}))
		require.Len(t, f.east.c.Outcomes(), 1)
		require.Zero(t, f.asked.Load())
	})
}

func TestRemoteClusterGetsTheGroupAndItsSettingsButNotTheClustersDefaults(t *testing.T) {
	inFederation(t, options{wlm: headerCarrierConfig(t)}, func(t *testing.T, f *federation) {
		f.set(cluster.SettingSearchTimeout, "9s")
		f.groupWith("g", map[string]string{
			"search.default_search_timeout": "3s", "search.cancel_after_time_interval": "4s",
			"search.max_concurrent_shard_requests": "1", "search.batched_reduce_size": "2",
		})
		f.rule("1", "g", "user=alice")
		leg := func(user string, r coordinator.Request) coordinator.RemoteRequest {
			r.Index = "east:logs"
			requireCompleted(t, f.search(asUser(t.Context(), user), r))
			return f.requests[len(f.requests)-1]
		}

		sent := leg("bob", coordinator.Request{Stored: []string{"kept"}, Lookups: []coordinator.Lookup{{Index: "west:logs"}}})
		require.Equal(t, &coordinator.Request{Index: "logs", Alias: "east"}, sent.Search)
		require.Equal(t, "n1:1", sent.Name)
		require.Equal(t, wlm.PrincipalHeader, sent.Headers[0].Name)
		require.Len(t, f.west.c.Outcomes(), 1, "the nested search has run there")

		require.Equal(t, &coordinator.Request{
			Index: "logs", Alias: "east", GroupHeader: "id-g",
			Timeout: 3 * time.Second, CancelAfter: 4 * time.Second, MaxConcurrentShards: 1, BatchedReduce: 2,
		}, leg("alice", coordinator.Request{}).Search)
	})
}

func TestSkipUnavailableLeavesOutAClusterThatFails(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		f.down = "east"
		require.ErrorIs(t, f.search(t.Context(), r).err, errUnreachable)

		f.set("cluster.remote.east.skip_unavailable", "true")
		response := requireCompleted(t, f.search(t.Context(), r))
		require.Equal(t, &coordinator.ClusterSummary{Total: 3, Successful: 2, Skipped: 1}, response.Clusters)
		require.Equal(t, []string{"east"}, response.SkippedClusters)
		require.Equal(t, coordinator.ShardSummary{Total: 9, Successful: 9}, response.Shards)

		f.set("cluster.remote.west.skip_unavailable", "true")
		r.Index = "east:logs,west:missing"
		response = requireCompleted(t, f.search(t.Context(), r))
		require.Equal(t, 2, response.Clusters.Skipped)
		require.Equal(t, r.FullRoundTrips, response.ReducePhases > 0)
	})
}

func TestRemoteShardFailureNamesItsClusterInTheIndexOnly(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		places := func(failures []coordinator.ShardFailure) (list []string) {
			for _, failure := range failures {
				list = append(list, failure.Index+" "+failure.Node)
			}
			return list
		}

		f.east.inject(rejected().on(wire.Query, "d2"))
		f.inject(rejected().on(wire.Query, "d1"))
		shards := requireCompleted(t, f.search(t.Context(), r)).Shards
		require.Equal(t, coordinator.ShardSummary{Total: 12, Successful: 9, Failed: 3, Failures: shards.Failures}, shards)
		require.Equal(t, []string{"east:east d2", "logs d1", "logs d1"}, places(shards.Failures))

		r.Index, r.AllowPartial = "east:east", new(false)
		require.Equal(t, []string{"east:east d2"}, places(searchError(t, f.search(t.Context(), r).err).Failures))

		r.Preference = "_shards:0|_replica"
		require.Equal(t, []string{"east:east d1"}, places(searchError(t, f.search(t.Context(), r).err).Failures))
	})
}

func TestRemoteTimeoutShowsInTheResponse(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		r.Timeout = time.Second
		f.east.inject(func(_ context.Context, m *message) error {
			m.ServiceTime = time.Hour
			return nil
		})

		require.True(t, requireCompleted(t, f.search(t.Context(), r)).TimedOut)
	})
}

func TestRemoteDocumentsAreKeptByQualifiedIndex(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		r.Index, r.WantDocuments = "east:east", true
		want := map[string][]byte{"east:east": []byte("documents")}

		response := requireCompleted(t, f.search(t.Context(), r))
		require.Equal(t, want, response.Documents)
		if r.FullRoundTrips { // Otherwise the remote cluster leaves out the synthetic hits.
			require.Empty(t, response.Hits)
		}

		opening := coordinator.PointRequest{Index: r.Index, KeepAlive: time.Hour, WantDocuments: true}
		point, err := f.c.OpenPoint(t.Context(), opening)
		require.NoError(t, err)
		require.Equal(t, want, point.Documents)
	})
}

// Invariant 6.
func TestNeitherTimeoutNorCancellationEndsTheWaitForARemoteCluster(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		r.Index = "east:east"
		f.east.inject(delayed(time.Minute).on(wire.Query))

		var err error
		require.Equal(t, time.Minute, elapsed(func() { err = f.cancelled(r) }))
		if !r.FullRoundTrips {
			require.NoError(t, err, "no local search was interrupted")
			return
		}

		require.EqualError(t, err, "request has been terminated")
		require.False(t, slices.ContainsFunc(f.requests, func(r coordinator.RemoteRequest) bool {
			return r.Shards != nil && r.Shards.Phase != wire.Query
		}), "a cancelled search sends nothing more")

		r.Timeout = time.Second
		require.Equal(t, time.Minute, requireCompleted(t, f.search(t.Context(), r)).Took)
	})
}

func TestCancellationCountsIfItInterruptsTheLocalLeg(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		f.inject(delayed(time.Hour).on(wire.Query))

		err := f.cancelled(r)

		require.Equal(t, task.Cancelled, cluster.KindOf(err))
		require.ErrorContains(t, err, "enough")
		require.Equal(t, []coordinator.GroupOutcomes{{Group: cluster.DefaultGroupID, Cancelled: 1}}, f.c.Outcomes())
	})
}

func TestRemoteOnlySearchPassesItsTurnAndCanBeHeldAfterItsRequests(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation, r coordinator.Request) {
		r.Index = "east:east"
		require.NoError(t, f.holds.Hold(probe.FannedOut, probe.Filter{}))
		turn := dispatch.NewTurn(nil)

		done := f.start(dispatch.WithTurn(t.Context(), turn), r)
		dispatch.NewTurn(turn).Wait()
		synctest.Wait()
		require.Len(t, f.east.sent(wire.Query), 3)
		require.Empty(t, done)

		f.holds.Release(probe.FannedOut)
		requireCompleted(t, <-done)
	})
}

func TestScrollNeedsAllItsClustersButAPointInTimeMaySkipOne(t *testing.T) {
	inFederation(t, options{}, func(t *testing.T, f *federation) {
		r := searchAllClusters(false)
		r.Size = 20
		want := requireCompleted(t, f.search(t.Context(), r)).Hits

		first := requireCompleted(t, f.search(t.Context(), scrollOf(searchAllClusters(false))))
		page := coordinator.Request{ScrollID: first.ScrollID}
		second := requireCompleted(t, f.search(t.Context(), page))
		require.Equal(t, want, slices.Concat(first.Hits, second.Hits))
		require.Nil(t, second.Clusters)

		point := coordinator.Request{PointID: f.openPoint(r.Index).ID, Query: r.Query, Size: r.Size}
		require.Equal(t, want, requireCompleted(t, f.search(t.Context(), point)).Hits)

		f.down = "east"
		require.ErrorIs(t, f.search(t.Context(), point).err, errUnreachable)

		f.set("cluster.remote.east.skip_unavailable", "true")
		require.ErrorIs(t, f.search(t.Context(), page).err, errUnreachable)
		response := requireCompleted(t, f.search(t.Context(), point))
		require.Equal(t, []string{"east"}, response.SkippedClusters)
		require.Equal(t, coordinator.ShardSummary{Total: 9, Successful: 9}, response.Shards)

		f.down = ""
		freed, err := f.c.ClearScrolls(t.Context(), []string{page.ScrollID})
		require.NoError(t, err)
		require.Equal(t, 12, freed)

		f.east.inject(delayed(time.Hour).on(wire.Free))
		took := elapsed(func() { _, err = f.c.FreePoints(contextWithTimeout(t, time.Second), []string{point.PointID}) })
		require.Equal(t, time.Second, took)
		require.ErrorIs(t, err, context.DeadlineExceeded, "a request that frees contexts can be cancelled")
	})
}
