package coordinator_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// groupWith creates a group without throttling, whose ID is "id-" and its name.
func (w *world) groupWith(name string, settings map[string]string) {
	w.apply(&cluster.CreateGroup{Group: cluster.Group{
		ID: "id-" + name, Name: name, ResiliencyMode: cluster.Soft, Settings: settings,
	}})
}

// sharedGroup creates group g, whose users each have a shared limit of 2.
func (w *world) sharedGroup(mode cluster.ResiliencyMode) {
	w.apply(&cluster.CreateGroup{Group: cluster.Group{
		ID: "id-g", Name: "g", ResiliencyMode: mode, ResourceLimits: map[string]float64{"cpu": 0.1},
		Throttling: &cluster.Throttling{Attribute: cluster.ByUsername, SharedLimit: new(int64(2))},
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
	for _, row := range []struct {
		request     coordinator.Request
		group, want string
	}{
		{coordinator.Request{}, "none", "1s 2s 5"},
		{coordinator.Request{Timeout: -1, CancelAfter: -1}, "none", "0s 0s 5"},
		{coordinator.Request{}, "id-false", "3s 4s 1"},
		{own, "id-false", "5s 6s 7"},
		{own, "id-true", "3s 4s 1"},
	} {
		got := fmt.Sprint(coordinator.LimitsOf(&row.request, w.State().Group(row.group), w.State()))
		require.Equal(t, row.want, got, row.group)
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

func TestGroupOverAResourceLimitIsRejectedExceptForLaterPages(t *testing.T) {
	for _, name := range wlm.Profiles() {
		rejects := name == wlm.Profile310
		inBubble(t, options{wlm: profileConfig(t, name)}, func(t *testing.T, w *tracedWorld) {
			w.createGroup("g", cluster.ByGroup, 1)
			page := coordinator.Request{ScrollID: w.openScroll(), GroupHeader: "id-g"}
			w.throttle.Enforce(w.State(), []task.Usage{{Group: "id-g", CPU: 1, Cancel: func(string) {}}})
			err := w.search(t.Context(), searchIn("one", "g")).err
			require.Equal(t, rejects, cluster.KindOf(err) == cluster.TooMany, name)
			require.Equal(t, rejects, w.stats("id-g").Completions == 0, name)
			requireCompleted(t, w.search(t.Context(), page))
			require.EqualValues(t, 1, w.stats("id-g").Rejections, name)
			require.Zero(t, w.stats("id-g").Failures, name)
		})
	}
}

// grantingOwners is an owner that grants every permit.
type grantingOwners struct{ silentOwners }

func (grantingOwners) Acquire(context.Context, string, wlm.SharedRequest) (wlm.SharedAnswer, error) {
	return wlm.SharedAnswer{Granted: true}, nil
}

func TestSearchResumesOnThePoolAfterARemoteOwnerHasResponded(t *testing.T) {
	for _, row := range []struct {
		mode         cluster.ResiliencyMode
		wantRequests bool
	}{
		{cluster.Enforced, false},
		{cluster.Monitor, true},
	} {
		t.Run(string(row.mode), func(t *testing.T) {
			full := fullPool{datanode.New(datanode.Config{}), cluster.Errorf(cluster.TooMany, "rejected execution")}
			o := options{wlm: profileConfig(t, wlm.Profile310), config: coordinator.Config{Pool: full}}
			o.wlm.Node, o.wlm.Owners = "n1", grantingOwners{}
			inBubble(t, o, func(t *testing.T, w *tracedWorld) {
				w.sharedGroup(row.mode)
				require.ErrorContains(t, w.search(asUser(t.Context(), "alice"), searchIn("one", "g")).err, "rejected execution")
				require.Equal(t, row.wantRequests, w.asked.Load() > 0)
				require.Equal(t, row.wantRequests, w.stats("id-g").Completions > 0)
			})
		})
	}
}

// blockingLimiter is a limiter whose queue never moves.
type blockingLimiter struct{}

func (blockingLimiter) Acquire(ctx context.Context, _ wlm.Bucket, _ int) (func(), bool) {
	<-ctx.Done()
	return nil, false
}

func TestSearchThatWaitsForALimiterCanBeCancelled(t *testing.T) {
	inBubble(t, options{wlm: wlm.Config{Limiter: blockingLimiter{}}}, func(t *testing.T, w *tracedWorld) {
		w.createGroup("g", cluster.ByGroup, 1)
		err := w.search(contextWithTimeout(t, time.Second), searchIn("one", "g")).err
		require.EqualError(t, err, "search [one] was cancelled: context deadline exceeded")
		require.Equal(t, coordinator.GroupOutcomes{Group: "id-g", Cancelled: 1}, w.outcomes("g"))
	})
}

func TestAdmittedSearchesAreReportedAndCounted(t *testing.T) {
	admitted := 0
	config := coordinator.Config{Admitted: func(context.Context) { admitted++ }}
	inBubble(t, options{config: config}, func(t *testing.T, w *tracedWorld) {
		groups := []string{"d", "b", "a", "c"}
		for _, name := range groups {
			w.createGroup(name, cluster.ByGroup, 1)
			r := searchIn("slow", name)
			r.ServiceTime, r.Size = time.Second, 0
			done := w.start(t.Context(), r)
			synctest.Wait()
			var noted string
			requireThrottled(t, w.search(dispatch.WithGroupNote(t.Context(), &noted), r))
			require.Equal(t, "id-"+name, noted)
			requireCompleted(t, <-done)
			require.EqualValues(t, 1+6, w.stats("id-"+name).Completions, "the search and its shards")
		}
		require.Error(t, w.search(t.Context(), coordinator.Request{Index: "missing"}).err)
		require.Equal(t, 5, admitted)
		require.Equal(t, coordinator.Served{Total: 4, Took: 4 * time.Second}, w.c.Served())
		want := []coordinator.GroupOutcomes{{Group: cluster.DefaultGroupID, Failed: 1}}
		for _, name := range slices.Sorted(slices.Values(groups)) {
			want = append(want, coordinator.GroupOutcomes{Group: "id-" + name, Completed: 1, Throttled: 1})
		}
		require.Equal(t, want, w.c.Outcomes())
	})
}

func TestStepsOfASearchComeInOrderAndDescribeItsThrottling(t *testing.T) {
	var events []probe.Event
	o := options{wlm: profileConfig(t, wlm.Profile310), hook: func(e probe.Event) {
		if strings.HasPrefix(string(e.Step), "coordinator.") && e.Search == "page" {
			events = append(events, e)
		}
	}}
	inBubble(t, o, func(t *testing.T, w *tracedWorld) {
		w.apply(&cluster.CreateGroup{Group: cluster.Group{
			ID: "id-g", Name: "g", ResiliencyMode: cluster.Monitor, ResourceLimits: map[string]float64{"cpu": 0.1},
			Throttling: &cluster.Throttling{Attribute: cluster.ByUsername, NodeLimit: new(int64(3)), SharedLimit: new(int64(2))},
		}})
		page := coordinator.Request{ID: "page", ScrollID: w.openScroll(), GroupHeader: "id-g"}
		requireCompleted(t, w.search(asUser(t.Context(), "alice"), page))
		var steps []probe.Step
		for _, e := range events {
			steps = append(steps, e.Step)
			require.Equal(t, e.Step == probe.CoordinatorRead, e.Detail != "", e.Step)
		}
		want := []probe.Step{probe.CoordinatorRead, probe.FannedOut, probe.Merge, probe.Merged, probe.Released}
		require.Equal(t, want, steps)
		require.Equal(t, probe.Event{
			Step: probe.CoordinatorRead, Node: "n1", Group: "id-g", Search: "page", Version: w.State().Version(), Limit: 3,
			Detail: "username shared=2 monitor page",
			Values: probe.Values{By: "username", SharedLimit: 2, Monitor: true, Page: true},
		}, events[0])
		require.NotZero(t, events[1].Bucket)
	})
}

func TestThrottledPrintsAsItParses(t *testing.T) {
	for _, row := range []struct {
		text string
		want coordinator.Throttled
	}{
		{"", coordinator.Throttled{}},
		{"group", coordinator.Throttled{By: cluster.ByGroup}},
		{"group shared=1", coordinator.Throttled{By: cluster.ByGroup, Shared: 1}},
		{"username monitor", coordinator.Throttled{By: cluster.ByUsername, Monitor: true}},
		{"username page", coordinator.Throttled{By: cluster.ByUsername, Page: true}},
		{"role shared=9 monitor page", coordinator.Throttled{By: cluster.ByRole, Shared: 9, Monitor: true, Page: true}},
	} {
		t.Run(row.text, func(t *testing.T) {
			require.Equal(t, row.text, row.want.String())
			require.Equal(t, row.want, coordinator.ThrottledBy(row.text))
		})
	}
}

func TestHeaderAloneDecidesWhereRulesAreIgnored(t *testing.T) {
	w := tagWorld(t)
	w.rule("1", "a", "index=logs")
	require.Equal(t, "b", w.tagged(dispatch.WithoutRules(t.Context()), searchIn("one", "b")))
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

func TestItemOfAMultiSearchStartsWhenThePreviousOneFirstWaits(t *testing.T) {
	for _, row := range []struct {
		profile, inherited string
	}{
		{wlm.Profile310, "id-g"},
		{wlm.ProfileReviewed, ""},
	} {
		t.Run(row.profile, func(t *testing.T) {
			for _, lookups := range [][]coordinator.Lookup{nil, {{Index: "logs", ServiceTime: time.Second}}} {
				inBubble(t, options{wlm: profileConfig(t, row.profile)}, func(t *testing.T, w *tracedWorld) {
					w.createGroup("g", cluster.ByGroup, 9)
					first := dispatch.NewTurn(nil)
					second := w.start(dispatch.WithTurn(t.Context(), dispatch.NewTurn(first)), searchLogs())
					time.Sleep(time.Second)
					require.Zero(t, w.asked.Load())
					r := searchIn("first", "g")
					r.ServiceTime, r.Lookups = time.Second, lookups
					done := w.start(dispatch.WithTurn(t.Context(), first), r)
					require.Equal(t, dispatch.Tick, elapsed(func() { requireCompleted(t, <-second) }))
					requireCompleted(t, <-done)
					require.Equal(t, row.inherited, first.Tag)
				})
			}
		})
	}
}

func TestMultiSearchRunsTenSearchesPerDataNode(t *testing.T) {
	w := newWorld(t, options{})
	w.apply(&cluster.PutNode{Node: cluster.Node{Name: "m1", ID: "m1", Roles: []cluster.Role{cluster.Manager}}})
	require.Equal(t, 30, coordinator.ConcurrentSearches(w.State()))
	require.Equal(t, 12, coordinator.ConcurrentSearchesFor(w.State(), 4))
	require.Equal(t, 1, coordinator.ConcurrentSearches(cluster.Empty()))
}

func TestRunEachKeepsItsLimitOfConcurrentCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		began, starts := time.Now(), map[time.Duration]int{}
		coordinator.RunEach(7, 3, func(int) {
			mu.Lock()
			starts[time.Since(began)]++
			mu.Unlock()
			time.Sleep(time.Second)
		})
		require.Equal(t, map[time.Duration]int{0: 3, time.Second: 3, 2 * time.Second: 1}, starts)
		require.Equal(t, 3*time.Second, time.Since(began))
	})
}

func TestPanicIsLoggedWithItsSearch(t *testing.T) {
	config := coordinator.Config{Admitted: func(context.Context) { panic("a secret") }}
	inBubble(t, options{config: config}, func(t *testing.T, w *tracedWorld) {
		require.Error(t, w.search(t.Context(), searchIn("one", "g")).err)
		require.Contains(t, w.log.String(), `in="the search" search=one panic="a secret"`)
	})
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.inject(func(context.Context, *message) error { panic("a secret") })
		require.Error(t, w.search(t.Context(), searchIn("one", "g")).err)
		require.Contains(t, w.log.String(), `in="a request to a data node" search=one panic="a secret"`)
	})
}
