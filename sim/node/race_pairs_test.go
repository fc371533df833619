package node_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// The tests in this file race every pair of a component's methods, and check that the outcome is
// linearizable, which means that some sequential order gives it too. So they need no expected values.
// Two calls are enough to reveal lock order inversions, torn reads, lost updates and data races.

// component describes how to test one component of a node, of type P.
type component[P any] struct {
	create func(t testing.TB, inUse bool) P // If inUse is true, it starts with permits, tasks and so on.
	calls  map[string]func(P) any
	state  func(P) any // reads the final state, when no call is running
}

// notAtomic wraps a result that may reflect a half-finished concurrent call, and so is not compared.
type notAtomic struct{ Result any }

// trial names the calls of one race, and the calls that run before it.
type trial struct {
	inUse          bool
	before, racing []string
}

// explorePairs races every pair of calls once per round. The first round uses a component that is in
// use, and the second a new one. Later rounds make two random calls first, and add a third racing
// call.
func (p component[P]) explorePairs(t *testing.T, rounds int) {
	names, r := slices.Sorted(maps.Keys(p.calls)), &race{Rand: rand.New(rand.NewPCG(0, 0))}
	var trials []trial
	for round := range subtestCount(t, 1, rounds) {
		for i, first := range names {
			for _, second := range names[i:] {
				next := trial{inUse: round == 0, racing: sliceOf(first, second)}
				if round > 1 {
					next.inUse, next.before = r.chance(70), sliceOf(pick(r, names...), pick(r, names...))
					next.racing = append(next.racing, pick(r, first, second, pick(r, names...)))
				}
				trials = append(trials, next)
			}
		}
	}
	for i, next := range trials {
		t.Run(fmt.Sprint(strings.Join(next.racing, ","), "-", i), func(t *testing.T) {
			t.Logf("%+v", next)
			p.explore(t, next, 50)
		})
	}
}

func (p component[P]) explore(t *testing.T, tr trial, schedules int) {
	var sequential []string
	race := func(t testing.TB) {
		if got := p.outcome(t, tr, runTogether); !slices.Contains(sequential, got) {
			t.Errorf("no sequential order of %s has this outcome:\n%s", strings.Join(tr.racing, " and "), firstDifferences(got, sequential))
		}
	}
	explore(t, 1, func(t testing.TB) { // Even sequential orders run under the explorer, which explains deadlocks.
		sequential = nil
		for _, order := range permutations(len(tr.racing)) {
			sequential = append(sequential, p.outcome(t, tr, func(calls []func()) { runInOrder(order, calls) }))
		}
		race(t)
	})
	explore(t, schedules, race)
}

// firstDifferences shows where an outcome first differs from each sequential one.
func firstDifferences(got string, sequential []string) (text string) {
	for _, want := range slices.Compact(slices.Sorted(slices.Values(sequential))) {
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		around := func(s string) string { return s[max(0, at-120):min(len(s), at+120)] }
		text += fmt.Sprintf("from byte %d,\n  concurrent: %s\n  sequential: %s\n", max(0, at-120), around(got), around(want))
	}
	return text
}

// outcome returns the results of a trial. The calls are repeated after the race, to show stale caches.
func (p component[P]) outcome(t testing.TB, tr trial, run func([]func())) string {
	var instance P
	interleave.Setup(func() {
		instance = p.create(t, tr.inUse)
		for _, name := range tr.before {
			p.calls[name](instance)
		}
	})
	results := make([]any, len(tr.racing))
	var calls []func()
	for i, name := range tr.racing {
		calls = append(calls, func() {
			result := p.calls[name](instance)
			if _, skip := result.(notAtomic); !skip {
				results[i] = result
			}
		})
	}
	run(calls)
	interleave.Setup(func() {
		results = append(results, p.state(instance))
		for _, name := range tr.racing {
			results = append(results, p.calls[name](instance))
		}
	})
	text, err := json.Marshal(results)
	require.NoError(t, err)
	return strings.NewReplacer(`\"`, "", `"`, "").Replace(string(text))
}

// runTogether is like [concurrently], but the explorer does not schedule the start of the goroutines.
// All calls begin after one second.
func runTogether(calls []func()) {
	var all sync.WaitGroup
	interleave.Setup(func() {
		for _, call := range calls {
			all.Go(func() { time.Sleep(time.Second); call() })
		}
	})
	all.Wait()
}

// runInOrder makes the calls sequentially, at the same virtual time as [runTogether] would.
func runInOrder(order []int, calls []func()) {
	time.Sleep(time.Second)
	interleave.Setup(func() {
		for _, i := range order {
			calls[i]()
		}
	})
}

