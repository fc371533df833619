package size

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// This file has the two most common worst cases for which a limit is sized: one user sends all searches, and one
// node receives all searches. Such a worst case is called an assumption.
//
// An assumption only replaces what the scenario has guessed. A generated load with a named user keeps that user and
// its nodes, because the limit may be meant to restrain that very user. If an assumption leaves out such a load,
// its description for the user names the loads to which it does apply.

// assumesUsers reports whether the way in which a load's searches are spread over users is only a guess,
// and can affect a limit that is being sized.
func (q *Question) assumesUsers(l scenario.Load) bool {
	assumed := l.Users > 1 || q.imported().UsersAssumed && (l.Trace != "" || l.Users > 0)
	return assumed && slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool {
		usersMatter := g.By == cluster.ByUsername || !q.axes.onlyLimits()
		return q.sizesGroup(g.Name) && usersMatter && q.count.trafficTo(g.Name, l.Name).all > 0
	})
}

// hasOneMadeUpUser reports whether wlmsim import has put all of a load's searches under one made-up user, and that
// guess can affect a limit that is being sized (see [Question.assumesUsers]).
func (q *Question) hasOneMadeUpUser(l scenario.Load) bool {
	return q.users == usersMerged && l.Users <= 1 && q.assumesUsers(l)
}

// assumesNodes reports whether it is only a guess that a load spreads its searches evenly over the
// coordinators. It counts as a guess if the load's log names no nodes, or if its users are themselves a
// guess ([Question.assumesUsers]).
func (q *Question) assumesNodes(l scenario.Load) bool {
	words := []string{"", "random", scenario.All, scenario.ViaBalancer, scenario.ViaCoordinators, scenario.ViaData}
	spread := slices.Contains(words, l.Via.Word)
	return spread && (q.assumesUsers(l) || l.Trace != "" && q.hasDistortion(scenario.LogNodes))
}

// mergeUsers changes f as if a single user sent all searches of a load, so that they compete for the
// same permits. It does so for each load whose users are only a guess ([Question.assumesUsers]).
func (q *Question) mergeUsers(f *scenario.File) {
	for i, l := range f.Load {
		if !q.assumesUsers(l) {
			continue
		}
		f.Load[i].Users = min(l.Users, 1)
		for j, g := range f.Groups {
			if l.Trace != "" && g.By == cluster.ByUsername && q.sizesGroup(g.Name) {
				// Limiting the group as a whole has the same effect as a single user. Renaming the
				// logged users instead could change which rules match their searches.
				f.Groups[j].By = cluster.ByGroup
			}
		}
	}
}

// pinToOneNode changes f so that a load sends all its searches to one node, like a client that keeps
// its connections open. It does so for each load whose real coordinators are unknown.
//
// It finds those loads in the original scenario, q.file, because [Question.mergeUsers] may have changed f.
func (q *Question) pinToOneNode(f *scenario.File) {
	nodes, node := q.nodesUp(f), q.namedCoordinator()
	if !slices.Contains(nodes, node) {
		node = nodes[len(nodes)-1]
	}
	for i, l := range q.file.Load {
		if q.assumesNodes(l) {
			f.Load[i].Via = scenario.Via{Word: node}
		}
	}
}

func (q *Question) nodesUp(f *scenario.File) []string {
	return slices.DeleteFunc(f.NodeNames(), func(name string) bool { return name == q.options.Down })
}

// namedCoordinator returns the node to which [Question.pinToOneNode] should move the loads whose coordinators are
// unknown. It returns "" if the file suggests no node.
//
// It looks for a node that already receives all searches of a sized load ([Question.sizesLoad]), as with "via: d1".
// Moving more searches to that node is the worst case, provided that at least one of the loads to be moved can use
// it. If there are several such nodes, it prefers one whose load has guessed users. All loads with guessed users
// are sized as if they had the same user, so they compete for the same permits.
func (q *Question) namedCoordinator() (named string) {
	for _, node := range slices.Backward(q.nodesUp(q.file.Filled())) {
		usesOnlyNode := func(l scenario.Load) bool { return l.Via.Word == node && q.sizesLoad(l.Name) }
		canMoveThere := func(l scenario.Load) bool { return q.assumesNodes(l) && !listsOnlyOtherNodes(l.Via, node) }
		if !slices.ContainsFunc(q.file.Load, usesOnlyNode) || !slices.ContainsFunc(q.file.Load, canMoveThere) {
			continue
		}
		if slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return usesOnlyNode(l) && q.assumesUsers(l) }) {
			return node
		}
		named = cmp.Or(named, node)
	}
	return named
}

// listsOnlyOtherNodes reports whether a load's "via" setting lists nodes or their weights, and leaves out the given
// node.
func listsOnlyOtherNodes(via scenario.Via, node string) bool {
	listsNodes := len(via.Nodes)+len(via.Weights) > 0
	return listsNodes && !slices.Contains(via.Nodes, node) && via.Weights[node] == 0
}

// describeSingleUser returns the phrase for the assumption that one user sends all searches of the named loads.
func (q *Question) describeSingleUser(loads []string) string {
	isLeftOut := func(l scenario.Load) bool { return q.sizesLoad(l.Name) && !slices.Contains(loads, l.Name) }
	if slices.ContainsFunc(q.file.Load, isLeftOut) {
		return "a single busy user for " + describeLoads(loads)
	}
	return "a single busy user"
}

// describeSingleNode returns the phrase for the assumption that one node receives all searches of the named loads.
func (q *Question) describeSingleNode(loads []string) string {
	node := q.namedCoordinator()
	usesOtherNodes := func(l scenario.Load) bool {
		onNode := slices.Contains(loads, l.Name) || (node != "" && l.Via.Word == node)
		return q.sizesLoad(l.Name) && !onNode
	}
	switch {
	case !slices.ContainsFunc(q.file.Load, usesOtherNodes):
		return "a single coordinating node that receives all searches"
	case node == "":
		return "a single coordinating node for " + describeLoads(loads)
	}
	return fmt.Sprintf("node %s as the only coordinator of %s", node, describeLoads(loads))
}

// loadNames returns the names of the loads for which selected returns true, or nil if there is none.
func (q *Question) loadNames(selected func(scenario.Load) bool) (names []string) {
	for _, l := range q.file.Load {
		if selected(l) {
			names = append(names, l.Name)
		}
	}
	return names
}

// describeLoads returns a phrase such as: load "web" and load "app".
func describeLoads(names []string) string {
	var phrases []string
	for _, name := range names {
		phrases = append(phrases, fmt.Sprintf("load %q", name))
	}
	return joinWords(phrases, "and")
}
