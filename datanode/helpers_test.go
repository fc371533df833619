package datanode_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// fixture is data node d1 in a cluster whose state can change. Index logs has four shards with one
// replica each, so d1 has them all: the primaries of 0 and 2, and the replicas of 1 and 3.
type fixture struct {
	*datanode.DataNode
	t     *testing.T
	state atomic.Pointer[cluster.State]
}

// inBubble runs a test on a fixture, and then lets the searches that are left end.
func inBubble(t *testing.T, c datanode.Config, test func(*testing.T, *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.state.Store(stateWith(t, "other", 1, cluster.ServiceTime{}))
		f.apply(&cluster.CreateIndex{Name: "logs", UUID: "first", Shards: 4, Replicas: 1})
		c.Node, c.States = "d1", f.state.Load
		f.DataNode = datanode.New(c)
		test(t, f)
		time.Sleep(24 * time.Hour)
	})
}

func (f *fixture) apply(commands ...cluster.Command) {
	for _, c := range commands {
		next, err := cluster.Apply(f.state.Load(), c)
		require.NoError(f.t, err)
		f.state.Store(next)
	}
}

func (f *fixture) set(key, value string) {
	change := cluster.SettingsChange{Transient: map[string]*string{key: &value}}
	f.apply(&cluster.PutSettings{SettingsChange: change})
}

// outcome is how a request has ended.
type outcome struct {
	*wire.SearchAnswer
	err  error
	took time.Duration
}

// start sends a request from node m1, and returns when it waits or has ended.
func (f *fixture) start(ctx context.Context, r *wire.SearchRequest) <-chan outcome {
	done, began := make(chan outcome, 1), time.Now()
	go func() {
		response, err := f.Search(ctx, "m1", r)
		done <- outcome{response, err, time.Since(began)}
	}()
	synctest.Wait()
	return done
}

// send waits for the response to a request.
func (f *fixture) send(r *wire.SearchRequest) outcome {
	o := <-f.start(f.t.Context(), r)
	require.NoError(f.t, o.err)
	return o
}

// occupy adds tasks that take one second each to the pool.
func (f *fixture) occupy(tasks int) {
	f.start(f.t.Context(), request("occupant", time.Second, make([]int, tasks)...))
}

// failures returns the kind of each shard's failure, or "" for none.
func (o outcome) failures() (kinds []cluster.Kind) {
	for _, shard := range o.Shards {
		var kind cluster.Kind
		if shard.Failure != nil {
			kind = shard.Failure.Kind
		}
		kinds = append(kinds, kind)
	}
	return kinds
}

func inPhase(phase wire.Phase, r *wire.SearchRequest) *wire.SearchRequest {
	r.Phase = phase
	return r
}

// opening returns a request that opens a scroll or a point in time for a minute.
func opening(phase wire.Phase, number uint64, shards ...int) *wire.SearchRequest {
	r := of(phase, number, shards...)
	r.Point, r.KeepAlive = phase == wire.OpenPoint, time.Minute
	return r
}

// inPoint returns a search of a point in time.
func inPoint(number uint64, shards ...int) *wire.SearchRequest {
	r := of(wire.Query, number, shards...)
	r.Point = true
	return r
}
