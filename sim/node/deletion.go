package node

import "github.com/wlmsim/wlmsim/cluster"

// The HTTP API deletes several indices with one [cluster.ChangeAliases], because that command is atomic.

func deletesIndex(a cluster.AliasAction) bool { return a.Name == "" && a.Add == nil }

// checkDeletions fails if a command would delete an index through an alias. While the command was queued,
// an alias may have taken over the name of one of its indices, and the index behind that alias must stay.
func (n *Node) checkDeletions(c cluster.Command) error {
	change, ok := c.(*cluster.ChangeAliases)
	if !ok {
		return nil
	}
	state := n.replica.State()
	for _, a := range change.Actions {
		if deletesIndex(a) && state.Index(a.Index) == nil && state.Aliased(a.Index) != nil {
			return cluster.Errorf(cluster.IndexNotFound, "no such index [%s]", a.Index)
		}
	}
	return nil
}

// eventName names a command in an error for its client.
func eventName(c cluster.Command) string {
	change, ok := c.(*cluster.ChangeAliases)
	if !ok {
		return cluster.KindName(c)
	}
	for _, a := range change.Actions {
		if !deletesIndex(a) {
			return cluster.KindName(c)
		}
	}
	return cluster.KindName(&cluster.DeleteIndex{})
}
