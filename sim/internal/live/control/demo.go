package control

import (
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// The groups of the live page's demonstrations have a mark, by which they are still known after a restart. A name
// would not do, since a user can copy it from the page. So they also have a CPU limit that nobody would choose.
const (
	DemoGroupPrefix = "wlmsim-demo"
	DemoCPULimit    = 0.00997
)

func isDemoGroup(g *cluster.Group) bool {
	return strings.HasPrefix(g.Name, DemoGroupPrefix) && g.ResourceLimits["cpu"] == DemoCPULimit
}

// DemoGroups returns the names of the groups that a demonstration has created, in the newest state that a node has
// published.
func (s *Status) DemoGroups() (names []string) {
	for _, g := range s.Newest().Groups {
		if g.Demo {
			names = append(names, g.Name)
		}
	}
	return names
}
