package expression

import (
	"errors"
	"slices"

	"github.com/expr-lang/expr/ast"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/spelling"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
)

// groupVar is the name of the hidden function to which state.NODE.groups.NAME is compiled. The name contains a dot,
// so no expression can call the function directly. The groups are not a field of [NodeState], because a map would
// make that type unusable with ==.
const groupVar = "state.groups"

// groupUsage is the usage example for error messages.
const groupUsage = "state.NODE.groups.NAME.node_limit"

// groupState is the throttling of a group, as one node has published it.
type groupState struct {
	NodeLimit   int    `expr:"node_limit"`   // 0 if the group has no such limit
	SharedLimit int    `expr:"shared_limit"` // 0 if the group has no such limit
	By          string `expr:"by"`           // "group" if the whole group shares one bucket, or has no limit
	Queue       int    `expr:"queue"`        // the size of the request queue, or 0 if the group has none
}

// groupState is the function that an expression calls under the name [groupVar]. It returns a group's throttling
// from the cluster state that a node has published.
func (e Env) groupState(node, name string) (groupState, error) {
	if e.Group == nil {
		return groupState{}, errors.New("the groups of a node cannot be read here")
	}
	group, err := e.Group(node, name)
	if err != nil {
		return groupState{}, err
	}
	if group == nil {
		return groupState{}, Absent{"node " + node + " has no group " + name}
	}
	s := groupState{By: string(cluster.ByGroup), Queue: group.Queue.Size()}
	throttlekey.Copy(throttlekey.Fields(&s.NodeLimit, &s.SharedLimit), throttlekey.Fields(group.Throttling.Limits()), throttlekey.Same)
	if group.Throttling != nil {
		s.By = string(group.Throttling.Dimension())
	}
	return s, nil
}

// groupPath rewrites state.d1.groups.g to a call of [groupVar], and reports an unknown group. By then,
// [resolver.path] has turned state.d1 into state("d1").
func (r *resolver) groupPath(node *ast.Node, n *ast.MemberNode) {
	if fieldName(n.Node) != "groups" {
		return
	}
	state, isCall := n.Node.(*ast.MemberNode).Node.(*ast.CallNode)
	if !isCall || metricRootOf(state.Callee) != "state" {
		return
	}
	if name, literal := n.Property.(*ast.StringNode); literal && !slices.Contains(r.groups, name.Value) {
		r.errorAt(n.Property, "%s", spelling.Unknown("group", name.Value, r.groups))
	}
	arguments := append(slices.Clone(state.Arguments), n.Property)
	ast.Patch(node, &ast.CallNode{Callee: &ast.IdentifierNode{Value: groupVar}, Arguments: arguments})
}
