package main

import (
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// sources has the declarations of each package of the module example.com/m, by directory.
// Its go.mod replaces the module example.com/lib by the directory lib.
type sources map[string]string

// inA returns a module with only package a.
func inA(declarations string) sources { return sources{"a": declarations} }

// with returns a copy in which one package is added or replaced.
func (s sources) with(dir, declarations string) sources {
	changed := maps.Clone(s)
	changed[dir] = declarations
	return changed
}

func writeModule(t *testing.T, packages sources) string {
	const goMod = "module example.com/m\ngo 1.26\nrequire example.com/lib v0.0.0\nreplace example.com/lib => ./lib\n"
	files := fstest.MapFS{
		"go.mod":     {Data: []byte(goMod)},
		"lib/go.mod": {Data: []byte("module example.com/lib\ngo 1.26\n")},
	}
	for dir, declarations := range packages.with("stable", "const Stable = 1") {
		files[dir+"/x.go"] = &fstest.MapFile{Data: []byte("package " + path.Base(dir) + "; " + declarations)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

// release adds each version of a module to a new API file, and returns its path.
func release(t *testing.T, versions ...sources) string {
	file := filepath.Join(t.TempDir(), "api.txt")
	for _, version := range versions {
		if err := run(io.Discard, true, writeModule(t, version), file); err != nil {
			t.Fatal(err)
		}
	}
	return file
}

type change struct {
	name          string
	before, after sources
	want          string // a part of the error; empty if the change is compatible
}

func checkChanges(t *testing.T, changes []change) {
	for _, c := range changes {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			err := run(io.Discard, false, writeModule(t, c.after), release(t, c.before))
			switch {
			case c.want == "" && err != nil:
				t.Errorf("got %v, want no error", err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
				t.Errorf("got error %v, want %q", err, c.want)
			}
		})
	}
}

func TestIncompatibleChangesFail(t *testing.T) {
	checkChanges(t, []change{
		{"name removed", inA("func F() {}; func G() {}"), inA("func G() {}"), "removed: m/a.F func"},
		{"package removed", inA("var V int"), sources{}, "removed: m/a.V var"},
		{"type renamed", inA("type T int; var V T"), inA("type U int; var V U"), "removed: m/a.T type"},
		{"parameter added", inA("func F() {}"), inA("func F(int) {}"), "now: m/a.F func: func(int)"},
		{"result added", inA("func F() {}"), inA("func F() (e error) { return }"), "changed: m/a.F func"},
		{"no longer variadic", inA("func F(...int) {}"), inA("func F([]int) {}"), "changed: m/a.F func: func(...int)"},
		{"parameter of another type",
			inA("type T int; type U int; func F(T) {}"), inA("type T int; type U int; func F(U) {}"), "changed: m/a.F func"},
		{"channel direction", inA("var V chan int"), inA("var V <-chan int"), "changed: m/a.V var"},
		{"array length", inA("var V [2]int"), inA("var V [3]int"), "changed: m/a.V var"},
		{"map key", inA("var V map[int]int"), inA("var V map[string]int"), "changed: m/a.V var"},
		{"variable becomes function", inA("var F func()"), inA("func F() {}"), "removed: m/a.F var"},
		{"constant becomes variable", inA("const C = 1"), inA("var C = 1"), "removed: m/a.C const"},
		{"constant's value", inA("const C = 1"), inA("const C = 2"), "changed: m/a.C const: untyped int = 1"},
		{"constant's type", inA("const C = 1"), inA("const C int = 1"), "changed: m/a.C const"},
		{"constant that looks like a type", inA(`const C = "a m/a.t"`), inA(`const C = "a m/a.u"`), "changed: m/a.C const"},
		{"end of a long constant",
			inA(`const C = "` + strings.Repeat("x", 200) + `"`), inA(`const C = "` + strings.Repeat("x", 201) + `"`), "changed"},
		{"underlying type", inA("type T int"), inA("type T string"), "changed: m/a.T is: int"},
		{"struct becomes interface", inA("type T struct{}"), inA("type T interface{}"), "changed: m/a.T is: struct"},
		{"alias becomes its own type", inA("type T int; type A = T"), inA("type T int; type A T"), "changed: m/a.A type"},

		{"no longer comparable", inA("type T struct{ N int }"), inA("type T struct{ N int; s []int }"), "removed: m/a.T comparable"},
		{"no longer comparable, indirectly",
			inA("type T struct{ u u }; type u struct{}"), inA("type T struct{ u u }; type u struct{ f func() }"), "m/a.T comparable"},
		{"field removed", inA("type T struct{ N int }"), inA("type T struct{ n int }"), "removed: m/a.T field N"},
		{"field's type", inA("type T struct{ N int }"), inA("type T struct{ N int64 }"), "changed: m/a.T field N"},
		{"field becomes promoted",
			inA("type T struct{ N int }"), inA("type T struct{ e }; type e struct{ N int }"), "removed: m/a.T field N"},
		{"promoted field removed",
			inA("type T struct{ *e }; type e struct{ N int }"), inA("type T struct{ *e }; type e struct{}"), "promoted-field N"},
		{"promoted field becomes ambiguous",
			inA("type T struct{ e }; type e struct{ N int }"), inA("type T struct{ e; f }; type e struct{ N int }; type f e"),
			"removed: m/a.T promoted-field N"},
		{"field added to an unnamed struct", inA("var V struct{ N int }"), inA("var V struct{ N, M int }"), "changed: m/a.V"},
		{"tag in an unnamed struct", inA("var V struct{ N int }"), inA(`var V struct{ N int "tag" }`), "changed: m/a.V"},

		{"method removed", inA("type T int; func (*T) M() {}"), inA("type T int"), "removed: m/a.T pointer-method M"},
		{"method's signature", inA("type T int; func (T) M() {}"), inA("type T int; func (T) M(int) {}"), "changed: m/a.T method M"},
		{"receiver becomes pointer", inA("type T int; func (T) M() {}"), inA("type T int; func (*T) M() {}"), "removed: m/a.T method M"},
		{"promoted method removed", inA("type T struct{ error }"), inA("type T struct{ err error }"), "removed: m/a.T method Error"},

		{"interface method added", inA("type I interface{ M() }"), inA("type I interface{ M(); N() }"), "m/a.I implemented-by: {M, N}"},
		{"interface method embedded", inA("type I interface{}"), inA("type I interface{ error }"), "m/a.I implemented-by: {Error}"},
		{"interface sealed", inA("type I interface{ M() }"), inA("type I interface{ M(); m() }"), "removed: m/a.I implemented-by"},
		{"sealed interface loses a method", inA("type I interface{ M(); m() }"), inA("type I interface{ m() }"), "m/a.I method M"},
		{"method added to an unnamed interface", inA("var V interface{ M() }"), inA("var V interface{ M(); N() }"), "changed: m/a.V"},
		{"sealed interface no longer implemented",
			inA("type I interface{ m() }; type T int; func (T) m() {}"), inA("type I interface{ m() }; type T int"),
			"removed: m/a.T implements m/a.I"},

		{"type parameter added", inA("type T[A any] int"), inA("type T[A, B any] int"), "changed: m/a.T type"},
		{"constraint", inA("func F[A any]() {}"), inA("func F[A comparable]() {}"), "changed: m/a.F func"},
		{"type parameters swapped", inA("func F[A, B any](A) {}"), inA("func F[A, B any](B) {}"), "changed: m/a.F func"},
		{"type argument", inA("type T[A any] int; var V T[int]"), inA("type T[A any] int; var V T[bool]"), "changed: m/a.V var"},
		{"generic method",
			inA("type T[A any] int; func (T[A]) M(A) {}"), inA("type T[A any] int; func (T[A]) M(*A) {}"), "m/a.T method M"},
	})
}

// These are the rules that golang.org/x/exp/apidiff lacks.
func TestStricterRules(t *testing.T) {
	checkChanges(t, []change{
		{"wider number", inA("type T int32"), inA("type T int64"), "changed: m/a.T is"},
		{"channel loses its direction", inA("type T <-chan int"), inA("type T chan int"), "changed: m/a.T is"},
		{"type set", inA("func F[A int | string]() {}"), inA("func F[A int]() {}"), "changed: m/a.F func"},
		{"named type set", inA("type C interface{ ~int }"), inA("type C interface{ int }"), "changed: m/a.C is"},
	})
}

func TestCompatibleChangesPass(t *testing.T) {
	checkChanges(t, []change{
		{name: "names added", before: inA("type T int"), after: sources{"a": "type T int; func (T) M() {}; var V T", "b": "var V int"}},
		{name: "parameters renamed", before: inA("var F func(a func(b int)) (c int)"), after: inA("var F func(x func(int)) int")},
		{name: "type parameters renamed",
			before: inA("type T[A any] struct{ V A }; func (T[A]) M(A) {}; func F[A any](A) {}"),
			after:  inA("type T[B any] struct{ V B }; func (T[C]) M(C) {}; func F[D any](D) {}")},
		{name: "other spelling", before: inA("var V func(byte, rune, interface{})"), after: inA("type b = uint8; var V func(b, int32, any)")},
		{name: "function becomes variable", before: inA("func F(int) {}"), after: inA("var F func(int)")},
		{name: "fields added, moved and tagged", before: inA("type T struct{ A, B int }"), after: inA(`type T struct{ C, B, A, d int "tag" }`)},
		{name: "slice added beside a slice", before: inA("type T struct{ A []int }"), after: inA("type T struct{ A, B []int }")},
		{name: "promoted field becomes direct", before: inA("type T struct{ e }; type e struct{ N int }"), after: inA("type T struct{ N int }")},
		{name: "method becomes promoted",
			before: inA("type T struct{}; func (T) M() {}"), after: inA("type T struct{ e }; type e int; func (e) M() {}")},
		{name: "receiver becomes value", before: inA("type T int; func (*T) M() {}"), after: inA("type T int; func (T) M() {}")},
		{name: "sealed interface grows", before: inA("type I interface{ m() }"), after: inA("type I interface{ m(); N() }")},
		{name: "interface split", before: inA("type I interface{ A(); B() }"), after: inA("type I interface{ B(); j }; type j interface{ A() }")},
		{name: "recursive types", before: inA("type T struct{ *T; N []T }"), after: inA("type T struct{ *T; N, M []T }")},
		{name: "private code removed", before: sources{"main": "func main() {}; func F() {}", "internal/i": "var V int"}, after: sources{}},
	})
}

func TestTypesAreFollowedWhenTheyMove(t *testing.T) {
	exported := sources{"a": "type T struct{ N int }; func (T) M() {}", "b": `import "example.com/m/a"; func F(a.T) {}`}
	aliased := exported.with("a", `import "example.com/m/internal/i"; type T = i.U`)
	moved := aliased.with("internal/i", "type U struct{ N, More int }; func (U) M() {}")
	public := exported.with("a", `import "example.com/m/c"; type T = c.T`).with("c", exported["a"])
	generic := sources{"a": `import "example.com/m/c"; type T[A any] = c.U[A]; var V T[int]`, "c": "type U[A any] []A"}
	checkChanges(t, []change{
		{"to an internal package", exported, moved, ""},
		{"and back", moved, exported.with("a", "type T struct{ N, More int }; func (T) M() {}"), ""},
		{"to a public package", exported, public, ""},
		{"generic", inA("type T[A any] []A; var V T[int]"), generic, ""},
		{"without a method", exported, aliased.with("internal/i", "type U struct{ N int }"), "removed: m/a.T method M"},
		{"without a field", exported, aliased.with("internal/i", "type U struct{}; func (U) M() {}"), "removed: m/a.T field N"},
		{"without an alias", exported, sources{"b": `import "example.com/m/c"; func F(c.T) {}`, "c": exported["a"]}, "removed: m/a.T type"},
	})
}

func TestTypesThatProgramsCannotNameKeepTheirMembers(t *testing.T) {
	internal := sources{"a": `import "example.com/m/internal/i"; var V i.T`, "internal/i": "type T struct{ U *U }; type U struct{ N int }"}
	moved := sources{"a": `import "example.com/m/a/internal/k"; var V k.X`, "a/internal/k": "type X struct{ U *Y }; type Y struct{ N int }"}
	checkChanges(t, []change{
		{"moved and renamed", internal, moved, ""},
		{"exported", inA("type t int; var V t"), inA("type T int; var V T"), ""},
		{"field removed", internal, internal.with("internal/i", "type T struct{ U *U }; type U struct{}"), "removed: m/internal/i.U field N"},
		{"moved without a field", internal, moved.with("a/internal/k", "type X struct{ U *Y }; type Y struct{}"), "m/internal/i.U field N"},
		{"method removed", inA("type t int; func (t) M() {}; var V t"), inA("type u int; var V u"), "removed: m/a.t method M"},
		{"split in two", inA("type t int; var V, W t"), inA("type t int; type u int; var V t; var W u"), "changed: m/a.W var"},
	})
}

func TestTypesOfOtherModulesAreComparedByName(t *testing.T) {
	const usesT, usesU = `import "example.com/lib"; var V lib.T`, `import "example.com/lib"; var V lib.U`
	distinct := sources{"a": usesT, "lib": "type T int; type U int"}
	aliased := distinct.with("lib", "type T = U; type U int")
	checkChanges(t, []change{
		{"another type", distinct, distinct.with("a", usesU), "changed: m/a.V var: example.com/lib.T"},
		{"alias replaced by its target", aliased, aliased.with("a", usesU), ""},
		{"becomes an alias", distinct, aliased, ""},
	})
}
