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
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/history"
)

// statesEqual checks that all nodes have the same cluster state under the same version number, and
// that they all have the same version once the cluster has recovered from its faults.
type statesEqual struct {
	findings
	mu sync.Mutex // Nodes call the method applying concurrently.
	// recent has each of the latest versions, as applied by the first node that reached it.
	recent map[uint64]NodeState
}

// recentVersions is how many cluster state versions are kept for comparing nodes with each other. It bounds memory.
// If a node skips ahead from a version that is no longer kept, [statesEqual.applying] cannot compare that node's
// previous state.
const recentVersions = 256

func (*statesEqual) reads() []probe.Step { return []probe.Step{history.ReplicaEvent} }

func (c *statesEqual) Observe(e *history.Event) {
	// A replica that finds that it has diverged stops. This is reported at once, because a restart
	// could repair its state before the final comparison.
	if e.Kind == history.ReplicaEvent && e.Detail == rarepath.Diverged {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.fail("a replica stopped because it has diverged from its leader", "%v at %v", incarnationOf(e), e.At)
	}
}

// applying is called when a node goes from one cluster state to the next. If the node skips
// versions, applying compares its previous state with another node's state of the same version.
//
// Other states are not compared here, because a wrong state normally stays wrong, and is found at
// the end of the run. But a node that skips versions may be installing a snapshot from the leader,
// which would overwrite the wrong state and hide the error.
func (c *statesEqual) applying(node string, previous, next *cluster.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	first, seen := c.recent[previous.Version()]
	if seen && first.State != previous && next.Version() > previous.Version()+1 {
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
	// Some states were compared during the run, but those few comparisons do not justify a pass without the final
	// comparison, which needs two nodes.
	case len(f.States) == 1 && c.exercised:
		c.notChecked("only one node is left")
	case len(f.States) == 1: // There is nothing to compare; see [Result.Idle].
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
	for i, listed := range changes {
		fields := differences("", decodedEntry(a.State, listed), decodedEntry(b.State, listed))
		changes[i] += " (" + strings.Join(fields, ", ") + ")"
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

// decodedEntry returns one entry of a cluster state as decoded JSON, or nil if the state does not
// have it. listed names the entry as [cluster.Diff] does, for example "group ID" or "settings".
func decodedEntry(s *cluster.State, listed string) (decoded any) {
	kind, key, _ := strings.Cut(listed, " ")
	byKind := map[string]any{
		"settings": s.Settings(),
		"group":    s.Group(key),
		"rule":     s.Rule(key),
		"index":    s.Index(key),
		"node":     s.Node(key),
	}
	text, _ := json.Marshal(byKind[kind]) // This cannot fail, since states are stored as JSON.
	_ = json.Unmarshal(text, &decoded)
	return decoded
}

// differences describes each field in which two decoded JSON values differ. path is the dotted name
// of the values within their entry, and is "" at the top.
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
		return []string{fmt.Sprintf("%s: %s vs %s", path, jsonText(a), jsonText(b))}
	}
	return found
}

func jsonText(v any) string {
	text, _ := json.Marshal(v) // This cannot fail for a string or for decoded JSON.
	return string(text)
}