func permutations(n int) (all [][]int) {
	if n == 0 {
		return [][]int{{}}
	}
	for _, shorter := range permutations(n - 1) {
		for at := range n {
			all = append(all, slices.Insert(slices.Clone(shorter), at, n-1))
		}
	}
	return all
}

// ownerThrottle is a throttle that is itself the owner of all its shared buckets.
type ownerThrottle struct {
	*wlm.Throttle
	t             testing.TB
	local, shared wlm.Permit
	applier       sync.Mutex // serializes listeners, which a node runs on one goroutine
	enforcer      sync.Mutex // serializes Enforce, for the same reason
}

func newThrottle(t testing.TB, state *cluster.State) *ownerThrottle {
	return startThrottle(t, state, wlm.Config{Switches: exactSwitches()})
}

func startThrottle(t testing.TB, state *cluster.State, config wlm.Config) *ownerThrottle {
	p := &ownerThrottle{t: t}
	config.Node, config.Owners = "m1", p
	config.Switches.Gate = wlm.GateListener // This gate reads more shared state than the other one.
	var err error
	p.Throttle, err = wlm.New(config)
	require.NoError(t, err)
	require.NoError(t, p.apply(state))
	return p
}

func exactSwitches() wlm.Switches {
	switches, _ := wlm.SwitchesOf(wlm.Profile310) // The profile exists, so this cannot fail.
	switches.Acquire = wlm.AcquireExact
	return switches
}

func (p *ownerThrottle) apply(state *cluster.State) error {
	p.applier.Lock()
	defer p.applier.Unlock()
	return errors.Join(p.ApplySettings(nil, state), p.ClusterChanged(cluster.Empty(), state))
}

func (p *ownerThrottle) Acquire(_ context.Context, _ string, r wlm.SharedRequest) (wlm.SharedAnswer, error) {
	assert.True(p.t, p.InUse(sliceOf(r.Permit))[0], "an owner could reclaim a permit whose grant is in flight")
	return p.Grant(r, time.Now()), nil
}

func (p *ownerThrottle) Release(_ string, r wlm.SharedRequest) {
	assert.False(p.t, p.InUse(sliceOf(r.Permit))[0], "an owner would keep a permit whose release is lost")
	p.Return(r)
}

func (p *ownerThrottle) stats() any {
	stats, err := p.Stats(nil)
	return sliceOf[any](stats, fmt.Sprint(err))
}

// limitedGroup creates a group that may use 1% of the CPU.
func limitedGroup(id, name string, mode cluster.ResiliencyMode, limits cluster.Throttling) cluster.Command {
	limits.Attribute = cmp.Or(limits.Attribute, cluster.ByGroup)
	return exactSwitches().DimensionKey.Create(cluster.Group{ID: id, Name: name, ResiliencyMode: mode, ResourceLimits: map[string]float64{"cpu": 0.01}, Throttling: &limits})
}

var limitOne, limitTwo = new(int64(1)), new(int64(2))

func TestInterleavedPermits(t *testing.T) {
	state := stateAfter(t, putNode("m1", false), putSetting(cluster.SettingMode, string(cluster.Enabled)),
		limitedGroup(groupA, "local", cluster.Enforced, cluster.Throttling{Attribute: cluster.ByUsername, NodeLimit: limitTwo}),
		limitedGroup(groupB, "shared", cluster.Enforced, cluster.Throttling{SharedLimit: limitTwo}))
	admit := func(p *ownerThrottle, group, user string, permit *wlm.Permit) any {
		return fmt.Sprint(p.Admit(wlm.WithPrincipal(context.Background(), wlm.Principal{User: user}), state, group, "", nil, permit))
	}
	component[*ownerThrottle]{
		create: func(t testing.TB, inUse bool) *ownerThrottle {
			p := newThrottle(t, state)
			if inUse {
				admit(p, groupA, "alice", &p.local)
				admit(p, groupB, "alice", &p.shared)
			}
			return p
		},
		calls: map[string]func(*ownerThrottle) any{
			"Admit":         func(p *ownerThrottle) any { return admit(p, groupA, "alice", new(wlm.Permit)) },
			"AdmitOther":    func(p *ownerThrottle) any { return admit(p, groupA, "bob", new(wlm.Permit)) },
			"AdmitShared":   func(p *ownerThrottle) any { return admit(p, groupB, "alice", new(wlm.Permit)) },
			"Release":       func(p *ownerThrottle) any { return p.local.Release() },
			"ReleaseShared": func(p *ownerThrottle) any { return notAtomic{p.shared.Release()} },
			"Held":          func(p *ownerThrottle) any { return p.local.Held() },
			"ReleasedAgain": func(p *ownerThrottle) any { return notAtomic{p.ReleasedAgain()} },
			"Buckets":       func(p *ownerThrottle) any { return notAtomic{p.Buckets()} },
			"Permits":       func(p *ownerThrottle) any { return notAtomic{p.Permits()} },
			"Entries":       func(p *ownerThrottle) any { return notAtomic{p.Entries()} },
			"Changed":       func(p *ownerThrottle) any { return p.apply(state) },
		},
		state: func(p *ownerThrottle) any {
			for _, r := range p.Granted() {
				assert.True(p.t, p.InUse(sliceOf(r.Permit))[0], "permit %s is granted, but not in use", r.Permit)
			}
			return sliceOf[any](p.Buckets(), p.Entries(), p.ReleasedAgain(), p.stats())
		},
	}.explorePairs(t, 3)
}

