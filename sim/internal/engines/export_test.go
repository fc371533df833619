package engines

import (
	"reflect"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// KeysOf returns, by line, the keys of a file whose entries have the engine in a column.
func (e Engine) KeysOf(f *scenario.File, column func(Entry) Engine) map[int]string {
	keys := map[int]string{}
	walk(f, func(k Key) bool {
		entry := entryOf(k.Name)
		if column(entry)&e != 0 && !k.Value.IsZero() {
			keys[f.Line(k.Path)] = k.Path
			for i := 0; k.Value.Kind() == reflect.Slice && k.Name != "steps" && i < k.Value.Len(); i++ {
				keys[f.Line(k.Path+itemPath(k.Value.Index(i), i))] = k.Path
			}
		}
		return entry.Ignored&e == 0
	})
	return keys
}

// RejectedKeys returns the keys of a file that the table rejects, without the keys within them.
func (e Engine) RejectedKeys(f *scenario.File) (keys []Key) {
	walk(f, func(k Key) bool {
		entry := entryOf(k.Name)
		if entry.Rejected&e != 0 {
			keys = append(keys, k)
		}
		return (entry.Rejected|entry.Ignored)&e == 0
	})
	return keys
}

// AdviceFor returns the advice of a key's entry.
func AdviceFor(name string) string { return entryOf(name).Advice }
