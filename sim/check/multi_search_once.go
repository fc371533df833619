package check

import (
	"slices"
)

// MultiSearch describes a multi-search request that has ended.
type MultiSearch struct {
	Node, Name string
	Items      int // Items is the number of searches in the request.
	Served     int // Served is the number of items with status 200 in the response.
	// Runs says how many times each item was run by the coordinator. Items that never ran have no
	// element. Runs is nil if this could not be recorded.
	Runs []int
}

// multiSearchOnce checks that no item of a multi-search runs twice, and that none is reported as
// successful without having run. It is correct for an item to fail without running, because it may
// have been invalid or cancelled.
type multiSearchOnce struct{ findings }

func (c *multiSearchOnce) Finish(f *Facts) Result {
	const format = "on node %s, multi-search %q had %d items, of which %d were served (runs of each item that ran: %v)"
	for _, m := range f.MultiSearches {
		c.exercised = c.exercised || len(m.Runs) > 0
		switch {
		case m.Runs == nil:
			c.notChecked("the items of a multi-search cannot be told apart across a socket")
		case len(m.Runs) > m.Items || slices.ContainsFunc(m.Runs, func(n int) bool { return n > 1 }):
			c.fail("an item of a multi-search ran more than once", format, m.Node, m.Name, m.Items, m.Served, m.Runs)
		case len(m.Runs) < m.Served:
			c.fail("an item of a multi-search was served without running",
				format, m.Node, m.Name, m.Items, m.Served, m.Runs)
		}
	}
	return c.result("no item of a step's multi-search ran")
}
