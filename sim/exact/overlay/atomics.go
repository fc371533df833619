package overlay

import (
	"fmt"
	"strings"
)

// atomics returns the layer that reports atomic operations.
//
// Each function of sync/atomic, such as AddInt32, is renamed with the prefix Wlmsim, and its old name
// becomes a Go function that reports. The compiler replaces calls of the old names with instructions,
// unless it is given -race or -d=ssa/intrinsics/off. Other builds therefore lose no speed, and their
// function-style atomics are invisible. Typed atomics report by themselves, in every build.
func atomics() layer {
	declarations := func(times int) []edit { return []edit{{"\nfunc ", "\nfunc Wlmsim", times}} }
	raceAssembly := []edit{{"sync∕atomic·", "sync∕atomic·Wlmsim", 58}}
	return layer{map[string]string{"sync/atomic/wlmsim.go": hooksInAtomic + atomicFunctions()}, []source{
		{"sync/atomic/doc.go", append(declarations(25), edit{"//go:linknamestd ", "//go:linknamestd Wlmsim", anyNumber})},
		{"sync/atomic/doc_32.go", declarations(14)},
		{"sync/atomic/doc_64.go", declarations(14)},
		{"sync/atomic/asm.s", []edit{{"\nTEXT ·", "\nTEXT ·Wlmsim", 36}}},
		{"runtime/race_amd64.s", raceAssembly},
		{"runtime/race_arm64.s", raceAssembly},
		{"runtime/race.go", []edit{{" sync/atomic.", " sync/atomic.Wlmsim", 33}}},
		{"runtime/atomic_pointer.go", []edit{{" sync/atomic.", " sync/atomic.Wlmsim", 6}}},
		// Without intrinsics, a package would inline this panic through crypto/subtle.
		{"crypto/internal/constanttime/constant_time.go", []edit{{`panic("unreachable; must be intrinsicified")`, "if b { return 1 }; return 0", 1}}},
		{"sync/atomic/type.go", []edit{
			{"(&x.v)", "(wlmsimRead(&x.v))", 7},
			{"(&x.v,", "(wlmsimWrite(&x.v),", 36},
			// No instruction replaces these, so they would report twice.
			{"StorePointer(", "WlmsimStorePointer(", 1},
			{"(SwapPointer(", "(WlmsimSwapPointer(", 1},
			{"CompareAndSwapPointer(", "WlmsimCompareAndSwapPointer(", 1},
		}},
		{"sync/atomic/value.go", []edit{
			after("Load() (val any) {", "wlmsimRead(v);"),
			after("Store(val any) {", "wlmsimWrite(v);"),
			after("Swap(new any) (old any) {", "wlmsimWrite(v);"),
			after("(swapped bool) {", "wlmsimWrite(v);"),
		}},
	}}
}

const hooksInAtomic = `package atomic

import "unsafe"

//go:noescape
func wlmsimOpOn(object unsafe.Pointer, kind byte)

func wlmsimRead[T any](p *T) *T  { wlmsimOpOn(unsafe.Pointer(p), 'r'); return p }
func wlmsimWrite[T any](p *T) *T { wlmsimOpOn(unsafe.Pointer(p), 'w'); return p }
`

// atomicFunctions returns the source of the functions that report.
func atomicFunctions() (text string) {
	operations := []struct{ verb, rest string }{
		{"Load", "(addr *T) T { return NAME(wlmsimRead(addr)) }"},
		{"Store", "(addr *T, val T) { NAME(wlmsimWrite(addr), val) }"},
		{"Swap", "(addr *T, new T) T { return NAME(wlmsimWrite(addr), new) }"},
		{"CompareAndSwap", "(addr *T, old, new T) bool { return NAME(wlmsimWrite(addr), old, new) }"},
		{"Add", "(addr *T, delta T) T { return NAME(wlmsimWrite(addr), delta) }"},
		{"And", "(addr *T, mask T) T { return NAME(wlmsimWrite(addr), mask) }"},
		{"Or", "(addr *T, mask T) T { return NAME(wlmsimWrite(addr), mask) }"},
	}
	for _, suffix := range []string{"Int32", "Int64", "Uint32", "Uint64", "Uintptr", "Pointer"} {
		typeName := strings.ToLower(suffix)
		if suffix == "Pointer" { // it is last, and has no arithmetic
			typeName, operations = "unsafe.Pointer", operations[:4]
		}
		for _, op := range operations {
			fill := strings.NewReplacer("T", typeName, "NAME", "Wlmsim"+op.verb+suffix)
			text += fmt.Sprintf("\nfunc %s%s%s\n", op.verb, suffix, fill.Replace(op.rest))
		}
	}
	return text
}
