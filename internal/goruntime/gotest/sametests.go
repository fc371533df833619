package gotest

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// CheckSameTests returns an error unless the binary at the path rebuilt has all the tests, benchmarks, fuzz
// targets and examples of the running test binary. Two builds can differ for many reasons that a binary does not
// record, such as an overlay, the environment of the first build, or a change of the source.
func CheckSameTests(rebuilt string) error {
	own, err := os.Executable()
	if err != nil {
		return err
	}
	want, err := testsIn(own)
	if err != nil {
		return err
	}
	got, err := testsIn(rebuilt)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(want, func(name string) bool { return slices.Contains(got, name) })
	if len(missing) > 0 {
		return fmt.Errorf("the new binary would lack %s", strings.Join(missing, ", "))
	}
	return nil
}

// testName matches the name of a function that go test calls, in a package or in its external tests.
var testName = regexp.MustCompile(`^(?:_test)?\.((?:Test|Benchmark|Fuzz|Example)(?:[^\p{Ll}.][^.]*)?)$`)

// testsIn returns the names of the test functions of this package in a binary.
//
// It searches the file for the names, because running the binary with -test.list would also run its TestMain, with
// whatever that sets up. Every Go binary, even a stripped one, keeps the names of its functions for stack traces,
// separated by NUL bytes.
func testsIn(binary string) ([]string, error) {
	content, err := os.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	dir, last := path.Split(importPath())
	prefix := "\x00" + dir + strings.ReplaceAll(last, ".", "%2e") // This is how the linker spells a path.
	var names []string
	for _, rest := range bytes.Split(content, []byte(prefix))[1:] {
		symbol, _, _ := bytes.Cut(rest, []byte{0})
		if m := testName.FindSubmatch(symbol); m != nil {
			names = append(names, string(m[1]))
		}
	}
	if names == nil {
		return nil, fmt.Errorf("%s has no test functions of package %s", binary, importPath())
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
