package check

import (
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// versionsForward checks how each node publishes cluster states. Version numbers must increase,
// although they may skip. Every listener must be notified of a version before the next one is
// published, and the listeners must always be notified in the same order.
type versionsForward struct {
	findings
	incarnations map[incarnation]*publication
}

// publication records how far one process of a node has got with its latest cluster state version.
type publication struct {
	version        uint64
	published      bool     // The node has published at least one version.
	notified       bool     // All listeners have been notified of the latest version.
	notifiedCount  int      // This many listeners have been notified of the latest version.
	listeners      []string // These are the listeners' names, in the order of their calls.
	listenersKnown bool     // The first version has been applied, so listeners is complete.
}

func newVersionsForward() *versionsForward {
	return &versionsForward{incarnations: map[incarnation]*publication{}}
}

func (*versionsForward) reads() []probe.Step {
	return []probe.Step{probe.ApplierPublished, probe.ApplierNotify, probe.ApplierNotified}
}

func (c *versionsForward) Observe(e *history.Event) {
	switch probe.Step(e.Kind) {
	case probe.ApplierPublished:
		c.publish(e, entry(c.incarnations, incarnationOf(e)))
	case probe.ApplierNotify:
		c.notify(e, entry(c.incarnations, incarnationOf(e)))
	case probe.ApplierNotified:
		c.end(e, entry(c.incarnations, incarnationOf(e)))
	}
}

func (c *versionsForward) publish(e *history.Event, p *publication) {
	c.exercised = true
	if p.published && e.Version <= p.version {
		c.fail("a node published an older cluster state version",
			"%v went from version %d to version %d at %v", incarnationOf(e), p.version, e.Version, e.At)
	}
	if p.published && !p.notified {
		c.fail("a listener skipped a version",
			"%v published version %d before all its listeners were notified of version %d, at %v",
			incarnationOf(e), e.Version, p.version, e.At)
	}
	p.version = e.Version
	p.published = true
	p.notified = false
	p.notifiedCount = 0
}

func (c *versionsForward) notify(e *history.Event, p *publication) {
	switch {
	case !p.published || e.Version != p.version || p.notified:
		c.fail("a listener was notified of a version that is not the published one",
			"%v notified listener %q of version %d, but had published version %d, at %v",
			incarnationOf(e), e.Listener, e.Version, p.version, e.At)
		return
	case !p.listenersKnown:
		p.listeners = append(p.listeners, e.Listener)
	case p.notifiedCount >= len(p.listeners) || p.listeners[p.notifiedCount] != e.Listener:
		c.fail("the order of listener notifications changed",
			"%v notified listener %q of version %d in position %d, but the earlier order was %q, at %v",
			incarnationOf(e), e.Listener, e.Version, p.notifiedCount+1, p.listeners, e.At)
	}
	p.notifiedCount++
}

func (c *versionsForward) end(e *history.Event, p *publication) {
	if !p.published || e.Version != p.version || p.notified || p.notifiedCount < len(p.listeners) {
		c.fail("a listener skipped a version",
			"%v reported version %d as applied, when it had published version %d and notified %d of its %d listeners, at %v",
			incarnationOf(e), e.Version, p.version, p.notifiedCount, len(p.listeners), e.At)
	}
	p.notified, p.listenersKnown = true, true
}

func (c *versionsForward) Finish(*Facts) Result {
	return c.result("no cluster state was published")
}
