package queue

import (
	"cmp"
	"net/http"
	"time"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/wlm"
)

// multiSearch is one attempt of a request with several searches. It follows the _msearch handler
// of package rest: a bounded number of items run, and the end of one starts the next.
type multiSearch struct {
	*request
	size      int
	items     []*search       // that have started, or wait for their turn
	responses []load.Response // in the order of their ends, since the items are identical
	nextTurn  time.Duration   // when the next item may begin; see [dispatch.Turn]
	over      bool            // the client has its response, or has given up
}

func (m *multiSearch) start() {
	limit := cmp.Or(m.spec.MaxConcurrent, coordinator.ConcurrentSearchesFor(m.state, datanode.Workers(m.file.Cluster.Processors)))
	for range min(limit, m.size) {
		m.startItem(m.kind)
	}
}

func (m *multiSearch) startItem(k *kind) {
	s := m.newSearch(k, load.ItemID(m.ID(), len(m.items)))
	s.multi = m
	m.items = append(m.items, s)
	at := max(m.now, m.nextTurn)
	m.nextTurn = at + dispatch.Tick
	m.after(at-m.now, action(func() {
		if !m.over {
			s.start()
		}
	}))
}

// itemEnded takes the response of an item, which has released its permit.
func (m *multiSearch) itemEnded(s *search, response load.Response) {
	m.responses = append(m.responses, response)
	switch {
	case m.over:
	case len(m.responses) == m.size:
		m.over = true
		m.answered(load.Response{Status: http.StatusOK, Items: new(m.responses)})
	case len(m.items) == m.size:
	case s.on.throttle.Switches.MultiSearchTag == wlm.TagInherited:
		m.startItem(m.kindWith(cmp.Or(m.Group, s.kind.groupName)))
	default:
		m.startItem(m.kind)
	}
}

// disconnect is the client giving up. Items that have not started never do.
func (m *multiSearch) disconnect() {
	if m.over {
		return
	}
	m.over = true
	m.answered(load.Response{Disconnected: true})
	for _, s := range m.items {
		s.cancel()
	}
}
