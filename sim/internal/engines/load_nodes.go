package engines

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// CheckLoadNodes returns [scenario.ValidationErrors] with an error for each load that is sent via a node which
// exists only after a join step. It is for the engines that run no steps, in which that node would never exist.
func (e Engine) CheckLoadNodes(f *scenario.File) error {
	initial := f.Filled().NodeNames()
	isJoinedLater := func(node string) bool {
		joins := func(s scenario.Step) bool { return s.Join != nil && s.Join.Node == node }
		return !slices.Contains(initial, node) && slices.ContainsFunc(f.Steps, joins)
	}
	var rejected scenario.ValidationErrors
	for _, l := range f.Load {
		named := slices.Concat([]string{l.Via.Word}, l.Via.Nodes, slices.Sorted(maps.Keys(l.Via.Weights)))
		if i := slices.IndexFunc(named, isJoinedLater); i >= 0 {
			rejected = append(rejected, f.ErrorAt("load."+l.Name+".via",
				"%s runs no steps, so %s never joins: add the node under cluster, or use another", e, named[i]))
		}
	}
	if rejected != nil {
		return rejected
	}
	return nil
}
