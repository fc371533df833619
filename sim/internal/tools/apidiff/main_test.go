package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAdditionsAreListed(t *testing.T) {
	file := release(t, inA("type T struct{ N int }"), inA("type T struct{ N, Released int }"))
	current := writeModule(t, sources{
		"a":          `import "example.com/m/internal/i"; type T = i.U; func private() {}`,
		"b":          "func InNewPackage() {}",
		"internal/i": "type U struct{ N, Released, Field int }; func (U) Method() {}; func Hidden() {}",
	})
	var out strings.Builder
	if err := run(&out, false, current, file); err != nil {
		t.Fatal(err)
	}
	const want = `needs:
  m/b.InNewPackage func: func()
  m/internal/i.U field Field: int
  m/internal/i.U method Method: func()
`
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got:\n%swant it to end with:\n%s", &out, want)
	}
}

func TestAddKeepsEarlierReleases(t *testing.T) {
	second := inA("type u struct{ N, M int }; var V u")
	file := release(t, inA("type t struct{ N int }; var V t"), second, second)
	const want = `m/a.V var: m/a.t
m/a.V var: m/a.u
m/a.t comparable
m/a.t field N: int
m/a.t is: struct
m/a.u comparable
m/a.u field M: int
m/a.u field N: int
m/a.u is: struct
m/stable.Stable const: untyped int = 1
`
	if err := run(io.Discard, false, writeModule(t, second), file); err != nil {
		t.Error(err)
	}
	if err := run(io.Discard, true, writeModule(t, inA("type w struct{ N int }; var V w")), file); err == nil {
		t.Error("added a release that lacks a field of the second")
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("got %v and:\n%swant:\n%s", err, got, want)
	}
}

func TestBadInputIsNoPass(t *testing.T) {
	module, file := writeModule(t, inA("var V int")), filepath.Join(t.TempDir(), "api.txt")
	if err := run(io.Discard, false, module, file); err == nil {
		t.Error("got no error for a missing file")
	}
	for _, row := range []struct{ text, want string }{
		{"", "api.txt:1"},
		{"m/a.V var: int\n<<<<<<< HEAD\n", "api.txt:2"},
		{"m/a.V variable: int\n", "removed: m/a.V variable"},
	} {
		if err := os.WriteFile(file, []byte(row.text), 0o666); err != nil {
			t.Fatal(err)
		}
		if err := run(io.Discard, false, module, file); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%q: got error %v, want %q", row.text, err, row.want)
		}
	}
	if err := run(io.Discard, false, writeModule(t, inA("var V int = missing")), release(t, inA("var V int"))); err == nil {
		t.Error("got no error for a module that does not compile")
	}
}
