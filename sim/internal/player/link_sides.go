package player

import (
	"errors"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// EmptyRest says why a "link" step has no links.
const EmptyRest = "rest is empty, since every node is on another side"

// ResolveSides returns the node names on each side of a "link" step. resolve returns the nodes that a name or a word
// such as "leader" stands for now. "rest" stands for those of all that are on no other side.
//
// A node must not be on two sides. Earlier releases allowed one exception, which stays: a file may put a bucket's
// owner on one side, and the alias of the owner's remote cluster on a later side. That is only rejected if the owner
// is the first node of that cluster.
func ResolveSides(
	f *scenario.File, sides []scenario.Side, all []string, resolve func(word string) ([]string, error),
) ([][]string, error) {
	var named []string
	lists := make([][]string, len(sides))
	for i, s := range sides {
		words := s.Nodes
		if s.Word != "" && s.Word != scenario.Rest {
			words = []string{s.Word}
		}
		for _, word := range words {
			nodes, err := resolve(word)
			if err != nil {
				return nil, err
			}
			twice := slices.IndexFunc(nodes, func(node string) bool { return slices.Contains(named, node) })
			isAlias := slices.ContainsFunc(f.Remotes, func(r scenario.Remote) bool { return r.Alias == word })
			if twice == 0 || (twice > 0 && !isAlias) {
				return nil, errors.New(nodes[twice] + " is currently the leader or the owner, so it is on two sides")
			}
			named, lists[i] = append(named, nodes...), append(lists[i], nodes...)
		}
	}

	// "rest" comes last, because it depends on all other sides.
	for i, s := range sides {
		if s.Word != scenario.Rest {
			continue
		}
		for _, node := range all {
			if !slices.Contains(named, node) && !slices.Contains(lists[i], node) {
				lists[i] = append(lists[i], node)
			}
		}
	}
	return lists, nil
}

// LinksBetween returns every (sender, receiver) pair of nodes that are on different sides. Each
// side is a list of node names. If oneWay is true, the sender's side must come before the
// receiver's in sides.
func LinksBetween(sides [][]string, oneWay bool) map[[2]string]bool {
	links := map[[2]string]bool{}
	for i, a := range sides {
		for j, b := range sides {
			if i == j || oneWay && j < i {
				continue
			}
			for _, from := range a {
				for _, to := range b {
					links[[2]string{from, to}] = true
				}
			}
		}
	}
	return links
}
