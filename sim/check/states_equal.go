package check

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/history"
)

// statesEqual: nodes have equal states under one version, and all have the same version when the
// cluster has settled.
type statesEqual struct {
	findings
	mu     sync.Mutex           // witnesses call applying concurrently
	recent map[uint64]NodeState // by version, as the first node applied it
}

// recentVersions bounds statesEqual.recent.
const recentVersions = 256

func (c *statesEqual) Observe(e *history.Event) {
	if e.Kind == history.ReplicaEvent && e.Detail == rarepath.Diverged { // a restart could hide it
		c.mu.Lock()
		defer c.mu.Unlock()
		c.fail("a replica stopped because it has diverged from its leader", "%v at %v", incarnationOf(e), e.At)
	}
}

// applying is called when a node goes from one state to the next. A wrong state stays wrong under
// later commands, so comparing every version would be wasted. Only a snapshot, which skips
// versions, can repair it before the end, so the state before each skip is compared.
func (c *statesEqual) applying(node string, previous, next *cluster.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if first, seen := c.recent[previous.Version()]; seen && first.State != previous && next.Version() > previous.Version()+1 {
		c.compare(first, NodeState{Node: node, State: previous})
	}
	if _, seen := c.recent[next.Version()]; !seen {
		c.recent[next.Version()] = NodeState{Node: node, State: next}
		delete(c.recent, next.Version()-recentVersions)
	}
}

func (c *statesEqual) Finish(f *Facts) Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case len(f.States) == 0:
		c.notChecked("the nodes' states were not read")
	case f.Settle == nil:
		c.notChecked("the run did not wait for the cluster to settle")
	case len(f.States) == 1:
		c.notChecked("there is only one node")
	case f.Settle.Err != nil:
		c.inconclusive("the cluster did not settle, so its states may differ: %v", f.Settle.Err)
	default:
		first := f.States[0]
		for _, other := range f.States[1:] {
			c.compare(first, other)
		}
	}
	return c.result("there is only one node")
}

func (c *statesEqual) compare(a, b NodeState) {
	c.exercised = true
	changes := cluster.Diff(a.State, b.State)
	for i, entry := range changes {
		changes[i] += " (" + strings.Join(differences("", entryOf(a.State, entry), entryOf(b.State, entry)), ", ") + ")"
	}
	if changes == nil {
		if a.State.Version() == b.State.Version() {
			return
		}
		changes = []string{"only the version"}
	}
	c.fail("two nodes have different states", "%s has version %d, %s has version %d; differences: %s",
		a.Node, a.State.Version(), b.Node, b.State.Version(), strings.Join(changes, ", "))
}

// entryOf returns what [cluster.Diff] has listed, as decoded JSON. It is nil if the state lacks it.
func entryOf(s *cluster.State, entry string) (decoded any) {
	kind, key, _ := strings.Cut(entry, " ")
	byKind := map[string]any{"settings": s.Settings(), "group": s.Group(key), "rule": s.Rule(key), "index": s.Index(key), "node": s.Node(key)}
	text, _ := json.Marshal(byKind[kind]) // states are stored as JSON
	_ = json.Unmarshal(text, &decoded)
	return decoded
}

// differences lists the fields below path in which two decoded JSON values differ.
func differences(path string, a, b any) (found []string) {
	first, isObject := a.(map[string]any)
	second, alsoObject := b.(map[string]any)
	switch {
	case reflect.DeepEqual(a, b):
	case isObject && alsoObject:
		fields := maps.Clone(first)
		maps.Copy(fields, second)
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			found = append(found, differences(strings.TrimPrefix(path+"."+name, "."), first[name], second[name])...)
		}
	case path == "" && isObject:
		return []string{"only on the first"}
	case path == "":
		return []string{"only on the second"}
	default:
		return []string{fmt.Sprintf("%s: %s vs %s", path, printed(a), printed(b))}
	}
	return found
}

func printed(v any) string {
	text, _ := json.Marshal(v) // it was decoded from JSON
	return string(text)
}
