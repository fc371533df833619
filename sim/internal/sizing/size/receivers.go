package size

import (
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// In wlmsim run, a load without "via" takes turns among all nodes if the cluster has no coordinators. That includes
// the dedicated cluster managers, which real clients skip. Each of those would add permits, and so make the limit too
// low. So such a load is sized with a round-robin over the data nodes.

// redirectedLoads returns the positions of the loads of f that are sized with other nodes than wlmsim run uses, and
// the nodes that they are sized with. filled is f with its defaults filled in.
func redirectedLoads(f, filled *scenario.File) (loads []int, nodes []string) {
	nodes = filled.NodesWith(cluster.Data)
	if filled.Cluster.Coordinators > 0 || len(nodes) == len(filled.NodeNames()) {
		return nil, nil
	}
	for i, l := range f.Load {
		if l.Via.Word == "" && l.Via.Nodes == nil && l.Via.Weights == nil {
			loads = append(loads, i)
		}
	}
	return loads, nodes
}

// viaAssignments returns the assignments with which wlmsim run sends the loads of f to the nodes that were sized.
func viaAssignments(f *scenario.File) (assignments []string) {
	loads, nodes := redirectedLoads(f, f.Filled())
	for _, i := range loads {
		assignments = append(assignments, fmt.Sprintf("load.%s.via=[%s]", f.Load[i].Name, strings.Join(nodes, ",")))
	}
	return assignments
}

// describeRedirectedLoads returns the sentences that name the [redirectedLoads], or nil if there is none.
func (e *explanation) describeRedirectedLoads() []string {
	f := e.offered.file
	loads, nodes := redirectedLoads(f, f.Filled())
	if loads == nil {
		return nil
	}
	var names []string
	for _, i := range loads {
		names = append(names, fmt.Sprintf("load %q", f.Load[i].Name))
	}
	const most = 4 // The text names at most this many loads.
	if len(names) > most {
		names = append(names[:most-1], english.Count(len(names)-most+1, "more load"))
	}
	return []string{fmt.Sprintf("Real clients skip dedicated cluster managers, so the searches of %s go only to data nodes here. "+
		`For the same in wlmsim run, use the load setting "via: [%s]".`, english.Enumerate(names), strings.Join(nodes, ", "))}
}
