package control

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// meteredNode serves each search in the group of its header, after the search's service time.
type meteredNode struct {
	rest.Cluster
	state atomic.Pointer[cluster.State]
}

func (n *meteredNode) State() *cluster.State { return n.state.Load() }

func (n *meteredNode) Search(ctx context.Context, r coordinator.Request) (*coordinator.Response, error) {
	time.Sleep(r.ServiceTime)
	dispatch.NoteGroup(ctx, r.GroupHeader)
	return &coordinator.Response{}, nil
}

func (n *meteredNode) apply(t *testing.T, c cluster.Command) {
	next, err := cluster.Apply(n.State(), c)
	require.NoError(t, err)
	n.state.Store(next)
}

func TestSearchesThatOutlastTheirGroupStayInTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, meter := &meteredNode{}, &Meter{}
		n.state.Store(cluster.Empty())
		meter.Front(n, n)
		n.apply(t, &cluster.CreateGroup{Group: cluster.Group{
			ID: "id", Name: "g", ResiliencyMode: cluster.Monitor, ResourceLimits: map[string]float64{"cpu": 0.1},
		}})
		report := func(context.Context, Call) (*Report, error) {
			r := &Report{Ready: true}
			for _, g := range n.State().Groups() {
				r.Groups = append(r.Groups, Group{ID: g.ID, Name: g.Name})
			}
			meter.addTo(r)
			return r, nil
		}
		instance := &Instance{Addresses: []string{"m1"}, Call: report, Close: func() error { return nil }}
		c := New([]Node{{Name: "m1", First: instance}}, false)
		defer c.Close()
		go c.Watch(t.Context(), func(string) {})()

		// One search ends before the deletion, one just after it, and one long after the others.
		for _, takes := range []time.Duration{time.Second, 5100 * time.Millisecond, time.Minute} {
			go meter.Search(t.Context(), coordinator.Request{GroupHeader: "id", ServiceTime: takes})
		}
		time.Sleep(5050 * time.Millisecond)
		n.apply(t, &cluster.DeleteGroup{Name: "g"})
		time.Sleep(90 * time.Second)

		served := map[string]uint64{}
		for _, sample := range c.History().Samples {
			for name, interval := range sample.Groups {
				served[name] += interval.Served
			}
		}
		require.Equal(t, map[string]uint64{"g": 3}, served)
		require.NotContains(t, c.Status(t.Context()).Nodes[0].ByGroup, "id", "a deleted group is forgotten in the end")
	})
}

// fixedError is a searcher that ends each search with this error, or serves it if the error is nil.
type fixedError struct{ err error }

func (f fixedError) Search(context.Context, coordinator.Request) (*coordinator.Response, error) {
	return &coordinator.Response{}, f.err
}

func TestOnlyAConnectedClientIsCountedUnderAnErrorStatus(t *testing.T) {
	disconnected, disconnect := context.WithCancel(t.Context())
	disconnect()
	tasks := task.New("m1")
	ofCancelledParent, parent := tasks.Begin(t.Context(), task.Spec{Action: coordinator.ActionMultiSearch})
	defer parent.End()
	tasks.Cancel(t.Context(), task.Filter{}, "by user request", false)
	require.Error(t, ofCancelledParent.Err())
	ofDisconnectedParent, other := tasks.Begin(disconnected, task.Spec{Action: coordinator.ActionMultiSearch})
	defer other.End()

	cancelled := task.NewCancelled("a reason")
	for _, row := range []struct {
		name string
		ctx  context.Context
		err  error
		want string
	}{
		{"disconnected", disconnected, cancelled, "1 error (1 got no response)"},
		{"disconnected from a multi-search", ofDisconnectedParent, cancelled, "1 error (1 got no response)"},
		{"cancelled", t.Context(), cancelled, "1 error (1 got status 500)"},
		{"cancelled with its multi-search", ofCancelledParent, cancelled, "1 error (1 got status 500)"},
		{"disconnected and throttled", disconnected, &wlm.Rejection{}, "1 throttled (429: over the node limit), 0 errors"},
		{"disconnected and served", disconnected, nil, "1 served, 0 throttled, 0 errors"},
	} {
		t.Run(row.name, func(t *testing.T) {
			n, meter := &meteredNode{}, &Meter{}
			n.state.Store(cluster.Empty())
			meter.Front(n, fixedError{row.err})
			_, err := meter.Search(row.ctx, coordinator.Request{})
			require.Equal(t, row.err, err)

			var r Report
			meter.addTo(&r)
			require.Contains(t, r.ByGroup[cluster.DefaultGroupID].Searches.String(), row.want)
		})
	}
}
