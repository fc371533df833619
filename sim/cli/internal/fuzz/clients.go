package fuzz

import (
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player"
)

// options returns the request options of a search. Each is drawn independently of the others and of
// the kind of search, since a bug can need any combination.
func (g *generator) options() string {
	return g.maybe(40, ", allow_partial: "+pick(g, "false", "false", "true")) +
		g.maybe(15, ", timeout: "+pick(g, "50ms", "2s")) +
		g.maybe(30, ", size: "+pick(g, "1", "3", "25"))
}

// newCommonID returns a new step ID for a search that is sent with the X-Opaque-Id [player.CommonOpaqueID].
func (w *episodeWriter) newCommonID() string { return player.CommonOpaqueID + "-" + w.newID() }

// newSearchID returns a new step ID for a search. If w.repeatsID is set, the ID makes the search use the same
// X-Opaque-Id as other searches. A search with lookups or remote indices must use newID instead, because the checks
// could not tell its parts from those of other searches.
func (w *episodeWriter) newSearchID() string {
	if w.repeatsID {
		return w.newCommonID()
	}
	return w.newID()
}

// twinSearches sends two equal searches through one node, and disconnects the client of one. The other search must
// be unaffected, even if the node lets the two searches share work.
func (w *episodeWriter) twinSearches(at time.Duration) {
	takes := w.upTo(100 * ms)
	fields := fmt.Sprintf("%s, via: %s, index: logs, takes: %v%s", w.sender(w.group), w.biasedNode(), takes, w.options())
	ids := []string{w.newSearchID(), w.newSearchID()}
	for _, id := range ids {
		w.step(at, "search: %s%s", id, fields)
	}
	w.step(at+w.upTo(takes+10*ms), "end: %s", pick(w.generator, ids...))
}

// overfillWithCommonID creates a group in an idle cluster, and sends one search more than the group admits, all
// with the same X-Opaque-Id. The checks can tell the shared permits of these searches apart only by the order of
// the messages. So the searches begin and end well apart from each other, even if a setting cancels them after 400
// ms.
func (w *episodeWriter) overfillWithCommonID() {
	const spacing = 160 * ms // 400 ms is 2.5 times this, so a cancellation falls midway between two starts.
	limits, capacity := w.limits()
	w.step(time.Second, "put_group: busy, %s", limits)
	w.now += 2 * time.Second
	via := w.anyNode()
	takes := time.Duration(capacity+1)*spacing + spacing/2
	for i := range capacity + 1 {
		w.step(time.Duration(i)*spacing, "search: %s%s, via: %s, index: other, takes: %v",
			w.newCommonID(), w.hotBucket("busy"), via, takes)
	}
	w.now += 2 * time.Second
}

// abandonContexts opens scrolls and points in time that no client closes. The first page of a scroll can run for
// longer than its keep-alive, or its client can disconnect. Meanwhile, other searches use the test's earlier scroll
// and point in time, which makes the data nodes look at their search contexts. These steps come late in a test, so
// that no later request frees a leaked context by chance.
func (w *episodeWriter) abandonContexts() {
	for range 1 + w.IntN(2) {
		id := w.newID()
		takes := pick(w.generator, 10*ms, 2*time.Second, 3*time.Second)
		w.step(w.upTo(200*ms), "search: %s, via: %s, index: logs, scroll: 1s, takes: %v%s",
			id, w.anyNode(), takes, w.options())
		if w.chance(30) {
			w.step(200*ms+w.upTo(takes), "end: %s", id)
		}
	}
	if w.chance(50) {
		id := w.newID()
		w.step(0, "open_pit: %s, via: %s, index: %s, keep_alive: 1s", id, w.anyNode(), pick(w.generator, "logs", alias))
	}
	for range 3 {
		w.step(w.upTo(3*time.Second), "search: %s, via: %s, %s",
			w.newID(), w.anyNode(), pick(w.generator, "page_of: scrolled", "pit: point"))
	}
}
