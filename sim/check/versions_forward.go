package check

import (
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// versionsForward: a node's published version only increases, and every listener is
// notified of every version before the next one is published. The order of the
// listeners is always the same. A snapshot can skip versions.
type versionsForward struct {
	findings
	incarnations map[incarnation]*publication
}

// publication is the progress of an incarnation.
type publication struct {
	version       uint64
	published     bool     // there is a version
	notified      bool     // all listeners have been notified of it
	notifiedCount int      // number of listeners that have been notified of it
	listeners     []string // in their order
	complete      bool     // listeners is complete, after the first version
}

func newVersionsForward() *versionsForward {
	return &versionsForward{incarnations: map[incarnation]*publication{}}
}

func (c *versionsForward) Observe(e *history.Event) {
	switch probe.Step(e.Kind) {
	case probe.ApplierPublished:
		c.publish(e, c.publicationOf(e))
	case probe.ApplierNotify:
		c.notify(e, c.publicationOf(e))
	case probe.ApplierNotified:
		c.end(e, c.publicationOf(e))
	}
}

func (c *versionsForward) publicationOf(e *history.Event) *publication {
	p := c.incarnations[incarnationOf(e)]
	if p == nil {
		p = &publication{}
		c.incarnations[incarnationOf(e)] = p
	}
	return p
}

func (c *versionsForward) publish(e *history.Event, p *publication) {
	c.exercised = true
	if p.published && e.Version <= p.version {
		c.fail("a node published an older cluster state version", "%v: from %d to %d at %v", incarnationOf(e), p.version, e.Version, e.At)
	}
	if p.published && !p.notified {
		c.fail("a listener skipped a version", "%v: version %d was published before all listeners had %d, at %v", incarnationOf(e), e.Version, p.version, e.At)
	}
	p.version, p.published, p.notified, p.notifiedCount = e.Version, true, false, 0
}

func (c *versionsForward) notify(e *history.Event, p *publication) {
	switch {
	case !p.published || e.Version != p.version || p.notified:
		c.fail("a listener was notified of a version that is not the published one", "%v, listener %s: version %d, published %d, at %v", incarnationOf(e), e.Listener, e.Version, p.version, e.At)
		return
	case !p.complete:
		p.listeners = append(p.listeners, e.Listener)
	case p.notifiedCount == len(p.listeners) || p.listeners[p.notifiedCount] != e.Listener:
		c.fail("the order of listener notifications changed", "%v, listener %s: version %d, listener number %d of %q, at %v", incarnationOf(e), e.Listener, e.Version, p.notifiedCount+1, p.listeners, e.At)
	}
	p.notifiedCount++
}

func (c *versionsForward) end(e *history.Event, p *publication) {
	if !p.published || e.Version != p.version || p.notified || p.notifiedCount < len(p.listeners) {
		c.fail("a listener skipped a version", "%v: version %d was reported as applied, published %d, %d of %d listeners were notified, at %v", incarnationOf(e), e.Version, p.version, p.notifiedCount, len(p.listeners), e.At)
	}
	p.notified, p.complete = true, true
}

func (c *versionsForward) Finish(*Facts) Result {
	return c.result("no cluster state was published")
}
