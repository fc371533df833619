package node

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// The HTTP API deletes several indices with one [cluster.ChangeAliases], because that command is atomic.

func deletesIndex(a cluster.AliasAction) bool { return a.Name == "" && a.Add == nil }

// deletionCondition returns the condition under which a command deletes only the indices that it names, or nil if
// it needs none. ChangeAliases resolves names through aliases, and an alias may have taken over the name of an
// index since the request was read.
func deletionCondition(c cluster.Command) func(*cluster.State) error {
	change, ok := c.(*cluster.ChangeAliases)
	if !ok || !slices.ContainsFunc(change.Actions, deletesIndex) {
		return nil
	}
	return func(state *cluster.State) error {
		for _, a := range change.Actions {
			if deletesIndex(a) && followsAlias(state, a.Index) {
				return cluster.Errorf(cluster.IndexNotFound, "no such index [%s]", a.Index)
			}
		}
		return nil
	}
}

// followsAlias reports whether an index expression matches some index only through an alias.
func followsAlias(state *cluster.State, expression string) bool {
	indices, _ := state.MatchIndices(expression) // cluster.Apply reports a missing index.
	parts := strings.Split(cmp.Or(expression, "_all"), ",")
	for _, x := range indices {
		namesIndex := func(part string) bool { return part == "_all" || cluster.MatchPattern(part, x.Name) }
		if !slices.ContainsFunc(parts, namesIndex) {
			return true
		}
	}
	return false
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
