package overlay

import _ "embed"

//go:embed fine.go.txt
var fineInRuntime string

// fine returns the layer for the fine schedules of package interleave: random schedules that also preempt inside
// the standard library, and vary the order of maps. It edits the result of [isolation].
func fine() layer {
	added := map[string]string{
		"runtime/wlmsim_fine.go":          fineInRuntime,
		"context/wlmsim_fine.go":          fineInContext,
		"internal/runtime/maps/wlmsim.go": fineInMaps,
		"internal/sync/wlmsim.go":         fineInSyncMap,
		"os/wlmsim.go":                    fineInOS,
	}
	return layer{added, []source{
		{"internal/runtime/maps/table.go", []edit{
			{"it.entryOffset = rand()", "it.entryOffset = wlmsimMapOffset(typ.Key, m.dirLen > 0)", 1},
			{"it.dirOffset = rand()", "it.dirOffset = wlmsimMapOffset(nil, false)", 1},
		}},
		{"internal/sync/hashtriemap.go", []edit{before("if !yield(e.key, e.value) {", "wlmsimRangeOver(abi.TypeOf(e.key));")}},
		{"context/context.go", []edit{{"wlmsimOrdered(c.children)", "wlmsimShuffled(wlmsimOrdered(c.children))", 1}}},
		// Make each file operation a preemption point before it takes the file's internal lock. The scheduler of
		// package interleave does not track that lock, so it must not pause a goroutine that holds it.
		{"os/file_posix.go", []edit{
			after("checkValid(op string) error {", "wlmsimFileOp();"),
			after("func (f *File) Close() error {", "wlmsimFileOp();"),
		}},
		{"runtime/time.go", []edit{
			after("type timer struct {", "wlmsim wlmsimTimer;"),
			after(`t.trace("modify")`, "; wlmsimSetTimer(t, when)"),
			after("\tf(arg, seq, delay)", "; wlmsimFired(t, bubble)"),
			{"return t.stop()", "overtakes := wlmsimOvertakes(t); return t.stop() || overtakes", 1},
			{"return t.reset(when, period)", "overtakes := wlmsimOvertakes(t); return t.reset(when, period) || overtakes", 1},
		}},
	}}
}

const fineInContext = `package context

import _ "unsafe"

//go:linkname wlmsimOrder runtime.wlmsimOrder
func wlmsimOrder() uint64

// wlmsimShuffled keeps the order unless the schedule is fine.
func wlmsimShuffled(children []canceler) []canceler {
	for i := range len(children) - 1 {
		j := i + int(wlmsimOrder()%uint64(len(children)-i))
		children[i], children[j] = children[j], children[i]
	}
	return children
}
`

const fineInMaps = `package maps

import (
	"internal/abi"
	_ "unsafe"
)

//go:linkname wlmsimMapOffset runtime.wlmsimMapOffset
func wlmsimMapOffset(key *abi.Type, hashed bool) uint64
`

const fineInSyncMap = `package sync

import (
	"internal/abi"
	_ "unsafe"
)

//go:linkname wlmsimRangeOver runtime.wlmsimRangeOver
func wlmsimRangeOver(key *abi.Type)
`

const fineInOS = `package os

import _ "unsafe"

//go:linkname wlmsimFileOp runtime.wlmsimFileOp
func wlmsimFileOp()
`
