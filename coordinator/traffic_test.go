package coordinator_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// message is a request to a data node.
type message struct {
	node string
	wire.SearchRequest
}

// disturbance runs before a request reaches its node. It may change the request, wait, or fail it.
type disturbance func(ctx context.Context, m *message) error

// tracedWorld is a world that lists its tasks, and records and disturbs its requests to data nodes.
type tracedWorld struct {
	*world
	tasks *task.Registry
	peers coordinator.Peers // These are the data nodes behind the disturbance.

	trafficMu   sync.Mutex
	messages    []message
	disturbance disturbance
}

func newTracedWorld(t *testing.T, o options) *tracedWorld {
	w := &tracedWorld{tasks: task.New("n1-id")}
	o.config.Tasks = w.tasks

	wrap := o.peers
	o.peers = func(next coordinator.Peers) coordinator.Peers {
		w.peers = peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
			m := message{node, *r}
			w.trafficMu.Lock()
			w.messages = append(w.messages, m)
			disturb := w.disturbance
			w.trafficMu.Unlock()

			if disturb != nil {
				if err := disturb(ctx, &m); err != nil {
					return nil, err
				}
			}
			return next.Search(ctx, node, &m.SearchRequest)
		})
		if wrap != nil {
			return wrap(w.peers)
		}
		return w.peers
	}

	w.world = newWorld(t, o)
	return w
}

// inBubble runs a test on a traced world with a virtual clock.
func inBubble(t *testing.T, o options, test func(*testing.T, *tracedWorld)) {
	synctest.Test(t, func(t *testing.T) {
		w := newTracedWorld(t, o)
		test(t, w)
		w.requireIdle()
		time.Sleep(24 * time.Hour) // The tasks of other coordinators end.
	})
}

// inject replaces the disturbance, and forgets the requests so far.
func (w *tracedWorld) inject(f disturbance) {
	w.trafficMu.Lock()
	defer w.trafficMu.Unlock()
	w.disturbance, w.messages = f, nil
}

// sent returns the requests of a phase.
func (w *tracedWorld) sent(phase wire.Phase) []message {
	w.trafficMu.Lock()
	defer w.trafficMu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.messages), func(m message) bool { return m.Phase != phase })
}

// receivers returns the node of each request of a phase, sorted.
func (w *tracedWorld) receivers(phase wire.Phase) (nodes []string) {
	for _, m := range w.sent(phase) {
		nodes = append(nodes, m.node)
	}
	slices.Sort(nodes)
	return nodes
}

// cancelled starts a search, cancels its task after a second, and returns its error.
func (w *tracedWorld) cancelled(r coordinator.Request) error {
	done := w.start(w.t.Context(), r)
	time.Sleep(time.Second)
	w.tasks.Cancel(w.t.Context(), task.Filter{}, "enough", false)
	return (<-done).err
}

func (w *world) set(key, value string) {
	change := cluster.SettingsChange{Transient: map[string]*string{key: &value}}
	w.apply(&cluster.PutSettings{SettingsChange: change})
}

// openContexts returns the number of reader contexts on all data nodes.
func (w *world) openContexts() (n int) {
	for _, d := range w.nodes {
		for _, s := range d.Searches() {
			n += s.Contexts.Scrolls.Open + s.Contexts.Points.Open
		}
	}
	return n
}

// on restricts a disturbance to the requests of a phase to some nodes, by default to all.
func (f disturbance) on(phase wire.Phase, nodes ...string) disturbance {
	return func(ctx context.Context, m *message) error {
		if m.Phase != phase || len(nodes) > 0 && !slices.Contains(nodes, m.node) {
			return nil
		}
		return f(ctx, m)
	}
}

func (f disturbance) and(other disturbance) disturbance {
	return func(ctx context.Context, m *message) error {
		if err := f(ctx, m); err != nil {
			return err
		}
		return other(ctx, m)
	}
}

func rejected() disturbance {
	return func(context.Context, *message) error { return cluster.Errorf(cluster.TooMany, "the queue is full") }
}

func delayed(d time.Duration) disturbance {
	return func(ctx context.Context, _ *message) error {
		select {
		case <-time.After(d):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// elapsed returns how long a function takes.
func elapsed(f func()) time.Duration {
	began := time.Now()
	f()
	return time.Since(began)
}

// contextWithTimeout returns a context whose client disconnects after some time.
func contextWithTimeout(t *testing.T, patience time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func failedShards(failures []coordinator.ShardFailure) (shards []int) {
	for _, f := range failures {
		shards = append(shards, f.Shard)
	}
	return shards
}

// searchLogs returns a search for the ten best hits of index logs, in no group.
func searchLogs() coordinator.Request {
	return coordinator.Request{Index: "logs", Query: []byte("q"), Size: 10}
}
