package explore

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/scenario"
	simworld "github.com/wlmsim/wlmsim/sim/world"
)

// maxThreads bounds the threads of an exploration. A set of threads is a uint64.
const maxThreads = 64

// noThread is the thread of events that belong to no thread.
const noThread = -1

// program is the compiled explore block of a file. All executions share it.
type program struct {
	file  *scenario.File
	world *simworld.Exploration
	alone bool // one node is explored without the rest of the cluster

	threads []string
	index   map[string]int
	actors  []actor
	owner   map[string]int // threads by ID of their requests
	holding []string       // IDs of the searches with hold: true
	cancels bool           // an action can cancel a search, which any later step of it may notice

	// Of a whole cluster.
	channels map[channel][]int // threads of each channel
	ofThread map[int]channel
	faulty   bool // there are faults other than transfers of the leadership
	time     int  // the thread [timeThread], or noThread

	observe, expect []*scenario.Program
}

// actor is a client that carries out its actions one after the other. Its index is the
// number of its thread.
type actor struct {
	actions  []scenario.Action
	together bool // its changes reach the node as one version
}

// compile compiles the explore block of a file whose defaults are filled in. It changes
// the block.
func compile(f *scenario.File) (*program, error) {
	e := f.Explore
	p := &program{
		file: f, alone: e.Node != "", index: map[string]int{}, owner: map[string]int{}, time: noThread,
		channels: map[channel][]int{}, ofThread: map[int]channel{},
	}
	for _, a := range e.Actors {
		p.add(a.Name)
		p.actors = append(p.actors, actor{a.Actions, slices.Contains(e.Together, a.Name)})
	}
	if p.alone {
		p.add(scenario.ApplierThread)
	} else {
		p.addCluster()
	}
	var faults []error
	add := func(to *[]*scenario.Program, e scenario.Expression, scope scenario.Scope) {
		one, err := f.Compile(e, scope)
		if err != nil {
			faults = append(faults, fmt.Errorf("expression %q: %w", e, err))
		}
		*to = append(*to, one)
	}
	for _, o := range e.Observe {
		add(&p.observe, o.Value, scenario.InExplore)
	}
	for i := range f.Expect {
		_, text := f.Expect[i].Word()
		add(&p.expect, text, scenario.InOutcome)
	}
	p.nameRequests("before", e.Before, noThread)
	for i, a := range e.Actors {
		p.nameRequests(a.Name, a.Actions, i)
	}
	var err error
	p.world, err = simworld.NewExploration(f)
	return p, errors.Join(append(faults, err)...)
}

func (p *program) add(thread string) int {
	p.index[thread] = len(p.threads)
	p.threads = append(p.threads, thread)
	return len(p.threads) - 1
}

// nameRequests gives an ID to each request without one, and maps the IDs to the thread.
// Events have the IDs.
func (p *program) nameRequests(owner string, actions []scenario.Action, thread int) {
	for i := range actions {
		a := &actions[i]
		p.cancels = p.cancels || a.End != nil
		r := a.Request()
		if r == nil {
			continue
		}
		if r.ID == "" {
			r.ID = fmt.Sprintf("%s.%d", owner, i+1)
		}
		p.owner[r.ID] = thread
		if a.Search != nil && a.Search.Hold {
			p.holding = append(p.holding, r.ID)
		}
	}
}

// threadOf returns the thread of an event: that of its request, the leader, or the
// applier of the node.
func (p *program) threadOf(node, request, kind string) int {
	if request != "" {
		id, _, _ := strings.Cut(request, "/") // of a nested search
		if thread, known := p.owner[id]; known {
			return thread
		}
		return noThread
	}
	name := scenario.ApplierThread
	switch {
	case kind == string(probe.ClusterProposed):
		name = leaderThread
	case !strings.HasPrefix(kind, "applier.") && !strings.HasPrefix(kind, "wlm.map_write"):
		return noThread
	case !p.alone || node != p.file.Explore.Node:
		name = node + "." + name
	}
	if thread, known := p.index[name]; known {
		return thread
	}
	return noThread
}
