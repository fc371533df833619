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
func (t *timeline) newCommonID() string { return player.CommonOpaqueID + "-" + t.newID() }

// newSearchID returns the id of a search, which shares its X-Opaque-Id if the test's clients repeat
// theirs. A search with lookups or remote indices must use newID instead, because the checks could
// not tell its parts from those of other searches.
func (t *timeline) newSearchID() string {
	if t.repeatsID {
		return t.newCommonID()
	}
	return t.newID()
}

// twinSearches sends two equal searches through one node, and disconnects the client of one. The
// other must not notice, even if the node lets them share work.
func (t *timeline) twinSearches(at time.Duration) {
	takes := t.upTo(100 * ms)
	fields := fmt.Sprintf("%s, via: %s, index: logs, takes: %v%s", t.sender(t.group), t.biasedNode(), takes, t.options())
	ids := []string{t.newSearchID(), t.newSearchID()}
	for _, id := range ids {
		t.step(at, "search: %s%s", id, fields)
	}
	t.step(at+t.upTo(takes+10*ms), "end: %s", pick(t.generator, ids...))
}

// overfillWithCommonID sends an idle cluster more searches with one X-Opaque-Id than a new group
// admits. They begin and end well apart, also if a setting cancels them after 400 ms, because the
// checks tell their shared permits apart by the order of the messages.
func (t *timeline) overfillWithCommonID() {
	const spacing = 160 * ms // 400 ms is 2.5 times this, so a cancellation falls midway between two starts.
	limits, capacity := t.limits()
	t.step(time.Second, "put_group: busy, %s", limits)
	t.now += 2 * time.Second
	via := t.anyNode()
	takes := time.Duration(capacity+1)*spacing + spacing/2
	for i := range capacity + 1 {
		t.step(time.Duration(i)*spacing, "search: %s%s, via: %s, index: other, takes: %v",
			t.newCommonID(), t.hotBucket("busy"), via, takes)
	}
	t.now += 2 * time.Second
}

// abandonContexts opens scrolls and points in time that no client closes. A first page can outlast
// its keep-alive or lose its client, while other requests make the data nodes look at their contexts.
// This comes late in a test, so that no later request cleans up by chance.
func (t *timeline) abandonContexts() {
	for range 1 + t.IntN(2) {
		id := t.newID()
		takes := pick(t.generator, 10*ms, 2*time.Second, 3*time.Second)
		t.step(t.upTo(200*ms), "search: %s, via: %s, index: logs, scroll: 1s, takes: %v%s",
			id, t.anyNode(), takes, t.options())
		if t.chance(30) {
			t.step(200*ms+t.upTo(takes), "end: %s", id)
		}
	}
	if t.chance(50) {
		id := t.newID()
		t.step(0, "open_pit: %s, via: %s, index: %s, keep_alive: 1s", id, t.anyNode(), pick(t.generator, "logs", alias))
	}
	for range 3 {
		t.step(t.upTo(3*time.Second), "search: %s, via: %s, %s",
			t.newID(), t.anyNode(), pick(t.generator, "page_of: scrolled", "pit: point"))
	}
}
