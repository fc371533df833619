package script

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// AllNodes returns the names of the nodes of the scenario's local cluster, including those that its steps
// join, and of its remote clusters.
func AllNodes(f *scenario.File) []string {
	names := f.NodeNames()
	for _, name := range JoiningNodes(f) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, r := range f.Remotes {
		names = append(names, r.NodeNames()...)
	}
	return names
}

// JoiningNodes returns the node of each "join" step.
func JoiningNodes(f *scenario.File) (names []string) {
	for i := range f.Steps {
		if join := f.Steps[i].Join; join != nil {
			names = append(names, join.Node)
		}
	}
	return names
}
