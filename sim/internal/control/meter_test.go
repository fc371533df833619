package control

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/internal/synctest"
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
