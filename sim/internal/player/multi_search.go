package player

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// itemCounts counts how often each search of a multi-search is executed, so that a check can detect a
// search that ran twice. The searches all have the same request ID, so they are told apart by the
// [dispatch.Turn] that each has in its context.
type itemCounts struct {
	mu   sync.Mutex
	runs map[*dispatch.Turn]int
}

type itemCountsKey struct{}

// CountItem must be called whenever a coordinator begins a search. If the search is part of a
// multi-search that a scenario step sent, CountItem counts one execution of that search.
func CountItem(ctx context.Context) {
	if c, ok := ctx.Value(itemCountsKey{}).(*itemCounts); ok {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.runs[dispatch.TurnOf(ctx)]++
	}
}

// recordMultiSearch records how many searches of a finished multi-search were served, and how often
// each was executed. The invariant checks read these records at the end of the run.
func (p *Player) recordMultiSearch(s *scenario.Search, response *scenario.MultiAnswer, c *itemCounts) {
	m := check.MultiSearch{Node: response.Node, Name: s.ID, Items: s.Searches}
	for i := range response.Items {
		if response.Items[i].Status == http.StatusOK {
			m.Served++
		}
	}
	// Executions are counted through a value in the request's context. That value does not reach a
	// node over a real socket, so only a simulation has the counts.
	if !p.config.RealTime {
		c.mu.Lock()
		m.Runs = append([]int{}, slices.Sorted(maps.Values(c.runs))...)
		c.mu.Unlock()
	}
	p.verdicts.mu.Lock()
	defer p.verdicts.mu.Unlock()
	p.verdicts.multiSearches = append(p.verdicts.multiSearches, m)
}

// MultiSearches returns a record of each finished multi-search that a scenario step has sent.
func (p *Player) MultiSearches() []check.MultiSearch {
	p.verdicts.mu.Lock()
	defer p.verdicts.mu.Unlock()
	return slices.Clone(p.verdicts.multiSearches)
}
