package check

import (
	"slices"
)

// MultiSearch is a multi-search that has ended.
type MultiSearch struct {
	Node, Name string
	Items      int // in the request
	Served     int // items with status 200 in the response
	// Runs says, for each item that reached the coordinator, how often it did. It is nil if that
	// was not recorded.
	Runs []int
}

// multiSearchOnce: no item of a multi-search runs twice, and none is served without running. An
// item that fails need not have run: it can be invalid or cancelled.
type multiSearchOnce struct{ findings }

func (c *multiSearchOnce) Finish(f *Facts) Result {
	const values = "node %s, multi-search %s: %d items, %d served; runs of each item that ran: %v"
	for _, m := range f.MultiSearches {
		c.exercised = c.exercised || len(m.Runs) > 0
		switch {
		case m.Runs == nil:
			c.notChecked("the items of a multi-search cannot be told apart across a socket")
		case len(m.Runs) > m.Items || slices.ContainsFunc(m.Runs, func(n int) bool { return n > 1 }):
			c.fail("an item of a multi-search ran more than once", values, m.Node, m.Name, m.Items, m.Served, m.Runs)
		case len(m.Runs) < m.Served:
			c.fail("an item of a multi-search was served without running", values, m.Node, m.Name, m.Items, m.Served, m.Runs)
		}
	}
	return c.result("no item of a step's multi-search ran")
}