func TestInterleavedCounters(t *testing.T) {
	monitored, soft := node.NewID(5), node.NewID(6)
	states := statesAfter(t, putSetting(cluster.SettingMode, string(cluster.Enabled)),
		limitedGroup(groupA, "a", cluster.Enforced, cluster.Throttling{NodeLimit: limitOne}),
		limitedGroup(groupB, "b", cluster.Enforced, cluster.Throttling{NodeLimit: limitOne}),
		limitedGroup(monitored, "monitored", cluster.Monitor, cluster.Throttling{NodeLimit: limitOne}),
		limitedGroup(soft, "soft", cluster.Soft, cluster.Throttling{NodeLimit: limitOne}),
		limitedGroup(groupLate, "late", cluster.Enforced, cluster.Throttling{NodeLimit: limitOne}),
		&cluster.DeleteGroup{Name: "b"})
	state, next := states[4], states[6]
	admit := func(group string) func(*ownerThrottle) any {
		return func(p *ownerThrottle) any {
			return fmt.Sprint(p.Admit(context.Background(), state, group, "", nil, new(wlm.Permit)))
		}
	}
	enforce := func(p *ownerThrottle) any {
		p.enforcer.Lock()
		defer p.enforcer.Unlock()
		p.Enforce(state, sliceOf(task.Usage{Group: groupA, CPU: 0.5, Cancel: func(string) {}}, task.Usage{Group: soft, CPU: 0.5, Cancel: func(string) {}}))
		return nil
	}
	component[*ownerThrottle]{
		create: func(t testing.TB, inUse bool) *ownerThrottle {
			p := newThrottle(t, state)
			if inUse {
				for _, group := range sliceOf(groupA, groupB, monitored) {
					admit(group)(p)
				}
				for range state.DuressStreak() {
					enforce(p)
				}
			}
			return p
		},
		calls: map[string]func(*ownerThrottle) any{
			"AdmitA": admit(groupA), "AdmitB": admit(groupB), "AdmitMonitored": admit(monitored), "Enforce": enforce,
			"CheckResources": func(p *ownerThrottle) any { return fmt.Sprint(p.CheckResources(state, groupA)) },
			"CheckSoft":      func(p *ownerThrottle) any { return fmt.Sprint(p.CheckResources(state, soft)) },
			"CompletedA":     func(p *ownerThrottle) any { p.Completed(groupA); return nil },
			"CompletedLate":  func(p *ownerThrottle) any { p.Completed(groupLate); return nil },
			"Failed":         func(p *ownerThrottle) any { p.Failed(groupA); return nil },
			"Changed":        func(p *ownerThrottle) any { return p.apply(next) },
			"Stats": func(p *ownerThrottle) any {
				_, err := p.Stats(nil)
				return fmt.Sprint(err)
			},
		},
		state: (*ownerThrottle).stats,
	}.explorePairs(t, 2)
}

