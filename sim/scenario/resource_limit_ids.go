package scenario

import (
	"math"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// GroupOrderMatters reports whether the groups' limits on CPU or on memory add up to almost exactly 1. Whether a node
// accepts them may then depend on rounding, and so on the order of the groups' IDs.
func GroupOrderMatters(groups []cluster.Group) bool {
	const roundingBound = 1e-9 // This is far above the error of a hundred additions.
	var cpu, memory float64
	for i := range groups {
		cpu += groups[i].ResourceLimits["cpu"]
		memory += groups[i].ResourceLimits["memory"]
	}
	return math.Abs(cpu-1) < roundingBound || math.Abs(memory-1) < roundingBound
}

// ReorderGroupIDs swaps the IDs of a cluster's initial groups so that they sort like the names. That is the order in
// which validation has added up the groups' limits. It does nothing if the groups can be created with the IDs that
// they have, since other IDs would change the run's history.
func ReorderGroupIDs(groups []cluster.Group) {
	if CanCreateGroups(groups) {
		return
	}

	var names, ids []string
	for i := range groups {
		names = append(names, groups[i].Name)
		ids = append(ids, groups[i].ID)
	}
	slices.Sort(names)
	slices.Sort(ids)

	for i := range groups {
		groups[i].ID = ids[slices.Index(names, groups[i].Name)]
	}
}

// CanCreateGroups reports whether a new cluster accepts the groups' limits, one group after another.
func CanCreateGroups(groups []cluster.Group) bool {
	s := cluster.Empty()
	for i := range groups {
		next, err := createWith(s, &groups[i], groups[i].ResourceLimits)
		if err != nil {
			return false
		}
		s = next
	}
	return true
}

// createWith returns the state s with one more group. That group has g's name and ID, the given limits, and no
// other settings.
func createWith(s *cluster.State, g *cluster.Group, limits map[string]float64) (*cluster.State, error) {
	return cluster.Apply(s, &cluster.CreateGroup{Group: cluster.Group{ID: g.ID, Name: g.Name, ResourceLimits: limits}})
}
