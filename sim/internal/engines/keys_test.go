// All tests of this package are external. They import every engine, and the engines import this
// package, so a single internal test file would make Go compile all engines a second time.

package engines_test

import (
	"reflect"

	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// keysInColumn returns, by line, the keys of a file whose entries have the engine in a column.
func keysInColumn(e engines.Engine, f *scenario.File, column func(engines.Entry) engines.Engine) map[int]string {
	keys := map[int]string{}
	engines.Walk(f, func(k engines.Key) bool {
		entry := engines.EntryOf(k.Name)
		if column(entry)&e != 0 && !k.Value.IsZero() {
			keys[f.Line(k.Path)] = k.Path
			for i := 0; k.Value.Kind() == reflect.Slice && k.Name != "steps" && i < k.Value.Len(); i++ {
				keys[f.Line(k.Path+engines.ItemPath(k.Value.Index(i), i))] = k.Path
			}
		}
		return entry.Ignored&e == 0
	})
	return keys
}

// rejectedKeys returns the keys of a file that the table rejects, without the keys within them.
func rejectedKeys(e engines.Engine, f *scenario.File) (keys []engines.Key) {
	engines.Walk(f, func(k engines.Key) bool {
		entry := engines.EntryOf(k.Name)
		if entry.Rejected&e != 0 {
			keys = append(keys, k)
		}
		return (entry.Rejected|entry.Ignored)&e == 0
	})
	return keys
}
