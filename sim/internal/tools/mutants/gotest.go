package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

// failedTest finds the name of a failed test, or else the panic, in the output of a test binary.
var failedTest = regexp.MustCompile(`(?m)^\s*--- FAIL: (\S+)|^(panic: .*)`)

// test runs the tests of a package with a mutant, and returns the first test that failed. The flags
// are written as for go test, and select or repeat tests, as -run and -count do.
func (l *lab) test(ctx context.Context, m *mutant, pkg string, flags ...string) (failed string, err error) {
	binary, err := l.testBinary(ctx, m, pkg)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(binary); errors.Is(err, fs.ErrNotExist) { // The package has no tests.
		return "", nil
	}
	command := exec.CommandContext(ctx, binary, "-test.failfast", "-test.timeout=3m")
	for _, word := range flags {
		if name, isFlag := strings.CutPrefix(word, "-"); isFlag {
			word = "-test." + name
		}
		command.Args = append(command.Args, word)
	}
	// The tests get the environment that they have in make test.
	command.Env = append(l.compiler.SharedCommand(ctx, "test").Env, "WLMSIM_STARTUP_SEED=random")
	out, err := l.run(m, pkg, command)
	if f := failedTest.FindSubmatch(out); err != nil && f != nil {
		return string(bytes.Join(f[1:], nil)), nil
	}
	return "", err
}

// testBinary builds the tests of a package with a mutant, and returns the path of the binary. The
// mutants of the schemata share one binary per package, because linking takes longer than most tests.
func (l *lab) testBinary(ctx context.Context, m *mutant, pkg string) (string, error) {
	dir := filepath.Join(l.dir, m.name)
	if l.schemata.included[m.name] {
		dir = filepath.Join(l.dir, "_schemata")
	}
	binary := filepath.Join(dir, pkg, "test.exe")
	l.mu.Lock()
	build := l.testBuilds[binary]
	if build == nil {
		build = sync.OnceValue(func() error { return l.compileTests(ctx, m, pkg, binary) })
		l.testBuilds[binary] = build
	}
	l.mu.Unlock()
	return binary, build()
}

func (l *lab) compileTests(ctx context.Context, m *mutant, pkg, binary string) error {
	sources, err := l.sources(m)
	if err != nil {
		return err
	}
	compiler, err := l.compilerWith(filepath.Dir(binary), sources)
	if err != nil {
		return err
	}
	build := compiler.SharedCommand(ctx, "test", "-c", "-vet=off", "-ldflags", "-s -w", "-o", binary, pkg)
	build.Dir = l.root
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the tests of %s: %w\n%s", pkg, err, out)
	}
	return nil
}
