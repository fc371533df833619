package rarepath

import (
	"fmt"
	"slices"
	"strings"
)

// These are the events that a replica reports. Each of the first four is a rare path in itself, and so is also a
// key of [Counts].
const (
	Installed             = "snapshot installed"
	InstalledOverConflict = "installed over a conflicting log"
	JoinedBySnapshot      = "join by snapshot"
	Compacted             = "compaction by bytes"

	Started       = "started"
	Elected       = "elected"
	SnapshotBegan = "storing a snapshot"
	SnapshotEnded = "done with the snapshot"
	Diverged      = "diverged"
)

// These rare paths are recognized from a sequence of events; see [Counter.Observe].
const (
	reelected        = "former leader elected again"
	killedInSnapshot = "kill during a snapshot"
)

func paths() []string {
	return []string{Installed, InstalledOverConflict, JoinedBySnapshot, Compacted, reelected, killedInSnapshot}
}

// Counts maps each rare code path, such as "snapshot installed", to the number of times that it was taken.
type Counts map[string]int

// Missed returns the paths that were never taken.
func (c Counts) Missed() []string {
	return slices.DeleteFunc(paths(), func(path string) bool { return c[path] > 0 })
}

// String lists every path with its count, as in "snapshot installed: 3".
func (c Counts) String() string {
	var parts []string
	for _, path := range paths() {
		parts = append(parts, fmt.Sprintf("%s: %d", path, c[path]))
	}
	return strings.Join(parts, ", ")
}

// Counter turns the events that the nodes of one cluster report into [Counts] of rare code paths. It remembers
// each node's earlier events, also across restarts.
type Counter struct {
	counts  Counts
	hasLed  map[string]bool // This has the nodes that have been the leader.
	storing map[string]int  // This counts the snapshots that each node is storing.
}

// NewCounter returns a counter that adds to counts.
func NewCounter(counts Counts) *Counter {
	return &Counter{counts: counts, hasLed: map[string]bool{}, storing: map[string]int{}}
}

// Observe counts the next event of a node.
func (c *Counter) Observe(node, event string) {
	switch event {
	case InstalledOverConflict, JoinedBySnapshot:
		c.counts[Installed]++
		c.counts[event]++
	case Installed, Compacted:
		c.counts[event]++
	case Elected:
		if c.hasLed[node] {
			c.counts[reelected]++
		}
		c.hasLed[node] = true
	case SnapshotBegan:
		c.storing[node]++
	case SnapshotEnded:
		c.storing[node]--
	case Started:
		if c.storing[node] > 0 {
			c.counts[killedInSnapshot]++
		}
		c.storing[node] = 0
	}
}
