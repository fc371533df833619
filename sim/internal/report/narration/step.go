package narration

import (
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/result"
)

// WordsOf returns the words of a schedule's step. For the step in which a data node responds, it ignores the
// stored words. Earlier releases stored that the search gets a response there, although the data node has yet to
// send it.
func WordsOf(step *result.Step) string {
	if step.Kind == string(probe.DataNodeAnswer) && step.Words != "" {
		return (&history.Event{Kind: step.Kind, Node: step.Node}).Words()
	}
	return step.Words
}

// NestedSearchOf returns the name of the nested search that a schedule's step belongs to, or "". A nested search
// runs on the thread of its parent, so the step's thread does not tell the two apart.
func NestedSearchOf(step *result.Step) string {
	// Only the named steps of a node are considered, except for the proposal of a cluster state change. In a
	// proposal, and in the events of a client, the field Search can have the ID of a request that is not a search.
	kind := probe.Step(step.Kind)
	isOfSearch := kind.About() != "" && kind != probe.ClusterProposed
	if isOfSearch && searchname.IsNested(step.Search) {
		return step.Search
	}
	return ""
}