func TestInterleavedOwner(t *testing.T) {
	state, later := stateAfter(t, putNode("m1", false)), func() time.Time { return time.Now().Add(time.Hour) }
	first := wlm.SharedRequest{Bucket: "a:group:", Limit: 2, Permit: "1", Node: "m1"}
	second, orphan := first, first
	second.Permit, orphan.Permit, orphan.Node = "2", "3", "gone"
	component[*ownerThrottle]{
		create: func(t testing.TB, inUse bool) *ownerThrottle {
			p := newThrottle(t, state)
			if inUse {
				p.Grant(first, time.Now())
			}
			return p
		},
		calls: map[string]func(*ownerThrottle) any{
			"Grant":       func(p *ownerThrottle) any { return p.Grant(second, time.Now()) },
			"GrantOrphan": func(p *ownerThrottle) any { return p.Grant(orphan, time.Now()) },
			"Return":      func(p *ownerThrottle) any { p.Return(first); return nil },
			"Keep":        func(p *ownerThrottle) any { p.Keep(first, later()); return nil },
			"ClaimOld":    func(p *ownerThrottle) any { return p.ClaimOld(first.Bucket, time.Now(), later()) },
			"Old":         func(p *ownerThrottle) any { return p.Old(time.Now()) },
			"Buckets":     func(p *ownerThrottle) any { return p.Buckets() },
			"Changed":     func(p *ownerThrottle) any { return p.apply(state) },
			"Reclaim":     func(p *ownerThrottle) any { p.ReclaimBefore(orphan.Node, 1); return nil },
		},
		state: func(p *ownerThrottle) any { return sliceOf[any](p.Granted(), p.Old(time.Now()), p.Entries()) },
	}.explorePairs(t, 4)
}

func TestInterleavedDataNode(t *testing.T) {
	state := oneShardState(t)
	type data = *datanode.DataNode
	send := func(phase wire.Phase, id wire.ContextID, keepAlive time.Duration) func(data) any {
		return func(d data) any {
			response, err := d.Search(context.Background(), "m1", &wire.SearchRequest{
				Phase: phase, Context: id, Point: phase == wire.OpenPoint, Shards: logsShard, KeepAlive: keepAlive,
				Size: 1, Returned: sliceOf(1), ServiceTime: indexServiceTime, Timeout: time.Hour,
			})
			return sliceOf[any](response.Shards, response.Freed, len(response.Points), response.Working, err)
		}
	}
	open, progress := send(wire.OpenScroll, "a", time.Hour), send(wire.Progress, "", 0)
	component[data]{
		create: func(_ testing.TB, inUse bool) data {
			d := datanode.New(datanode.Config{Node: "m1", Processors: 2, States: state})
			if inUse {
				open(d)
			}
			return d
		},
		calls: map[string]func(data) any{
			"Open": open, "OpenOther": send(wire.OpenScroll, "b", time.Hour), "OpenPoint": send(wire.OpenPoint, "c", time.Hour),
			"Page": send(wire.Query, "a", time.Hour), "InvalidPage": send(wire.Query, "a", 1000*time.Hour), "Advance": send(wire.Advance, "a", 0),
			"Free": send(wire.Free, "a", 0), "FreeAll": send(wire.FreeScrolls, "", 0), "ListPoints": send(wire.ListPoints, "", 0),
			"Fetch":    send(wire.Fetch, "", 0),
			"Defer":    func(d data) any { return d.Defer(false, nil) != nil },
			"Contexts": func(d data) any { return d.Searches()["logs"].Contexts },
			"Inspect":  func(d data) any { return notAtomic{sliceOf[any](d.Stats(), len(d.Usage()), progress(d))} },
		},
		state: func(d data) any { return sliceOf[any](d.Searches(), d.Stats(), progress(d)) },
	}.explorePairs(t, 2)
}

func TestInterleavedRegistry(t *testing.T) {
	type registry struct {
		*task.Registry
		end func()
	}
	begin := func(r registry) *task.Task {
		_, begun := r.Begin(context.Background(), task.Spec{Count: 2, Describe: func(int) string { return fmt.Sprint(r.Len()) }})
		return begun
	}
	numbers := func(tasks []task.Info) (list []uint64) {
		for _, info := range tasks {
			list = append(list, info.ID.Number)
		}
		return list
	}
	list := func(r registry) any { return numbers(r.List(task.Filter{})) }
	component[registry]{
		create: func(_ testing.TB, inUse bool) registry {
			r := registry{task.New("node"), func() {}}
			if inUse {
				r.end = sync.OnceFunc(begin(r).End)
			}
			return r
		},
		calls: map[string]func(registry) any{
			"Begin":  func(r registry) any { return begin(r).ID() },
			"End":    func(r registry) any { r.end(); return nil },
			"Len":    func(r registry) any { return r.Len() },
			"Cancel": func(r registry) any { return numbers(r.Cancel(context.Background(), task.Filter{}, "", false)) },
			"CancelAndWait": func(r registry) any {
				ctx, cancel := context.WithTimeout(context.Background(), time.Second)
				defer cancel()
				return numbers(r.Cancel(ctx, task.Filter{}, "", true))
			},
			"List": list,
		},
		state: list,
	}.explorePairs(t, 3)
}

