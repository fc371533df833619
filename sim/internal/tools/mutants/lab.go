package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
)

// lab builds mutants and runs checks on them. It builds wlmsim as the deterministic build, so that a mutant is
// caught either each time or never. Tests are built as by make test, and reuse the same packages.
type lab struct {
	root, dir   string
	seeds       string            // for wlmsim fuzz
	toolchain   map[string]string // the overlay of the deterministic build
	compiler    *toolchain.Toolchain
	schemata    *schemata
	sharedBuild func() (program string, err error) // builds wlmsim with all mutants of the schemata

	mu sync.Mutex
	// testBuilds has, by the directory of each test binary, a function that builds the binary once.
	testBuilds map[string]func() (*testBinary, error)
}

func newLab(ctx context.Context, root, dir string, mutants []mutant) (*lab, error) {
	compiler, err := toolchain.Find(ctx, "go", root)
	if err != nil {
		return nil, err
	}
	if err := compiler.Patch(filepath.Join(root, "bin", "_overlay")); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(compiler.Overlay)
	if err != nil {
		return nil, err
	}
	var file struct{ Replace map[string]string }
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	l := &lab{
		root:       root,
		dir:        dir,
		toolchain:  file.Replace,
		compiler:   compiler,
		testBuilds: map[string]func() (*testBinary, error){},
	}
	l.sharedBuild = sync.OnceValues(func() (string, error) {
		return l.compile(ctx, filepath.Join(root, "bin", "mutants"), l.schemata.replace)
	})
	l.schemata, err = writeSchemata(root, dir, mutants)
	return l, err
}

// These are the timeouts for one run, or for the tests of one package.
const (
	// namedTimeout is for the check that a patch file names in its line "caught by:". That check is known to end,
	// so its timeout can leave room for a busy machine.
	namedTimeout = 10 * time.Minute
	// tableTimeout is for the checks that fill the table of [lab.compare]. It is shorter than namedTimeout,
	// because a mutant may hang in those checks.
	tableTimeout = 3 * time.Minute
)

// check runs the one check that a mutant's patch names. It returns the file, check or test that failed,
// [inconclusive] after a timeout or any other inconclusive run, or "" if everything passed.
func (l *lab) check(ctx context.Context, m *mutant) (found string, err error) {
	what, arguments, _ := strings.Cut(m.caughtBy, " ")
	if what == "test" || what == "interleave" {
		pkg, flags, _ := strings.Cut(arguments, " ")
		if what == "test" {
			return l.testUntilFailure(ctx, m, pkg, strings.Fields(flags)...)
		}
		return l.test(ctx, m, testTarget{pkg: pkg, interleaved: true}, namedTimeout, strings.Fields(flags)...)
	}
	if seeds, fuzzed := strings.CutPrefix(m.caughtBy, "fuzz --seeds "); fuzzed {
		return l.fuzz(ctx, m, seeds, namedTimeout)
	}
	program, err := l.build(ctx, m)
	if err != nil {
		return "", err
	}
	found, out, err := l.simulate(ctx, m, program, append(strings.Fields(m.caughtBy), "--timeout", namedTimeout.String())...)
	if err == nil && m.name == example {
		err = l.compareWithPage(out)
	}
	return found, err
}

// example is the mutant that docs/your-patch.md uses. That page shows the output of the mutant's check, so
// [lab.compareWithPage] verifies that the output is still the same.
const example = "limits-from-a-listener"

func (l *lab) compareWithPage(printed []byte) error {
	page, err := os.ReadFile(filepath.Join(l.root, "docs", "your-patch.md"))
	if err != nil {
		return err
	}
	_, shown, _ := bytes.Cut(page, []byte("```text\n"))
	if shown, _, _ = bytes.Cut(shown, []byte("```")); !bytes.Contains(printed, shown) {
		return fmt.Errorf("docs/your-patch.md shows this, which the check of %s does not print:\n%s", example, shown)
	}
	return nil
}

// inconclusive is the finding if a run or a test times out with a mutant. That does not count as catching the
// mutant, since a busy machine can cause a timeout too.
const inconclusive = "inconclusive"

// columns are the kinds of checks that the table compares.
var columns = [...]string{"fuzz", "scenarios", "explorations", "tests"}

// findings has, for each kind of check in [columns], the first check that caught a mutant, [inconclusive], or "" if
// all checks of that kind passed.
type findings [len(columns)]string

// checkAll runs each kind of check in [columns] on a mutant, and stops each kind of check as soon as it has caught
// the mutant. The tests are those of the packages that the patch changes, except the Interleaved tests.
func (l *lab) checkAll(ctx context.Context, m *mutant) (found findings, err error) {
	program, err := l.build(ctx, m)
	if err != nil {
		return found, err
	}
	scenarios, explorations, err := l.files()
	if err != nil {
		return found, err
	}
	if found[0], err = l.fuzz(ctx, m, l.seeds, tableTimeout); err != nil {
		return found, err
	}
	for i, files := range [][]string{scenarios, explorations} {
		arguments := append([]string{"run", "--stop-at-first", "--timeout", tableTimeout.String()}, files...)
		if found[i+1], _, err = l.simulate(ctx, m, program, arguments...); err != nil {
			return found, err
		}
	}
	for _, pkg := range m.packages() {
		found[3], err = l.test(ctx, m, testTarget{pkg: pkg}, tableTimeout, "-skip=Interleaved")
		if err != nil || found[3] != "" {
			break
		}
	}
	return found, err
}

