package cluster

import (
	"maps"
	"reflect"
	"slices"
)

// Diff lists the differences between two states, except their versions:
// "settings", and "group ID" and the like for each entry that was added, removed
// or changed.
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
