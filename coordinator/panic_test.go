package coordinator_test

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// Guards against a permit that leaks on a panic. Invariant 3.
func TestAPanicOrAnErrorAfterTheAdmissionReleasesThePermit(t *testing.T) {
	at := func(step probe.Step) options {
		return options{hook: func(e probe.Event) {
			if e.Step == step && e.Search == "bad" {
				panic("injected")
			}
		}}
	}
	badPeers := func(bad func() (*wire.SearchAnswer, error)) options {
		return options{peers: func(next coordinator.Peers) coordinator.Peers {
			return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
				if r.Search == "bad" {
					return bad()
				}
				return next.Search(ctx, node, r)
			})
		}}
	}

	rows := []struct {
		name    string
		options options
	}{
		{"a panic after the admission", at(probe.Acquired)},
		{"a panic after the requests", at(probe.FannedOut)},
		{"a panic before the merge", at(probe.Merge)},
		{"a panic after the merge", at(probe.Merged)},
		{"a panic after the release", at(probe.Released)},
		{"an immediate error of a peer", badPeers(func() (*wire.SearchAnswer, error) { return nil, errors.New("refused") })},
		{"a panic of a peer", badPeers(func() (*wire.SearchAnswer, error) { panic("injected") })},
		{"a peer that ends its goroutine", badPeers(func() (*wire.SearchAnswer, error) { runtime.Goexit(); return nil, nil })},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, row.options)
				w.createGroup("g", cluster.ByGroup, 1)

				const times = 50
				for range times {
					a := w.search(t.Context(), searchIn("bad", "g"))
					require.Nil(t, a.response)
					if failure, ok := errors.AsType[*coordinator.SearchError](a.err); ok {
						require.Equal(t, coordinator.AllShardsFailed, failure.Reason)
					} else {
						require.Equal(t, cluster.IllegalState, cluster.KindOf(a.err))
						require.NotContains(t, a.err.Error(), "injected", "the text of a panic is only in the log")
					}
					w.requireIdle()

					requireCompleted(t, w.search(t.Context(), searchIn("good", "g")))
				}

				require.Equal(t, coordinator.GroupOutcomes{Group: "id-g", Completed: times, Failed: times}, w.outcomes("g"))
			})
		})
	}
}

func TestAGoexitReleasesThePermit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, options{hook: func(e probe.Event) {
			if e.Step == probe.Merge && e.Search == "bad" {
				runtime.Goexit()
			}
		}})
		w.createGroup("g", cluster.ByGroup, 1)

		ended := make(chan struct{})
		go func() {
			defer close(ended)
			w.search(t.Context(), searchIn("bad", "g"))
		}()
		<-ended

		w.requireIdle()
		requireCompleted(t, w.search(t.Context(), searchIn("good", "g")))
		require.Equal(t, coordinator.GroupOutcomes{Group: "id-g", Completed: 1, Failed: 1}, w.outcomes("g"))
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
