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

// itemCounts counts how often each item of a multi-search runs. The items have the same ID, but
// each has its own turn.
type itemCounts struct {
	mu   sync.Mutex
	runs map[*dispatch.Turn]int
}

type itemCountsKey struct{}

// CountItem records that a search reaches its coordinator, if it is an item of a step's multi-search.
func CountItem(ctx context.Context) {
	if c, ok := ctx.Value(itemCountsKey{}).(*itemCounts); ok {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.runs[dispatch.TurnOf(ctx)]++
	}
}

// recordMultiSearch records a multi-search that has ended.
func (p *Player) recordMultiSearch(s *scenario.Search, response *scenario.MultiAnswer, c *itemCounts) {
	m := check.MultiSearch{Node: response.Node, Name: s.ID, Items: s.Searches}
	for i := range response.Items {
		if response.Items[i].Status == http.StatusOK {
			m.Served++
		}
	}
	if !p.config.RealTime { // a context does not cross a socket
		c.mu.Lock()
		m.Runs = append([]int{}, slices.Sorted(maps.Values(c.runs))...)
		c.mu.Unlock()
	}
	p.verdicts.mu.Lock()
	defer p.verdicts.mu.Unlock()
	p.verdicts.multiSearches = append(p.verdicts.multiSearches, m)
}

// MultiSearches returns the multi-searches of steps that have ended.
func (p *Player) MultiSearches() []check.MultiSearch {
	p.verdicts.mu.Lock()
	defer p.verdicts.mu.Unlock()
	return slices.Clone(p.verdicts.multiSearches)
}
