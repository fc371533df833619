package node_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// The tests in this file explore one part of a node each. Their schedules are short, and they make
// the concurrent calls that a part allows but a node seldom makes.

// explorePart explores the bodies that generate returns for some seeds.
func explorePart(t *testing.T, seeds int, generate func(*testing.T, *rand.Rand) func(testing.TB)) {
	for seed := range sampled(t, 2, seeds) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) { explore(t, 150, generate(t, rand.New(rand.NewPCG(uint64(seed), 0)))) })
	}
}

func concurrently(functions ...func()) {
	var all sync.WaitGroup
	for _, f := range functions {
		all.Go(f)
	}
	all.Wait()
}

// statesAfter returns the state after each command.
func statesAfter(t *testing.T, commands ...cluster.Command) (states []*cluster.State) {
	state := cluster.Empty()
	for _, c := range commands {
		var err error
		state, err = cluster.Apply(state, c)
		require.NoError(t, err)
		states = append(states, state)
	}
	return states
}

func TestInterleavedApplier(t *testing.T) {
	states := statesAfter(t, putNode("m1", false), putNode("m2", false), putNode("m3", false))
	explorePart(t, 16, func(_ *testing.T, r *rand.Rand) func(testing.TB) {
		first, second, closesEarly, queue := r.IntN(2), r.IntN(3), r.IntN(2) == 0, 1+2*r.IntN(2)
		return func(t testing.TB) {
			var a *applier.Applier
			var notified atomic.Uint64
			var closed atomic.Bool
			gate := func(ctx context.Context, next *cluster.State, _ time.Time) {
				if closesEarly && next == states[1] {
					<-ctx.Done()
				}
			}
			a = applier.New(applier.Config{Queue: queue, Gate: gate, Listeners: of(applier.Listener{Change: func(prev, next *cluster.State) error {
				assert.False(t, closesEarly && next == states[1], "a version was applied although Close interrupted its gate")
				assert.Same(t, next, a.State(), "a listener runs after the publication")
				assert.Less(t, a.Applied(), next.Version(), "a version is applied after its listeners")
				assert.Equal(t, notified.Swap(next.Version()), prev.Version())
				assert.False(t, closed.Load(), "a listener runs after Close")
				return nil
			}})})
			stop := func() {
				a.Close()
				closed.Store(true)
				assert.ErrorIs(t, a.Enqueue(states[2]), applier.ErrClosed)
			}
			apply := func(s *cluster.State) {
				err := a.Enqueue(s)
				if err == nil {
					err = a.Wait(context.Background(), s.Version())
				}
				if err == nil {
					assert.GreaterOrEqual(t, notified.Load(), s.Version(), "Wait returned before the listeners")
				}
				assert.True(t, err == nil || closesEarly && errors.Is(err, applier.ErrClosed) || queue == 1 && errors.Is(err, applier.ErrQueueFull), err)
			}
			ctx, cancel := context.WithCancel(context.Background()) // ends only when version 1 is applied
			concurrently(
				func() { apply(states[first]); cancel() },
				func() { apply(states[second]) },
				func() {
					if closesEarly {
						concurrently(stop, stop)
					} else if err := a.Wait(ctx, 1); queue > 1 {
						assert.NoError(t, err)
					}
				})
			stop()
		}
	})
}

func TestInterleavedTasks(t *testing.T) {
	explorePart(t, 4, func(_ *testing.T, r *rand.Rand) func(testing.TB) {
		endsByItself := r.IntN(2) == 0
		return func(t testing.TB) {
			tasks := task.New("node")
			ctx, first := tasks.Begin(context.Background(), task.Spec{Action: "first", Count: 2})
			cancel := func() {
				tasks.Cancel(context.Background(), task.Filter{Actions: of("first")}, "", true)
				assert.Empty(t, tasks.List(task.Filter{Actions: of("first")}), "Cancel did not wait")
			}
			concurrently(cancel, cancel, func() {
				if !endsByItself {
					<-ctx.Done()
				}
				_, second := tasks.Begin(context.Background(), task.Spec{})
				first.End()
				second.End()
			})
			assert.Zero(t, tasks.Len())
		}
	})
}

func TestInterleavedSignal(t *testing.T) {
	explorePart(t, 1, func(*testing.T, *rand.Rand) func(testing.TB) {
		return func(testing.TB) {
			next, fire := node.NewSignal()
			var changes atomic.Int64
			change := func() { changes.Add(1); fire() }
			await := func() {
				for changed := next(); changes.Load() < 2; changed = next() {
					<-changed
				}
			}
			concurrently(await, await, change, change)
		}
	})
}

