package check

import (
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// contextsEnd checks that scrolls and points in time expire. Each of them keeps a search context
// open on data nodes. Once a context has been unused for its whole keep-alive time, no search may
// be able to use it. That time starts again whenever a search stops using the context.
type contextsEnd struct {
	findings
	contexts map[contextKey]readerContext
}

// contextKey identifies the context of a scroll or a point in time on one data node.
type contextKey struct {
	incarnation
	id string
}

type readerContext struct {
	keepAlive  time.Duration
	opener     string        // This is the name of the search that opened the context.
	users      int           // This many searches use the context now.
	releasedAt time.Duration // The last search stopped using the context at this time.
}

func newContextsEnd() *contextsEnd { return &contextsEnd{contexts: map[contextKey]readerContext{}} }

func (*contextsEnd) reads() []probe.Step {
	return []probe.Step{probe.ContextUsed, probe.ContextReleased}
}

func (c *contextsEnd) Observe(e *history.Event) {
	used := e.Kind == string(probe.ContextUsed)
	if !used && e.Kind != string(probe.ContextReleased) {
		return
	}

	step := e.StepValues()
	key := contextKey{incarnationOf(e), step.Context}
	reader, known := c.contexts[key]
	if !used {
		reader.users--
		reader.releasedAt = e.At
		c.contexts[key] = reader
		return
	}

	if !known {
		reader.opener = e.Search
	}
	// The search that opens a context sends one request per shard, and some can arrive much later
	// than the first. Each of these requests opens the context anew, so it is not an error if the
	// context had expired by then.
	opens := !known || e.Search == reader.opener && step.KeepAlive > 0
	c.exercised = c.exercised || !opens
	if idle := e.At - reader.releasedAt; !opens && reader.users == 0 && idle >= reader.keepAlive {
		c.fail("a scroll or point in time outlived its keep-alive",
			"%v still had context %s for search %q after %v without use, although its keep-alive is %v, at %v",
			key.incarnation, step.Context, e.Search, idle.String(), reader.keepAlive.String(), e.At)
	}

	// A search can extend the keep-alive, but never shortens it.
	reader.keepAlive = max(reader.keepAlive, step.KeepAlive)
	reader.users++
	c.contexts[key] = reader
}

func (c *contextsEnd) Finish(*Facts) Result {
	return c.result("no scroll or point in time was used after it was opened")
}
