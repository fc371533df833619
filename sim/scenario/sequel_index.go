package scenario

import "hash/fnv"

// nameIndex is an immutable map from names to values. nil is the empty map.
//
// Several goroutines of a Go test can read a [Sequel] while one extends it. An ordinary map would then need a lock,
// and one more lock would change the schedules that users have saved from package interleave.
//
// The index is a digital search tree: at depth n, bit n of a name's hash chooses the subtree. Adding a name copies
// only the nodes on its path.
type nameIndex[V any] struct {
	name     string
	value    V
	subtrees [2]*nameIndex[V]
}

// get returns the value of a name, or the zero value if the name is absent.
func (x *nameIndex[V]) get(name string) (value V) {
	for bits := hashOfName(name); x != nil; x, bits = x.subtrees[bits&1], bits>>1 {
		if x.name == name {
			return x.value
		}
	}
	return value
}

// with returns a copy of x in which name has the given value.
func (x *nameIndex[V]) with(name string, value V) *nameIndex[V] {
	root := x
	place := &root
	for bits := hashOfName(name); *place != nil; bits >>= 1 {
		copied := new(**place)
		*place = copied
		if copied.name == name {
			copied.value = value
			return root
		}
		place = &copied.subtrees[bits&1]
	}
	*place = &nameIndex[V]{name: name, value: value}
	return root
}

func hashOfName(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name))
	return h.Sum64()
}
