package overlay

import (
	"fmt"
	"strings"
)

// atomics returns the layer that reports each atomic operation to package interleave, which can then preempt a
// goroutine before the operation.
//
// Each function of sync/atomic, such as AddInt32, is renamed with the prefix Wlmsim. Its old name becomes a Go
// function that reports the operation and then calls the renamed function. But the compiler replaces calls of the
// old names with machine instructions, unless it is given -race or -d=ssa/intrinsics/off. A build without those
// flags therefore loses no speed, and does not report these calls. The methods of types such as atomic.Int32 are
// edited directly, so they report in every build.
func atomics() layer {
	declarations := func(times int) []edit { return []edit{{"\nfunc ", "\nfunc Wlmsim", times}} }
	raceAssembly := []edit{{"sync∕atomic·", "sync∕atomic·Wlmsim", 58}}
	return layer{map[string]string{"sync/atomic/wlmsim.go": hooksInAtomic + atomicFunctions()}, []source{
		{"sync/atomic/doc.go", append(declarations(25), edit{"//go:linknamestd ", "//go:linknamestd Wlmsim", 3})},
		{"sync/atomic/doc_32.go", declarations(14)},
		{"sync/atomic/doc_64.go", declarations(14)},
		{"sync/atomic/asm.s", []edit{{"\nTEXT ·", "\nTEXT ·Wlmsim", 36}}},
		{"runtime/race_amd64.s", raceAssembly},
		{"runtime/race_arm64.s", raceAssembly},
		{"runtime/race.go", []edit{{" sync/atomic.", " sync/atomic.Wlmsim", 33}}},
		{"runtime/atomic_pointer.go", []edit{{" sync/atomic.", " sync/atomic.Wlmsim", 6}}},
		// The compiler normally replaces this function, whose body only panics. With intrinsics turned off, a
		// package would inline that panic through crypto/subtle, so give the function a real body.
		{"crypto/internal/constanttime/constant_time.go", []edit{{`panic("unreachable; must be intrinsicified")`, "if b { return 1 }; return 0", 1}}},
		{"sync/atomic/type.go", []edit{
			{"(&x.v)", "(wlmsimRead(&x.v))", 7},
			{"(&x.v,", "(wlmsimWrite(&x.v),", 36},
			// Make the methods call the original functions, which now have the prefix Wlmsim and report nothing.
			// The compiler never replaces these three functions with instructions. So without this edit an
			// operation would be reported twice: by the method, and by the function that it calls.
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

// atomicFunctions returns the Go source of the replacements for AddInt32 and the other functions of sync/atomic.
// Each reports its operation, and then calls the renamed original.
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
		// Drop Add, And and Or, which pointers lack. Shortening the list is safe, because "Pointer" is the last
		// suffix.
		if suffix == "Pointer" {
			typeName, operations = "unsafe.Pointer", operations[:4]
		}
		for _, op := range operations {
			fill := strings.NewReplacer("T", typeName, "NAME", "Wlmsim"+op.verb+suffix)
			text += fmt.Sprintf("\nfunc %s%s%s\n", op.verb, suffix, fill.Replace(op.rest))
		}
	}
	return text
}
