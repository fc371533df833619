package world

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// front is between a node's HTTP handler and the node. It records the changes of groups
// for the checks, and the searches that no step or load records.
type front struct {
	rest.Cluster
	search      rest.Searcher
	incarnation *incarnation

	mu      sync.Mutex
	running map[string]bool // names of the searches in progress
}

// wrap puts a front between the HTTP handler and the node.
func (l *incarnation) wrap(c rest.Cluster, s rest.Searcher) (rest.Cluster, rest.Searcher) {
	l.front = &front{Cluster: c, search: s, incarnation: l, running: map[string]bool{}}
	return l.front, l.front
}

// Propose implements [rest.Cluster]. It derives the IDs of new groups and
// indices from their names, so that a search can name a group that is still being
// created.
func (f *front) Propose(ctx context.Context, c cluster.Command) (*rest.Result, error) {
	w, call := f.incarnation.m.w, f.incarnation.m.w.record.now()
	switch c := c.(type) {
	case *cluster.CreateGroup:
		c.Group.ID = w.IDs.NewGroup(c.Group.Name)
	case *cluster.CreateIndex:
		c.UUID = w.IDs.Next("index", c.Name)
	}
	result, err := f.Cluster.Propose(ctx, c)
	operation := check.Operation{Node: f.incarnation.m.name, Command: c, Err: err}
	if result != nil {
		operation.Group = result.Group
	}
	if deleted, ok := c.(*cluster.DeleteGroup); ok && err == nil {
		w.SawGroup(deleted.Name, nil)
	} else if operation.Group != nil {
		w.SawGroup(operation.Group.Name, operation.Group)
	}
	mayHaveHappened := err == nil || unknown(err)
	switch c := c.(type) {
	case *cluster.CreateGroup:
		if !mayHaveHappened {
			w.IDs.ForgetGroup(c.Group.Name, c.Group.ID)
		}
		w.record.operation(call, operation)
	case *cluster.UpdateGroup, *cluster.DeleteGroup:
		w.record.operation(call, operation)
	case *cluster.CreateRule:
		if mayHaveHappened {
			w.IDs.SetRule(c.Rule.Description, c.Rule.ID)
		}
	}
	return result, err
}

// Groups implements [rest.Cluster].
func (f *front) Groups(ctx context.Context) ([]*cluster.Group, error) {
	call := f.incarnation.m.w.record.now()
	groups, err := f.Cluster.Groups(ctx)
	f.incarnation.m.w.record.operation(call, check.Operation{Node: f.incarnation.m.name, Groups: groups, Err: err})
	return groups, err
}

// Search implements [rest.Searcher]. It gives the search a name that no other search in
// progress has.
func (f *front) Search(ctx context.Context, r coordinator.Request) (*coordinator.Response, error) {
	item := dispatch.TurnOf(ctx)
	if player.Recorded(ctx) && item == nil {
		return f.search.Search(ctx, r)
	}
	w, node := f.incarnation.m.w, f.incarnation.m.name
	player.CountItem(ctx)
	tally := &w.Tally
	if player.Recorded(ctx) { // an item of a load's multi-search, which its client counts
		r.ID, tally = load.ItemID(r.ID, item.Number), &load.Tally{}
	}
	if r.Alias != "" { // a leg of a search that its own cluster counts
		r.ID, tally = r.ID+"@"+r.Alias, &load.Tally{}
	}
	r.ID = f.uniqueName(r.ID)
	defer f.forget(r.ID)
	p, _ := wlm.PrincipalFrom(ctx)
	sent := time.Now()
	tally.Send()
	w.event(history.Event{Kind: history.RequestSent, Node: node, Search: r.ID, Detail: w.Principals.Hash(p)})
	response, err := f.search.Search(ctx, r)
	answer := explain(err)
	left := ctx.Err() != nil
	if left || f.incarnation.isGone() {
		answer = scenario.Answer{}
	}
	missing := 0
	if response != nil {
		missing = response.Shards.Failed + len(response.SkippedClusters)
	}
	tally.Add(load.OutcomeOf(answer, missing, left), 1, time.Since(sent))
	w.event(history.Event{Kind: history.RequestAnswered, Node: node, Search: r.ID, Status: answer.Status, Detail: answer.Error.Type})
	return response, err
}

// uniqueName returns a name for a search: the ID from its client, with a number if that
// is in use.
func (f *front) uniqueName(id string) string {
	if id == "" {
		return f.incarnation.m.w.IDs.Next("search", f.incarnation.m.name)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	name := id
	for n := 2; f.running[name]; n++ {
		name = id + "#" + strconv.Itoa(n)
	}
	f.running[name] = true
	return name
}

func (f *front) forget(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.running, name)
}

// unknown reports whether a write may have happened despite its error.
func unknown(err error) bool {
	return cluster.KindOf(err) == cluster.OutcomeUnknown || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}
