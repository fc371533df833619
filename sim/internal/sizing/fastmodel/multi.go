package fastmodel

import (
	"cmp"
	"net/http"
	"time"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/wlm"
)

// multiSearch is one attempt of an _msearch request, whose searches are called items. As on a real node,
// at most max_concurrent_searches items run concurrently, and the end of one starts the next.
type multiSearch struct {
	*request
	itemCount int
	items     []*search // These items have started, or are scheduled to start.
	// responses has the items' responses in the order in which the items ended. A real _msearch keeps the order of
	// the request, but that makes no difference here, because all items are the same search.
	responses []load.Response
	nextTurn  time.Duration // The next item must not start before this time.
	done      bool          // The client has received the response, or has given up.
}

func (m *multiSearch) start() {
	poolSize := datanode.Workers(m.file.Cluster.Processors)
	limit := cmp.Or(m.spec.MaxConcurrent, coordinator.ConcurrentSearches(m.state, poolSize))
	for range min(limit, m.itemCount) {
		m.startItem(m.class)
	}
}

// startItem schedules the next item. Items start at least one [dispatch.Tick] apart, so that they
// compete for permits in their order, as they do on a real node.
func (m *multiSearch) startItem(class *searchClass) {
	s := m.newSearch(class, searchname.Item(m.ID(), len(m.items)))
	s.multi = m
	m.items = append(m.items, s)
	at := max(m.now, m.nextTurn)
	m.nextTurn = at + dispatch.Tick
	m.after(at-m.now, eventFunc(func() {
		if !m.done {
			s.start()
		}
	}))
}

// afterItem records the response of an item that has ended and released its permit. It then starts
// the next item, or responds to the client if this was the last.
func (m *multiSearch) afterItem(s *search, response load.Response) {
	m.responses = append(m.responses, response)
	switch {
	case m.done:
	case len(m.responses) == m.itemCount:
		m.done = true
		m.endAttempt(load.Response{Status: http.StatusOK, Items: new(m.responses)})
	case len(m.items) == m.itemCount: // All items have started, and some are still running.
	case s.coordinator.throttle.Switches.MultiSearchTag == wlm.TagInherited:
		// With the switch value TagInherited, the next item gets the workload group of the item that has just
		// ended, unless the request's own header names a group.
		m.startItem(m.classWithHeader(cmp.Or(m.Group, s.class.groupName)))
	default:
		m.startItem(m.class)
	}
}

// disconnect handles a client that gives up. It cancels the running items, and the others never start.
func (m *multiSearch) disconnect() {
	if m.done {
		return
	}
	m.done = true
	m.endAttempt(load.Response{Disconnected: true})
	for _, s := range m.items {
		s.cancel()
	}
}
