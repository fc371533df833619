package check

// statesImmutable checks that a cluster state never changes after a node has published it. The
// [Witness] in each node copies the contents of every state that the node applies, and the copies
// are later compared with the states.
type statesImmutable struct{ modelCheck }

func (c *statesImmutable) Finish(f *Facts) Result {
	c.model.mu.Lock()
	defer c.model.mu.Unlock()
	for _, final := range f.Incarnations {
		if w := c.model.nodes[incarnation{final.Node, final.Number}]; w != nil {
			c.exercised = true
			w.statesMu.Lock()
			change := w.states.Change()
			w.statesMu.Unlock()
			if change != "" {
				c.fail("a published cluster state was modified instead of copied", "%v, %s", w.incarnation, change)
			}
		}
	}
	return c.result("the nodes' states were not recorded")
}