func TestInterleavedTurns(t *testing.T) {
	explorePart(t, 4, func(_ *testing.T, r *rand.Rand) func(testing.TB) {
		limit := 2 + r.IntN(2)
		return func(t testing.TB) {
			first := dispatch.NewTurn(nil)
			second := dispatch.NewTurn(first)
			turns := of(first, second, dispatch.NewTurn(second))
			var begun, ended atomic.Int64
			coordinator.RunEach(len(turns), limit, func(i int) {
				turns[i].Wait()
				assert.EqualValues(t, i+1, begun.Add(1))
				concurrently(turns[i].Pass, turns[i].Pass) // as nested searches do
				ended.Add(1)
			})
			assert.EqualValues(t, len(turns), ended.Load())
		}
	})
}

// oneShard returns a state with one node and one shard, and room for one scroll.
func oneShard(t *testing.T) func() *cluster.State {
	states := statesAfter(t, putNode("m1", false), setting(cluster.SettingMaxScrolls, "1"), &cluster.CreateIndex{Name: "logs", UUID: node.NewID(4), Shards: 1, Memory: 0.1})
	return func() *cluster.State { return states[2] }
}

var logsShard = of(wire.ShardID{Index: "logs"})

// TestInterleavedPool has three shard searches meet cancellations, kills and the node's end at a
// pool with one worker.
func TestInterleavedPool(t *testing.T) {
	explorePart(t, 40, func(t *testing.T, r *rand.Rand) func(testing.TB) {
		state, queue, others := oneShard(t), 1+r.IntN(2), r.Perm(6)[:3]
		delays := of(time.Duration(r.IntN(2))*time.Second, time.Duration(r.IntN(2))*time.Second, time.Duration(r.IntN(2))*time.Second)
		return func(t testing.TB) {
			alive, stop := context.WithCancel(context.Background())
			ctx, cancel := context.WithCancel(alive)
			defer stop()
			defer cancel()
			d := datanode.New(datanode.Config{Node: "m1", Workers: 1, Queue: queue, States: state, Stopped: alive.Done()})
			request := func(name string, phase wire.Phase) *wire.SearchRequest {
				return &wire.SearchRequest{Search: name, Phase: phase, Shards: logsShard, ServiceTime: time.Second, Timeout: time.Hour}
			}
			var served, ended, returned atomic.Uint64
			search := func(ctx context.Context, name string) func() {
				return func() {
					defer returned.Add(1)
					if response, err := d.Search(ctx, "m1", request(name, wire.Query)); err == nil {
						ended.Add(1)
						if response.Shards[0].Failure == nil {
							served.Add(1)
						}
					}
				}
			}
			drain := func() { _, _ = d.Search(alive, "m1", request("cancelled", wire.Drain)) }
			stopNode := func() {
				stop()
				time.Sleep(time.Millisecond)
				assert.True(t, returned.Load() >= 2 && d.Stats().Queued == 0, "cancelled searches stay in the queue of a stopped node")
			}
			actions := of(cancel, stopNode, drain, func() { cancel(); concurrently(drain, drain) }, func() {
				for _, u := range d.Usage() {
					u.Cancel("killed")
				}
			}, func() {
				s := d.Stats()
				assert.True(t, s.Active == 1 && s.Queued <= queue || s.Active+s.Queued == 0, "%+v", s)
			})
			clients := of(search(context.Background(), "other"), search(ctx, "cancelled"), search(ctx, "cancelled"))
			for i, other := range others {
				clients = append(clients, func() { time.Sleep(delays[i]); actions[other]() })
			}
			concurrently(clients...)
			s := d.Stats()
			total := s.Completed + s.Rejected + s.Cancelled
			assert.True(t, s.Active == 0 && s.Queued == 0 && served.Load() <= s.Completed && ended.Load() <= total && total <= 3, "%+v", s)
			assert.Equal(t, s.Completed, d.Searches()["logs"].Total)
			progress, _ := d.Search(context.Background(), "m1", request("cancelled", wire.Progress))
			assert.False(t, progress.Working)
			assert.Empty(t, d.Usage())
		}
	})
}

// calls are the operations on a new value. Each returns its result. The last returns the state.
type calls []func() any

