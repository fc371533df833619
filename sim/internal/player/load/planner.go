package load

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Planner makes plans for the loads of a file that run together. Each load normally has its own position in the
// round-robin and its own list of avoided nodes. All loads with [scenario.ViaBalancer] share one position and one
// list, as they would behind one real balancer. It is safe for concurrent use.
type Planner struct {
	file      *scenario.File
	rotations []*rotation // in the order of the loads
}

// NewPlanner returns the planner for a file with defaults filled in.
func NewPlanner(f *scenario.File) *Planner {
	p := &Planner{file: f}
	var shared *rotation
	for i := range f.Load {
		spec := &f.Load[i]
		switch {
		case spec.Via.Word != scenario.ViaBalancer:
			p.rotations = append(p.rotations, newRotation(spec))
		case shared == nil:
			shared = newRotation(spec)
			p.rotations = append(p.rotations, shared)
		default:
			shared.byNumber = false
			p.rotations = append(p.rotations, shared)
		}
	}
	return p
}

// Plan returns a plan for the file's load at the given index. A load that is repeated needs a new plan for each
// round. start is when the round begins, counted from the beginning of the first round.
//
// The avoided nodes carry over from one round to the next. The round-robin's position carries over too, unless a
// search's number still decides its node; see [rotation].
func (p *Planner) Plan(index int, seed uint64, start time.Duration) *Plan {
	plan := NewPlan(p.file, &p.file.Load[index], seed)
	plan.rotation = p.rotations[index]
	plan.start = start
	return plan
}

// NewPlans returns the plans of all loads of a file, for a run in which no load is repeated. down names a node
// that gets no searches, or is ""; see [Plan.markDown].
func NewPlans(f *scenario.File, seed uint64, down string) []*Plan {
	planner := NewPlanner(f)
	plans := make([]*Plan, len(f.Load))
	for i := range plans {
		plans[i] = planner.Plan(i, seed, 0)
		plans[i].markDown(down)
	}
	return plans
}

// Predictable reports whether [Plan.Node] gives the node of every attempt, whatever happens to other searches. In
// doubt, as for any load with retries, it returns false.
func (p *Plan) Predictable() bool {
	p.rotation.mu.Lock()
	defer p.rotation.mu.Unlock()
	return p.spec.Retry == nil && (p.rotation.byNumber || !p.via.takesTurns())
}
