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

// drainBound returns how long a request may take after the last fault. It is the sum of three times: [SettleBound];
// the time that a node needs for a full search queue and the shard searches of the largest request, if each takes as
// long as the scenario's slowest; and the time for that request's messages, if its shards are searched one by one.
func drainBound(p *player.Player) time.Duration {
	const messagesPerShard = 4 // A query and a fetch each have a request and a response.
	f := p.File()
	shardSearches := mostShardSearches(f)
	queueRounds := 2 + (f.Cluster.Queue+shardSearches)/f.Cluster.Workers
	for _, r := range f.Remotes {
		queueRounds = max(queueRounds, 2+(r.Cluster.Queue+shardSearches)/r.Cluster.Workers)
	}
	searching := time.Duration(queueRounds) * p.LongestSearch()
	traveling := time.Duration(messagesPerShard*shardSearches) * slowestLatency(f)
	return SettleBound(f) + searching + traveling
}

// mostShardSearches returns the number of shard searches if the file's largest multi-search covers every shard.
func mostShardSearches(f *scenario.File) int {
	shards, items := 0, 1
	for _, x := range f.Cluster.Indices {
		shards += x.Shards
	}
	for _, r := range f.Remotes {
		for _, x := range r.Cluster.Indices {
			shards += x.Shards
		}
	}
	for i := range f.Load {
		items = max(items, f.Load[i].Searches)
	}
	for _, step := range f.Steps {
		switch {
		case step.CreateIndex != nil:
			shards += step.CreateIndex.Index.Shards
		case step.Search != nil:
			items = max(items, step.Search.Searches)
		}
	}
	return shards * items
}

// overdueRequests returns the requests that have had no response for bound, oldest first. Other clients may still
// be retrying, and their requests are left out. The oldest is always included, since a node can record a request a
// little later than its client has sent it.
func (w *world) overdueRequests(bound time.Duration) []history.Event {
	pending := w.record.pendingRequests()
	for i, e := range pending {
		if i > 0 && w.record.now()-e.At < bound {
			return pending[:i]
		}
	}
	return pending
}

// noteHang records that some requests have no response after bound, and returns the error for settles.
func (w *world) noteHang(pending []history.Event, bound time.Duration) error {
	w.hangsSince = w.firstSent(pending)
	err := fmt.Errorf("requests without a response for %v: %s", bound, w.listRequests(pending))
	if w.watch == nil {
		return err
	}
	err = fmt.Errorf("%w%s", err, w.watch.Waiters())
	w.goroutinesAtHang = w.watch.Goroutines()
	return err
}

// firstSent returns the time of the file at which the first of some requests was sent.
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
