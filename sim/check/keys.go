package check

import (
	"cmp"
	"fmt"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/history"
)

// incarnation identifies one process of a node. The number counts the node's starts, from 1.
type incarnation struct {
	node   string
	number int
}

func incarnationOf(e *history.Event) incarnation { return incarnation{e.Node, e.Incarnation} }

// String names the process in a message. It includes the number of the start only if a node of that name has run
// before.
func (i incarnation) String() string {
	if i.number <= 1 {
		return "node " + i.node
	}
	return fmt.Sprintf("node %s (start number %d)", i.node, i.number)
}

// searchLabel names a search in a message, as in `search "a" (group g, node m1)`.
type searchLabel struct {
	name        string
	group       string // the ID of the search's group; the code that runs the scenario replaces it with the name
	coordinator incarnation
}

func searchOf(e *history.Event) searchLabel { return searchLabel{e.Search, e.Group, incarnationOf(e)} }

func (l searchLabel) String() string {
	return fmt.Sprintf("search %q (group %s, %v)", l.name, l.group, l.coordinator)
}

// request identifies a search by its coordinating node and its name.
type request struct{ node, search string }

func requestOf(e *history.Event) request { return request{e.Node, e.Search} }

// lookUpInherited returns the value that a map has for a search. If it has none and the search is nested, as a
// terms lookup is, the function tries the outer search, which started it, and so on. Callers use it to find a
// search's user and roles, which nested searches inherit.
func lookUpInherited[V any](known map[request]V, r request) (v V, ok bool) {
	for {
		if v, ok = known[r]; ok {
			return v, true
		}
		outer, nested := coordinator.OuterName(r.search)
		if !nested {
			return v, false
		}
		r.search = outer
	}
}

// groupKey identifies a workload group, by its ID, on one process of a node.
type groupKey struct {
	incarnation
	group string
}

func compareRequests(a, b request) int {
	return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.search, b.search))
}

// entry returns the value of a key in a map, after adding a zero value if there is none.
func entry[K comparable, V any](m map[K]*V, key K) *V {
	v := m[key]
	if v == nil {
		v = new(V)
		m[key] = v
	}
	return v
}