// sources returns the replacements for the files that a mutant changes.
func (l *lab) sources(m *mutant) (map[string]string, error) {
	if l.schemata.included[m.name] {
		return l.schemata.replace, nil
	}
	return m.apply(l.root, filepath.Join(l.dir, m.name))
}

// build builds wlmsim with a mutant.
func (l *lab) build(ctx context.Context, m *mutant) (program string, err error) {
	if l.schemata.included[m.name] || len(m.files) == 0 {
		return l.sharedBuild()
	}
	sources, err := l.sources(m)
	if err != nil {
		return "", err
	}
	return l.compile(ctx, filepath.Join(l.dir, m.name), sources)
}

// compilerWith returns a toolchain that compiles with the replacement files in sources, in addition to the overlay
// of the deterministic build. It writes the combined overlay to dir.
func (l *lab) compilerWith(dir string, sources map[string]string) (*toolchain.Toolchain, error) {
	replace := maps.Clone(l.toolchain)
	maps.Copy(replace, sources)
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	compiler := *l.compiler
	compiler.Overlay = filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(compiler.Overlay, list, 0o644); err != nil {
		return nil, err
	}
	return &compiler, nil
}

func (l *lab) compile(ctx context.Context, dir string, sources map[string]string) (program string, err error) {
	compiler, err := l.compilerWith(dir, sources)
	if err != nil {
		return "", err
	}
	program = filepath.Join(dir, "wlmsim")
	build := compiler.Command(ctx, "build", "-ldflags", "-s -w", "-o", program, "./cmd/wlmsim")
	build.Dir = l.root
	build.Env = append(build.Env, "GOGC=400")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", program, err, out)
	}
	return program, nil
}

// fuzz runs wlmsim fuzz with a mutant, and returns the failed check of the first generated test that fails. If none
// fails, it returns [inconclusive] if any test was inconclusive, and otherwise "".
func (l *lab) fuzz(ctx context.Context, m *mutant, seeds string, timeout time.Duration) (found string, err error) {
	program, err := l.build(ctx, m)
	if err != nil {
		return "", err
	}

	command := exec.CommandContext(ctx, program,
		"fuzz", "--seeds", seeds, "--shrink=false", "--format", "json", "--timeout", timeout.String())
	var log bytes.Buffer
	command.Dir = l.dir
	command.Env = append(os.Environ(), selector+"="+m.name)
	command.Stderr = &log
	out, err := command.Output()
	if err == nil {
		return "", nil
	}

	var report struct {
		Results []struct {
			Verdict string
			Checks  []struct{ Name, Verdict string }
		}
	}
	if decodeErr := json.Unmarshal(out, &report); decodeErr != nil {
		return "", fmt.Errorf("fuzz %s: %w\n%s", m.name, errors.Join(err, decodeErr), &log)
	}

	for _, r := range report.Results {
		for _, c := range r.Checks {
			if r.Verdict == "failed" && c.Verdict == r.Verdict {
				return c.Name + " " + c.Verdict, nil
			}
		}
		if r.Verdict == inconclusive {
			found = inconclusive
		}
	}
	if found != "" {
		return found, nil
	}
	return "", fmt.Errorf("fuzz %s: %w\n%s", m.name, err, &log)
}

// failedRun finds the file of a failed run in the output of wlmsim.
var failedRun = regexp.MustCompile(`(?m)^failed +(\S+)`)

// simulate runs wlmsim, and returns what failed and the output. failed is "" if all runs passed, and [inconclusive]
// after exit code 3. After a failure, it is the name of the failed file, if the output has one.
func (l *lab) simulate(
	ctx context.Context, m *mutant, program string, arguments ...string,
) (failed string, out []byte, err error) {
	out, err = l.run(m, ".", exec.CommandContext(ctx, program, arguments...))
	exit, ended := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return "", out, nil
	case ended && exit.ExitCode() == 1:
		if m := failedRun.FindSubmatch(out); m != nil {
			return string(m[1]), out, nil
		}
		return "a run failed", out, nil // Exit code 1 means a failure, even if the output names no file.
	case ended && exit.ExitCode() == 3:
		return inconclusive, out, nil
	}
	return "", out, err
}

// run runs a command with a mutant turned on, in a directory that is relative to the project's root. The error
// includes the end of the command's output.
func (l *lab) run(m *mutant, dir string, command *exec.Cmd) ([]byte, error) {
	command.Dir = filepath.Join(l.root, dir)
	command.Env = append(command.Environ(), selector+"="+m.name)
	out, err := command.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%v: %w\n%s", command, err, out[max(0, len(out)-2000):])
	}
	return out, err
}

// files lists the shipped scenario files: those without an explore block, and those with one.
func (l *lab) files() (scenarios, explorations []string, err error) {
	err = fs.WalkDir(os.DirFS(l.root), "scenarios", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".yaml") {
			return err
		}
		text, err := os.ReadFile(filepath.Join(l.root, path))
		if err != nil {
			return err
		}
		if bytes.Contains(text, []byte("\nexplore:")) {
			explorations = append(explorations, path)
		} else {
			scenarios = append(scenarios, path)
		}
		return nil
	})
	return scenarios, explorations, err
}