// TestInterleavedApplierQueue races calls to an applier that is blocked at its gate, and whose queue
// holds one version.
func TestInterleavedApplierQueue(t *testing.T) {
	states := statesAfter(t, putNode("m1", false), putNode("m2", false), putNode("m3", false))
	enqueue := func(i int) func(*applier.Applier) any {
		return func(a *applier.Applier) any { return fmt.Sprint(a.Enqueue(states[i])) }
	}
	component[*applier.Applier]{
		create: func(t testing.TB, inUse bool) *applier.Applier {
			a := applier.New(applier.Config{Queue: 1, Gate: func(ctx context.Context, _ *cluster.State, _ time.Time) { <-ctx.Done() }})
			t.Cleanup(a.Close)
			enqueue(0)(a)
			time.Sleep(time.Second)
			if inUse {
				enqueue(1)(a)
			}
			return a
		},
		calls: map[string]func(*applier.Applier) any{
			"Enqueue": enqueue(1), "EnqueueNext": enqueue(2),
			"Close": func(a *applier.Applier) any { a.Close(); return nil },
			"Wait": func(a *applier.Applier) any {
				ctx, cancel := context.WithTimeout(context.Background(), time.Second)
				defer cancel()
				return a.Wait(ctx, 1) != nil
			},
			"Read": func(a *applier.Applier) any { return sliceOf(a.Applied(), a.State().Version()) },
		},
		state: enqueue(1),
	}.explorePairs(t, 3)
}

func TestInterleavedReplicaSelection(t *testing.T) {
	type copies = *coordinator.Copies
	answered := func(name string, queue int) func(copies) any {
		return func(c copies) any {
			c.Answered(name, time.Second, &wire.SearchAnswer{Queue: queue, Average: time.Second})
			return nil
		}
	}
	order := func(c copies) any {
		shards := []coordinator.PlacedCopies{{Nodes: sliceOf("m1", "m2")}, {Nodes: sliceOf("m1", "m2")}, {Nodes: sliceOf("m1", "m2")}}
		c.Order(shards)
		return shards
	}
	component[copies]{
		create: func(_ testing.TB, inUse bool) copies {
			c := new(coordinator.Copies)
			if inUse {
				answered("m1", 1)(c)
				answered("m2", 2)(c)
			}
			return c
		},
		calls: map[string]func(copies) any{
			"Answered": answered("m1", 1), "AnsweredOther": answered("m2", 2), "Order": order,
			"Pending": func(c copies) any { c.Pending("m1", 1); return nil },
			"Ended":   func(c copies) any { c.Pending("m1", -1); return nil },
		},
		state: order,
	}.explorePairs(t, 3)
}

// TestInterleavedOutcomes races the end of searches with reads of their counters. The calls take one
// second, so that they finish together.
func TestInterleavedOutcomes(t *testing.T) {
	state := coordinatorState(t, 1, 0)
	search := func(r coordinator.Request) func(*bareCoordinator) any {
		r.ServiceTime = time.Second
		return func(b *bareCoordinator) any {
			_, err := b.Coordinator.Search(context.Background(), r)
			return fmt.Sprint(err)
		}
	}
	later := func(call func(*bareCoordinator) any) func(*bareCoordinator) any {
		return func(b *bareCoordinator) any { time.Sleep(time.Second); return call(b) }
	}
	component[*bareCoordinator]{
		create: func(t testing.TB, _ bool) *bareCoordinator { return newBareCoordinator(t, state, 16) },
		calls: map[string]func(*bareCoordinator) any{
			"Search":   search(coordinator.Request{Index: "logs", GroupHeader: groupA}),
			"Scroll":   search(coordinator.Request{Index: "logs", Scroll: time.Hour}),
			"Fail":     later(search(coordinator.Request{Index: "gone", GroupHeader: groupA})),
			"Served":   later(func(b *bareCoordinator) any { return b.Served() }),
			"Outcomes": later(func(b *bareCoordinator) any { return b.Outcomes() }),
			"Running":  later(func(b *bareCoordinator) any { return notAtomic{b.Running()} }),
			"Refresh":  func(b *bareCoordinator) any { b.RefreshRules(); return b.RulesVersion() },
		},
		state: func(b *bareCoordinator) any {
			b.checkIdle()
			return sliceOf[any](b.Served(), b.Outcomes(), b.throttle.stats(), b.searchNames())
		},
	}.explorePairs(t, 2)
}
