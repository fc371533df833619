package check

import (
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// contextsEnd: no search finds the context of a scroll or a point in time after its
// keep-alive. The keep-alive starts again when a search that uses the context ends.
type contextsEnd struct {
	findings
	contexts map[contextOn]readerContext
}

// contextOn identifies the context of a scroll or a point in time on one data node.
type contextOn struct {
	incarnation
	id string
}

type readerContext struct {
	keepAlive time.Duration
	opener    string        // the first search
	users     int           // number of searches that use it
	released  time.Duration // when the last search ended
}

func newContextsEnd() *contextsEnd { return &contextsEnd{contexts: map[contextOn]readerContext{}} }

func (c *contextsEnd) Observe(e *history.Event) {
	used := e.Kind == string(probe.ContextUsed)
	if !used && e.Kind != string(probe.ContextReleased) {
		return
	}
	id, keepAlive, _ := strings.Cut(e.Detail, " ")
	key := contextOn{incarnationOf(e), id}
	x, known := c.contexts[key]
	if !used {
		x.users--
		x.released = e.At
		c.contexts[key] = x
		return
	}
	if !known {
		x.opener = e.Search
	}
	opens := !known || e.Search == x.opener && keepAlive != "" // its other shards can arrive much later
	c.exercised = c.exercised || !opens
	if idle := e.At - x.released; !opens && x.users == 0 && idle >= x.keepAlive {
		c.fail("a scroll or point in time outlived its keep-alive", "%v, context %s, search %s: unused for %v, keep-alive %v, at %v",
			key.incarnation, id, e.Search, idle, x.keepAlive, e.At)
	}
	if d, err := time.ParseDuration(keepAlive); err == nil {
		x.keepAlive = max(x.keepAlive, d) // a search never shortens it
	}
	x.users++
	c.contexts[key] = x
}

func (c *contextsEnd) Finish(*Facts) Result {
	return c.result("no scroll or point in time was used after it was opened")
}
