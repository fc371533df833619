package observer

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/holders"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/wlm"
)

// TrackHolders makes the timeline say who held the permits when searches were throttled. The backend calls it
// before it starts any node, and must then tell the tracker what the nodes do. The function view returns the
// cluster as it is at that moment. TrackHolders returns nil in an exploration and in a run without loads, because
// neither has periods to explain.
func (o *Observer) TrackHolders(view func() holders.Cluster) *holders.Tracker {
	f := o.script.File
	if o.script.Explored || len(f.Load) == 0 {
		return nil
	}
	// Add the end of every load to the times at which a period may start (see [marks]). Whether a period does
	// start there is only known after the run.
	for i := range f.Load {
		o.changes.marks.add(time.Duration(f.Load[i].From) + lengthOf(f, &f.Load[i]))
	}
	for _, c := range o.loadChanges(nil) {
		o.changes.marks.add(c.from)
	}
	o.holders = holders.New(holders.Config{
		HolderOf: o.holderNames(), Charged: o.run.Charged, Cluster: view,
		MaySwallow: o.script.Switches.CountFailure == wlm.FailureSwallowsRejection,
	})
	return o.holders
}

// holderNames returns a function that finds the sender of a request by its ID. The sender is a load or a search
// step. A permit can outlive its request, so the function parses the ID instead of looking up the request; see
// [load.Request.ID].
func (o *Observer) holderNames() func(request string) (holder string, retry bool) {
	loads, steps := map[string]bool{}, map[string]bool{}
	for _, l := range o.script.File.Load {
		loads[l.Name] = true
	}
	for _, s := range o.script.File.Steps {
		if s.Search != nil {
			steps[s.Search.ID] = true
		}
	}
	return func(request string) (string, bool) {
		if steps[request] {
			return holders.StepPrefix + request, false
		}
		if name, retry, ok := searchname.CutLoad(request); ok && loads[name] {
			return name, retry
		}
		return holders.OtherHolder, false
	}
}

// attemptOf describes the current attempt of a load's request for the tracker of holders.
func (o *Observer) attemptOf(r *load.Request, principal *wlm.Principal) holders.Attempt {
	a := holders.Attempt{
		Segment:        o.changes.marks.latest(r.SentAt()),
		At:             o.run.Now(),
		Coordinator:    r.Node(),
		Principal:      principal,
		Index:          r.Index,
		Coordinators:   r.Coordinators(),
		FailedOverFrom: r.FailedOverFrom(),
	}
	if at, impatient := r.DisconnectsAt(); impatient {
		a.GivesUp = o.zero.Add(at)
	}
	return a
}

// endAttempt tells the tracker of holders how an attempt, or each item of a multi-search, has ended.
func (o *Observer) endAttempt(id string, response load.Response) {
	report := func(search string, r load.Response) {
		if r.Cause == outcome.FullPool {
			o.holders.SawRejected(search)
		} else if r.Partial {
			o.holders.SawPartial(search)
		}
	}
	if response.Items == nil {
		report(id, response)
	} else {
		for i, item := range *response.Items {
			report(searchname.Item(id, i), item)
		}
	}
	o.holders.End(id)
}