// exploreAtomicity checks that three concurrent calls, after up to three others, have the results
// that they have in some sequential order.
func exploreAtomicity(t *testing.T, seeds int, create func() calls) {
	explorePart(t, seeds, func(t *testing.T, r *rand.Rand) func(testing.TB) {
		picks, before := make([]int, 6), r.IntN(4)
		for i := range picks {
			picks[i] = r.IntN(1 << 20)
		}
		picks[1] = picks[r.IntN(2)] // often two equal calls
		outcome := func(run func(three ...func())) string {
			c := create()
			call := func(i int) string { return fmt.Sprintf("call %d: %+v", picks[i]%len(c), c[picks[i]%len(c)]()) }
			results := make([]string, 3)
			for i := range before {
				results = append(results, call(3+i))
			}
			run(func() { results[0] = call(0) }, func() { results[1] = call(1) }, func() { results[2] = call(2) })
			return fmt.Sprintf("%q, then %+v", results, c[len(c)-1]())
		}
		var sequential []string
		synctest.Test(t, func(*testing.T) {
			for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
				sequential = append(sequential, outcome(func(three ...func()) {
					for _, i := range order {
						three[i]()
					}
				}))
			}
		})
		return func(t testing.TB) {
			assert.Contains(t, sequential, outcome(concurrently), "no sequential order has this outcome")
		}
	})
}

func TestInterleavedOwner(t *testing.T) {
	state := statesAfter(t, putNode("m1", false))[0]
	exploreAtomicity(t, 60, func() calls {
		throttle, _ := wlm.New(wlm.Config{Node: "m1"}) // the default switches are valid
		_ = throttle.ClusterChanged(cluster.Empty(), state)
		now, c := time.Now(), calls{}
		for _, id := range of("1", "2", "3") {
			r := wlm.SharedRequest{Bucket: "a:group:", Limit: 2, Permit: id}
			grant := func() any { return throttle.Grant(r, now) }
			c = append(c, grant, grant, func() any { throttle.Return(r); return nil })
		}
		return append(c,
			func() any { return throttle.ClaimOld("a:group:", now, now.Add(time.Hour)) },
			func() any {
				throttle.Keep(wlm.SharedRequest{Bucket: "a:group:", Permit: "1"}, now.Add(time.Hour))
				return nil
			},
			func() any { return throttle.Buckets() },
			func() any { return throttle.Old(now) })
	})
}

func TestInterleavedPermits(t *testing.T) {
	state := statesAfter(t, setting(cluster.SettingMode, string(cluster.Enabled)), newGroup(groupA, "a", cluster.ByGroup, 2))[1]
	exploreAtomicity(t, 30, func() calls {
		throttle, _ := wlm.New(wlm.Config{}) // the default switches are valid
		_ = errors.Join(throttle.ApplySettings(nil, state), throttle.ClusterChanged(cluster.Empty(), state))
		admit := func(p *wlm.Permit) any { return throttle.Admit(context.Background(), state, groupA, "", nil, p) }
		var held wlm.Permit
		admit(&held)
		return calls{
			func() any { return admit(new(wlm.Permit)) },
			func() any { return held.Release() },
			func() any { return held.Held() },
			func() any { return throttle.Permits() },
		}
	})
}

func TestInterleavedContexts(t *testing.T) {
	state := oneShard(t)
	exploreAtomicity(t, 40, func() calls {
		d := datanode.New(datanode.Config{Node: "m1", States: state})
		send := func(phase wire.Phase, id wire.ContextID) func() any {
			return func() any {
				response, _ := d.Search(context.Background(), "m1", &wire.SearchRequest{Phase: phase, Context: id, Shards: logsShard, KeepAlive: time.Hour, Returned: of(1)})
				return of[any](response.Shards[0].Failure, response.Freed)
			}
		}
		return calls{
			send(wire.OpenScroll, "a"), send(wire.OpenScroll, "b"), send(wire.Query, "a"), send(wire.Advance, "a"), send(wire.Free, "a"), send(wire.FreeScrolls, ""),
			func() any { return d.Searches()["logs"].Contexts },
		}
	})
}

func TestInterleavedReplicaSelection(t *testing.T) {
	exploreAtomicity(t, 20, func() calls {
		var copies coordinator.Copies
		answered := func(name string, queue int) func() any {
			return func() any {
				copies.Answered(name, time.Second, &wire.SearchAnswer{Queue: queue, Average: time.Second})
				return nil
			}
		}
		return calls{
			answered("m1", 1), answered("m2", 2),
			func() any { copies.Pending("m1", 1); return nil },
			func() any {
				shards := []coordinator.PlacedCopies{{Nodes: of("m1", "m2")}, {Nodes: of("m1", "m2")}}
				copies.Order(shards)
				return shards
			},
		}
	})
}
