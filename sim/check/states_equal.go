package check

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// statesEqual: when the cluster has settled, all nodes have equal states, and none has
// found earlier that it had diverged.
type statesEqual struct{ findings }

func (c *statesEqual) Name() scenario.Invariant { return scenario.StatesEqual }

func (c *statesEqual) Observe(e *history.Event) {
	if e.Kind == history.ReplicaEvent && e.Detail == rarepath.Diverged { // a restart could hide it
		c.fail("a replica stopped because it has diverged from its leader", "%v at %v", incarnationOf(e), e.At)
	}
}

func (c *statesEqual) Finish(f *Facts) Result {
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
	return c.result(c.Name(), "there is only one node")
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
