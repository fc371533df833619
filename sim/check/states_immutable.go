package check

// statesImmutable checks that a cluster state never changes after a node has published it. Each
// [Witness] watches the states of its own node, also after that node has crashed.
type statesImmutable struct{ modelCheck }

func (c *statesImmutable) Finish(f *Facts) Result {
	c.model.mu.Lock()
	defer c.model.mu.Unlock()
	for _, l := range f.Incarnations {
		if w := c.model.nodes[incarnation{l.Node, l.Number}]; w != nil {
			c.exercised = true
			if change := w.states.Change(); change != "" {
				c.fail("a published cluster state was modified instead of copied", "%v, %s", w.incarnation, change)
			}
		}
	}
	return c.result("the nodes' states were not recorded")
}
