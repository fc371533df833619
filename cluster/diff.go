package cluster

import (
	"maps"
	"reflect"
	"slices"
)

// Diff names the parts in which two states differ. The result has "settings" if their settings differ,
// and "group ID", "rule ID", "index NAME" or "node NAME" for each one that was added, removed or
// changed. The states' versions and cluster IDs, deleted rules and any injected failure are not compared.
func Diff(a, b *State) []string {
	var names []string
	samePersistent := maps.Equal(a.settings.Persistent, b.settings.Persistent)
	sameTransient := maps.Equal(a.settings.Transient, b.settings.Transient)
	if !samePersistent || !sameTransient {
		names = append(names, "settings")
	}
	return slices.Concat(names, diff("group", a.groups, b.groups, groupKey), diff("rule", a.rules, b.rules, ruleKey),
		diff("index", a.indices, b.indices, indexKey), diff("node", a.nodes, b.nodes, nodeKey))
}

func diff[T any](kind string, a, b []*T, keyOf func(*T) string) (names []string) {
	for _, v := range slices.Concat(a, b) {
		key := keyOf(v)
		if !reflect.DeepEqual(find(a, key, keyOf), find(b, key, keyOf)) {
			names = append(names, kind+" "+key)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
