package world

import (
	"fmt"
	"runtime"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/player"
)

// searchNames tells apart the searches that have the same X-Opaque-Id, [player.CommonOpaqueID]. A node
// names a search after that header, but the invariant checks need unique names. Giving the node unique
// names would hide every bug in which it assumes that a name identifies one search. So the node gets
// the common name, and searchNames restores the unique name in whatever the node reports.
//
// A coordinator reports the steps of a search on the goroutine that called it, which identifies the
// search. The owner of a shared bucket reports on another goroutine, so its grant or release is
// identified by the permit's ID. A search with the common ID must have no nested or cross-cluster
// search.
//
// The zero value is ready to use, and is safe for concurrent use.
type searchNames struct {
	mu       sync.Mutex
	running  map[uint64]runningSearch // The key is the ID of the search's goroutine.
	byPermit map[string]string        // This has the unique name of the search that requested each shared permit.
}

// runningSearch has the coordinator and the unique name of a search.
type runningSearch struct{ node, name string }

// begin records that the calling goroutine runs a search, until it calls end.
func (n *searchNames) begin(node, name string) (end func()) {
	id := goroutineID()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running == nil {
		n.running = map[uint64]runningSearch{}
		n.byPermit = map[string]string{}
	}
	n.running[id] = runningSearch{node, name}
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.running, id)
	}
}

// uniqueName returns the unique name of the search that the calling goroutine runs, given the name
// that the node has for it. If the goroutine runs no such search, it returns the given name and false.
func (n *searchNames) uniqueName(name string) (string, bool) {
	if name != player.CommonOpaqueID {
		return name, false
	}
	id := goroutineID()
	n.mu.Lock()
	defer n.mu.Unlock()
	if s, known := n.running[id]; known {
		return s.name, true
	}
	return name, false
}

// uniqueNameAt returns the unique name of the search for which the calling goroutine has reached the point in the
// node's code that e describes.
func (n *searchNames) uniqueNameAt(e *probe.Event) string {
	name, _ := n.uniqueName(e.Search)
	if name != player.CommonOpaqueID {
		return name
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if sender, known := n.byPermit[e.Values.Permit]; known {
		return sender
	}
	return name
}

// candidates returns the unique names of the searches for which the calling goroutine may be working.
// If the goroutine cannot be attributed to one search, those are all searches with the common ID on
// the node.
func (n *searchNames) candidates(node, name string) (names []string) {
	name, _ = n.uniqueName(name)
	if name != player.CommonOpaqueID {
		return []string{name}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.running {
		if s.node == node {
			names = append(names, s.name)
		}
	}
	slices.Sort(names)
	return names
}

// recordSender records that a search sends a message about its shared permit.
func (n *searchNames) recordSender(permit, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.byPermit[permit] = name
}

// goroutineID returns the ID of the calling goroutine, which Go shows only in a stack trace.
func goroutineID() (id uint64) {
	var header [32]byte
	if _, err := fmt.Sscanf(string(header[:runtime.Stack(header[:], false)]), "goroutine %d", &id); err != nil {
		panic(fmt.Sprintf("world: a stack trace begins with %q: %v", header, err))
	}
	return id
}
