package main

import (
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// sources has the only file of each package, by directory; "" removes the package.
type sources map[string]string

func writeModule(t *testing.T, changed sources) string {
	all := sources{
		"a":          "package a; type T struct{ N int }; func (T) M() {}",
		"b":          `package b; import "m/a"; const C = 1; func F(a.T) {}`,
		"c":          `package c; import "m/internal/k"; func G() k.V { return k.V{} }`,
		"internal/k": "package k; type V struct{ N int }",
		"tool":       "package main; func main() {}; func Exported() {}",
	}
	maps.Copy(all, changed)
	files := fstest.MapFS{"go.mod": {Data: []byte("module m\ngo 1.26\n")}}
	for dir, text := range all {
		if text != "" {
			files[dir+"/x.go"] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestOnlyIncompatibleChangesFail(t *testing.T) {
	baseline := filepath.Join(t.TempDir(), "api.zip")
	if err := run(io.Discard, true, "", []string{writeModule(t, nil), baseline}); err != nil {
		t.Fatal(err)
	}
	const moved = `package c; import "m/c/internal/k"; func G() k.V { return k.V{} }`
	const alias = `package a; import "m/internal/i"; type T = i.U`
	for name, row := range map[string]struct {
		changed sources
		want    string // in the error; "" if compatible
	}{
		"main package removed":   {sources{"tool": ""}, ""},
		"type moved":             {sources{"a": alias, "internal/i": "package i; type U struct{ N, More int }; func (U) M() {}"}, ""},
		"moved without a method": {sources{"a": alias, "internal/i": "package i; type U struct{ N int }"}, "T.M: removed"},
		"moved without a field":  {sources{"a": alias, "internal/i": "package i; type U struct{}; func (U) M() {}"}, "T.N: removed"},
		"internal package moved": {sources{"c": moved, "internal/k": "", "c/internal/k": "package k; type V struct{ N int }"}, ""},
		"internal field removed": {sources{"internal/k": "package k; type V struct{}"}, "V.N: removed"},
		"package removed":        {sources{"b": ""}, "m/b: removed"},
		"constant changed":       {sources{"b": `package b; import "m/a"; const C = 2; func F(a.T) {}`}, "C: value changed"},
		"signature changed":      {sources{"b": `package b; const C = 1; func F() {}`}, "F: changed"},
	} {
		t.Run(name, func(t *testing.T) {
			err := run(io.Discard, false, "", []string{writeModule(t, row.changed), baseline})
			if (err == nil) != (row.want == "") || err != nil && !strings.Contains(err.Error(), row.want) {
				t.Errorf("got error %v, want %q", err, row.want)
			}
		})
	}
}

func TestAdditionsAreListedSinceTheLatestBaseline(t *testing.T) {
	older, latest := filepath.Join(t.TempDir(), "older.zip"), filepath.Join(t.TempDir(), "latest.zip")
	for baseline, changed := range map[string]sources{older: {"b": ""}, latest: nil} {
		if err := run(io.Discard, true, "", []string{writeModule(t, changed), baseline}); err != nil {
			t.Fatal(err)
		}
	}
	current := writeModule(t, sources{
		"a":          "package a; type T struct{ N, Field int }; func (T) M() {}; func (T) Method() {}; func private() {}",
		"d":          "package d; func InNewPackage() {}",
		"internal/k": "package k; type V struct{ N, Exposed int }; func Hidden() {}",
	})
	var out strings.Builder
	if err := run(&out, false, latest, []string{current, latest, older}); err != nil {
		t.Fatal(err)
	}
	var got []string
	for line := range strings.Lines(out.String()) {
		if addition, listed := strings.CutPrefix(line, "  "); listed {
			got = append(got, addition)
		}
	}
	const want = "m/a: T.Field: added\nm/a: T.Method: added\nm/c: _V.Exposed: added\nm/d: InNewPackage: added\n"
	if strings.Join(got, "") != want {
		t.Errorf("got:\n%swant these additions:\n%s", &out, want)
	}
	if err := run(io.Discard, false, latest, []string{current, older}); err == nil {
		t.Error("got no error for a -latest that is not among the baselines")
	}
}
