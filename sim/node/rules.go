package node

// RefreshRules reloads the auto-tagging rules now, without waiting for the periodic refresh. Unlike the
// coordinator's method of this name, it tells the [Witness], which can then rule out the earlier rules.
func (n *Node) RefreshRules() { n.loadRules() }
