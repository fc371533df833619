package noderoles

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// File is a scenario file. It is an interface because package scenario imports this one.
type File interface {
	NodeNames() []string
	RolesOf(node string) []cluster.Role
}

// Has reports whether a node has a role.
func Has(f File, node string, role cluster.Role) bool {
	return slices.Contains(f.RolesOf(node), role)
}

// NodesWith returns the initial nodes of the local cluster that have a role. The file's defaults must be
// filled in.
func NodesWith(f File, role cluster.Role) []string {
	return slices.DeleteFunc(f.NodeNames(), func(node string) bool { return !Has(f, node, role) })
}
