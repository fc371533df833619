package throttlekey

// Key is a numeric key of a group's throttling. Its values are integers from 0 to the maximum of a Java int.
type Key struct {
	// Name is the key in the API, in scenarios and in results.
	Name string `json:"name"`
	// Label follows the value in a description of a group's limits, as in "10 per node".
	Label string `json:"label"`
	// Since310 is true if the key needs the API of OpenSearch 3.10. The profiles that model the earlier pull
	// requests reject it. Set it for every new key.
	Since310 bool `json:"-"`
	// Blocks is true if the key can make a search wait for the throttle's decision.
	Blocks bool `json:"-"`
}

// table lists the keys in the order in which they are validated and described.
var table = [...]Key{
	{Name: "node_limit", Label: "per node"},
	{Name: "shared_limit", Label: "shared", Since310: true, Blocks: true},
}

// Count is the number of keys.
const Count = len(table)

// All returns every key, always in the same order.
func All() [Count]Key { return table }

// Has reports whether there is a key with this name.
func Has(name string) bool {
	for i := range table {
		if table[i].Name == name {
			return true
		}
	}
	return false
}

// Field is the value that one struct has for a key, or a pointer to that value.
type Field[T any] struct {
	*Key
	Value T
}

// Fields pairs the fields of a struct with their keys, in the order of [All]. It has one parameter for
// each key, so that no caller compiles until it has a field for a new key.
func Fields[T any](nodeLimit, sharedLimit T) (fields [Count]Field[T]) {
	// The conversion does not compile if a key in table has no parameter here.
	values := [Count]T([...]T{nodeLimit, sharedLimit})
	for i := range fields {
		fields[i] = Field[T]{&table[i], values[i]}
	}
	return fields
}

// Copy sets each field of one struct to the converted value that another struct has for the same key.
func Copy[To, From any](to [Count]Field[*To], from [Count]Field[From], convert func(From) To) {
	for i := range to {
		*to[i].Value = convert(from[i].Value)
	}
}

// Same is the conversion for [Copy] between fields of one type.
func Same[T any](value T) T { return value }
