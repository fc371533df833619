package world

import (
	"fmt"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// drainBound returns how long a request may take after the last fault has ended. A request that takes longer
// counts as hung, unless shards are still at work; see [world.WatchShards].
//
// The bound is a sum of three times. The first is [SettleBound]. The second is the time that a node needs for a
// full search queue plus the shard searches of the largest request, if each takes as long as the scenario's
// slowest search. The third is the [overheadPerShard] of all shards of that request, as if they were searched one
// by one.
func drainBound(p *player.Player) time.Duration {
	f := p.File()
	shardSearches := mostShardSearches(f)
	queueRounds := 2 + (f.Cluster.Queue+shardSearches)/f.Cluster.Workers
	for _, r := range f.Remotes {
		queueRounds = max(queueRounds, 2+(r.Cluster.Queue+shardSearches)/r.Cluster.Workers)
	}
	// Use floats, because these products can overflow a Duration.
	searching := float64(queueRounds) * float64(p.LongestSearch())
	overhead := float64(shardSearches) * float64(overheadPerShard(f))
	return SettleBound(f) + time.Duration(min(searching+overhead, float64(scenario.MaxRunLength)))
}

// overheadPerShard returns how long the search of one shard can spend on the network and in cluster.delays. A
// single delay that can last for [SettleBound] or longer is meant to simulate a hang, so it is not counted.
func overheadPerShard(f *scenario.File) time.Duration {
	const phases = 2 // A query and a fetch each have a request and a response.
	perPhase := 2 * slowestLatency(f)
	add := func(c *scenario.Cluster) {
		for _, delay := range c.Delays {
			if longest := time.Duration(delay.Max); longest < SettleBound(f) {
				perPhase += longest
			}
		}
	}
	add(&f.Cluster)
	for i := range f.Remotes {
		add(&f.Remotes[i].Cluster)
	}
	return phases * perPhase
}

// mostShardSearches returns how many shards the file's largest request searches, over all items of a multi-search.
func mostShardSearches(f *scenario.File) int {
	created := 0 // This counts the shards of indices that steps create. Assume that every request searches them too.
	for _, step := range f.Steps {
		if step.CreateIndex != nil {
			created += step.CreateIndex.Index.Shards
		}
	}
	most := 0
	consider := func(index string, items int) { most = max(most, (shardsOf(f, index)+created)*max(1, items)) }
	for i := range f.Load {
		consider(f.Load[i].Index, f.Load[i].Searches)
	}
	for _, step := range f.Steps {
		if s := step.Search; s != nil {
			consider(s.Index, s.Searches)
		}
	}
	return most
}

// shardsOf returns how many of the file's shards an index expression can match.
func shardsOf(f *scenario.File, expression string) int {
	shards := f.Cluster.Shards(expression)
	if strings.Contains(expression, ":") {
		for _, r := range f.Remotes {
			shards += r.Cluster.Shards("*")
		}
	}
	return shards
}

// overdueRequests returns the requests that have had no response for bound, oldest first. Newer requests, such as
// those of clients that are still retrying, are left out. The oldest pending request is always included, since a
// node can record a request a little later than its client has sent it.
func (w *world) overdueRequests(bound time.Duration) []history.Event {
	pending := w.record.pendingRequests()
	for i, e := range pending {
		if i > 0 && w.record.now()-e.At < bound {
			return pending[:i]
		}
	}
	return pending
}

// noteHang records that some requests have had no response for bound. It returns the error with which the
// invariant "settles" fails.
func (w *world) noteHang(pending []history.Event, bound time.Duration) error {
	w.hangsSince = w.firstSent(pending)
	err := fmt.Errorf("requests without a response within the bound of %v: %s", bound, w.listRequests(pending))
	if leaves := w.hungLeaves(); leaves != nil && len(pending) == 0 {
		err = leaves
	}
	if w.watch == nil {
		return err
	}
	err = fmt.Errorf("%w%s", err, w.watch.Waiters())
	w.goroutinesAtHang = w.watch.Goroutines()
	return err
}

// firstSent returns when the first of the requests was sent, measured from the scenario's time 0.
func (w *world) firstSent(requests []history.Event) (sent check.Time) {
	if len(requests) > 0 {
		sent.Elapsed, sent.Valid = w.fileClock.Convert(requests[0].At)
	}
	return sent
}

// maxListed is the highest number of pending requests that an error message lists.
const maxListed = 5

// listRequests describes the first few requests on one line, and says how many more there are.
func (w *world) listRequests(events []history.Event) string {
	var parts []string
	for _, e := range events[:min(len(events), maxListed)] {
		what := e.Detail
		if e.Kind == history.RequestSent {
			what = "search " + e.Search
		}
		parts = append(parts, fmt.Sprintf("%s, sent to %s at %s", what, e.Node, w.fileClock.Format(e.At)))
	}
	if len(events) > maxListed {
		parts = append(parts, fmt.Sprintf("and %d more", len(events)-maxListed))
	}
	return strings.Join(parts, "; ")
}
