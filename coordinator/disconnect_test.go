package coordinator_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

// Guards against a permit that leaks when its client disconnects, while data nodes work or their
// answers are held. Invariant 6.
func TestAClientThatDisconnectsFreesItsPermitAndItsDataNodes(t *testing.T) {
	for _, variant := range []string{"working", "answer held"} {
		t.Run(variant, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, options{})
				w.createGroup("g", cluster.ByUsername, 2)
				if variant == "answer held" {
					require.NoError(t, w.holds.Hold(probe.DataNodeAnswer, probe.Filter{Count: 2 * 6})) // all shards of two searches
				}

				ctx, disconnect := context.WithCancel(asUser(t.Context(), "u1"))
				var running []<-chan answer
				for _, id := range []string{"a", "b"} {
					r := searchIn(id, "g")
					if variant == "working" {
						r.ServiceTime = time.Hour
					}
					running = append(running, w.start(ctx, r))
				}
				synctest.Wait()
				requireThrottled(t, w.search(ctx, searchIn("c", "g")))

				disconnected := time.Now()
				disconnect()
				for _, done := range running {
					require.ErrorIs(t, (<-done).err, context.Canceled)
				}
				require.Zero(t, time.Since(disconnected))
				w.requireIdle()

				requireCompleted(t, w.search(asUser(t.Context(), "u1"), searchIn("d", "g")))
				require.Equal(t, coordinator.GroupOutcomes{Group: "id-g", Completed: 1, Cancelled: 2, Throttled: 1}, w.outcomes("g"))
				require.EqualValues(t, 2, w.stats("id-g").Failures)

				synctest.Wait()
				if variant == "working" {
					for name, d := range w.nodes {
						require.EqualValues(t, 4, d.Stats().Cancelled, "cancelled tasks of %s", name)
						require.Zero(t, d.Stats().Active)
					}
				}
			})
		})
	}
}

// Guards against a permit that leaks when its client disconnects, while the coordinator merges.
func TestASearchIsCancelledIfItsClientDisconnectsDuringTheMerge(t *testing.T) {
	for _, step := range []probe.Step{probe.FannedOut, probe.Merge, probe.Merged} {
		t.Run(string(step), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, options{})
				w.createGroup("g", cluster.ByUsername, 1)
				require.NoError(t, w.holds.Hold(step, probe.Filter{}))
				ctx, disconnect := context.WithCancel(asUser(t.Context(), "u1"))
				a := w.start(ctx, searchIn("a", "g"))
				synctest.Wait()

				disconnect()
				w.holds.Release(step)

				require.ErrorIs(t, (<-a).err, context.Canceled)
				require.Equal(t, 1, w.releases("a"))
				require.Equal(t, coordinator.GroupOutcomes{Group: "id-g", Cancelled: 1}, w.outcomes("g"))
				w.requireIdle()

				requireCompleted(t, w.search(asUser(t.Context(), "u1"), searchIn("b", "g")))
			})
		})
	}
}

// Guards against a permit that leaks when its client disconnects, just as the last answer arrives.
func TestDisconnectAtLastResponseIsCountedOnce(t *testing.T) {
	type key struct{}
	for _, variant := range []string{"before", "while"} {
		t.Run(variant+" it arrives", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, options{peers: func(next coordinator.Peers) coordinator.Peers {
					return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
						a, err := next.Search(ctx, node, r)
						if node != "d3" {
							return a, err
						}
						disconnect := ctx.Value(key{}).(context.CancelFunc)
						if variant == "before" {
							disconnect()
						} else {
							go disconnect()
						}
						return a, err
					})
				}})
				w.createGroup("g", cluster.ByUsername, 1)
				searches := testenv.Iterations(200, 1000)

				completions := uint64(0)
				for round := range searches {
					ctx, disconnect := context.WithCancel(asUser(t.Context(), "u1"))
					r := searchIn(fmt.Sprint(round), "g")
					a := w.search(context.WithValue(ctx, key{}, disconnect), r)

					if a.err == nil {
						completions++
					} else {
						require.ErrorIs(t, a.err, context.Canceled)
					}
					require.Equal(t, 1, w.releases(r.ID))
					w.requireIdle()
					synctest.Wait()
				}

				if variant == "before" {
					require.Zero(t, completions, "the context ended before the outcome was decided")
				}
				require.Equal(t, coordinator.GroupOutcomes{Group: "id-g", Completed: completions, Cancelled: uint64(searches) - completions}, w.outcomes("g"))
			})
		})
	}
}
