package coordinator

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/internal/preempt"
)

// call is one request to one data node and its outcome.
type call struct {
	node    string
	request wire.SearchRequest
	others  []string // further nodes with a copy of its only shard
	answer  *wire.SearchAnswer
	failure *cluster.Error // of every shard of the request; nil: the answer is valid
}

// shardFailure returns the failure of a call for one shard, or nil.
func (k *call) shardFailure() *cluster.Error {
	if k.failure != nil || len(k.request.Shards) == 0 {
		return k.failure
	}
	return k.answer.Shards[0].Failure
}

// fan is the calls of one phase of a search. Only the search's goroutine changes it.
type fan struct {
	*search
	limit    int // of calls to a node at a time; 0: none
	links    map[string]*link
	answered chan *call
	deferred []deferral // in the order of this node's queue
}

// link is the calls of a fan to one node.
type link struct {
	ctx    context.Context // ends if the node is silent
	giveUp context.CancelFunc
	dispatch.Window[*call]
}

// deferral is a call that counts as active until a task in this node's queue has had its turn.
type deferral struct {
	node string
	turn <-chan int
}

// fanOut makes calls, at most limit at a time to a node, and returns them in the order of
// their answers. A shard that fails is asked for at once on the next node with a copy. fanOut
// fails only if ctx has ended.
func (s *search) fanOut(ctx context.Context, calls []*call, limit int) (ended []*call, err error) {
	f := &fan{search: s, links: make(map[string]*link, min(len(calls), 16)), answered: make(chan *call, len(calls))}
	f.limit = dispatch.Limit(len(calls), limit)
	defer func() {
		for _, l := range f.links {
			if l.giveUp != nil {
				l.giveUp()
			}
		}
	}()
	for _, k := range calls {
		f.add(ctx, k)
	}
	if len(calls) > 0 && calls[0].request.Phase.Searches() {
		s.reportStep(probe.FannedOut)
	}
	ended = make([]*call, 0, len(calls))
	for len(ended) < len(calls) {
		k := f.await(ctx)
		local := k.node == s.c.config.Node
		if s.behind = 0; local && k.failure == nil {
			s.behind = k.answer.Queue
		}
		if k.shardFailure() != nil && dispatch.FailsOver(len(k.others), k.timedOut()) {
			f.add(ctx, &call{node: k.others[0], request: k.request, others: k.others[1:]})
		} else {
			ended = append(ended, k)
		}
		if f.limit == 0 || len(ended) == len(calls) {
			continue
		}
		if turn := s.c.config.Pool.Defer(local, k.shardFailure()); turn != nil {
			f.deferred = append(f.deferred, deferral{k.node, turn})
		} else {
			f.sendNext(k.node, s.behind)
		}
	}
	return ended, ctx.Err()
}

// await returns the next call that ends. Meanwhile it sends those whose turn comes.
func (f *fan) await(ctx context.Context) *call {
	for ; len(f.deferred) > 0; f.deferred = f.deferred[1:] {
		select {
		case k := <-f.answered:
			return k
		case behind := <-f.deferred[0].turn:
			f.sendNext(f.deferred[0].node, behind)
		case <-ctx.Done():
			f.sendNext(f.deferred[0].node, 0)
		}
	}
	return <-f.answered
}

// add sends a call, or lets it wait if its node has too many.
func (f *fan) add(ctx context.Context, k *call) {
	l := f.links[k.node]
	if l == nil {
		l = &link{}
		l.ctx = ctx
		if k.request.Timeout != 0 { // only watch gives up on a node
			l.ctx, l.giveUp = context.WithCancel(ctx)
		}
		f.links[k.node] = l
	}
	if !l.Add(k, f.limit) {
		return
	}
	k.request.Behind = 0
	preempt.Go(func() { f.send(l, k) })
}

// sendNext gives the place of a call that has ended to the next one for its node.
func (f *fan) sendNext(node string, behind int) {
	l := f.links[node]
	k, ok := l.Next()
	if !ok {
		return
	}
	if k.request.Behind = 0; node == f.c.config.Node {
		k.request.Behind = behind
	}
	if l.ctx.Err() != nil {
		k.failure = errSilent(node)
		f.answered <- k
		return
	}
	preempt.Go(func() { f.send(l, k) })
}

// send makes a call.
func (f *fan) send(l *link, k *call) {
	defer func() { f.answered <- k }()
	defer f.watch(l, k)()
	sent := time.Now()
	f.c.copies.Pending(k.node, len(k.request.Shards))
	defer f.c.copies.Pending(k.node, -len(k.request.Shards))
	f.ask(l.ctx, k)
	if k.request.Phase.Searches() && k.shardFailure() == nil {
		f.c.copies.Answered(k.node, time.Since(sent), k.answer)
	}
}

// ask sets the outcome of a call. If Peers.Search panics, the shards of the request fail.
func (s *search) ask(ctx context.Context, k *call) {
	defer func() {
		if v := recover(); v != nil {
			s.c.logPanic("a request to a data node", s.name, v)
		}
	}()
	k.failure = errPanicked // unless Peers.Search returns
	answer, err := s.sendCall(ctx, k)
	k.answer, k.failure = answer, nil
	if err != nil && ctx.Err() != nil {
		k.failure = errSilent(k.node)
	} else if err != nil {
		k.failure = failureOf(k.node, err)
	} else if why := invalid(&k.request, answer); why != nil {
		k.failure = cluster.Errorf(wire.BadAnswer, "[%s] sent an invalid response: %v", k.node, why)
	}
}
