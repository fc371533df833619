package interleave

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/gotest"
	"github.com/wlmsim/wlmsim/sim/internal/toolchain"
)

// rebuiltVariable tells a test binary that [Main] has built it.
const rebuiltVariable = "WLMSIM_REBUILT"

// process is how this test binary was started, before the package under test could change that.
var process = func() (p struct {
	dir       string
	env, args []string
	rebuilt   bool
	noFlag    bool  // plain go test builds the same binary
	buildErr  error // why Main runs the tests without the hooks
}) {
	p.rebuilt = os.Getenv(rebuiltVariable) != ""
	os.Unsetenv(rebuiltVariable) // the tests may run go test themselves
	p.dir, _ = os.Getwd()        // if it is unknown, so is the package, and the build says so
	p.env, p.args = os.Environ(), slices.Clone(os.Args[1:])
	return p
}()

// Main runs the tests of a package so that plain go test can run [Test]:
//
//	func TestMain(m *testing.M) { interleave.Main(m) }
//
// It builds the test binary again, with the hooks, runs that with the same arguments, and exits with
// its exit code. That needs the go command and the package's source. Whatever precedes Main,
// including the initialization of packages, therefore runs in both processes; Main returns only in
// the one that has run the tests.
//
// If the binary has the hooks already, from -overlay, Main only runs the tests. It does the same if
// the build fails, and each call of Test then fails with the reason.
func Main(m *testing.M) {
	if hooks == nil && !process.rebuilt {
		code, err := runWithHooks()
		if err == nil {
			os.Exit(code)
		}
		process.buildErr = err
	}
	process.noFlag = process.rebuilt || strings.Contains(os.Getenv("GOFLAGS"), "-overlay")
	m.Run()
}

// runWithHooks keeps the overlay and the binary in a directory of its own. The only thing that
// concurrent tests share is then Go's build cache, which is made for that.
func runWithHooks() (exitCode int, err error) {
	dir, err := os.MkdirTemp("", "interleave")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	binary := filepath.Join(dir, filepath.Base(os.Args[0]))
	if err := build(ctx, dir, binary); ctx.Err() != nil {
		return 1, nil
	} else if err != nil {
		return 0, err
	}

	c := exec.Command(binary, process.args...)
	c.Dir, c.Stdin, c.Stdout, c.Stderr = process.dir, os.Stdin, os.Stdout, os.Stderr
	// With its default seed, the overlay would give every run the same random numbers and order of maps.
	c.Env = slices.Concat([]string{"WLMSIM_STARTUP_SEED=random"}, process.env, []string{rebuiltVariable + "=1"})
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := c.Start(); err != nil {
		return 0, err
	}
	go func() {
		for s := range signals {
			_ = c.Process.Signal(s) // it may have ended
		}
	}()
	if err := c.Wait(); c.ProcessState.ExitCode() < 0 {
		fmt.Fprintln(os.Stderr, err) // such as "signal: killed"
		return 1, nil
	}
	return c.ProcessState.ExitCode(), nil
}

func build(ctx context.Context, dir, binary string) error {
	tools, err := toolchain.Find(ctx, "go", process.dir)
	if err != nil {
		return err
	}
	if err := tools.PatchForTests(ctx, filepath.Join(dir, "overlay")); err != nil {
		return err
	}
	flags := gotest.RebuildFlags(process.args)
	if !detectsRaces {
		flags = append(flags, atomicsFlags(gotest.Setting("-gcflags"))...)
	}
	defer announce(fmt.Sprint(process.dir, tools.Version, flags))()
	c := tools.TestCommand(ctx, "test", slices.Concat([]string{"-c", "-vet=off", "-o", binary}, flags, []string{gotest.Package()})...)
	c.Dir = process.dir
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w\n%s", c, err, out)
	}
	return nil
}

// atomicsFlags returns the flags that keep the compiler from replacing function-style atomics with
// instructions, outside the standard library. The go command uses only the last -gcflags that matches
// a package, so they include the user's.
func atomicsFlags(gcflags string) []string {
	const noIntrinsics = "-d=ssa/intrinsics/off"
	flags := []string{"-gcflags=all=" + noIntrinsics}
	if gcflags != "" {
		flags = append(flags, "-gcflags="+gcflags+" "+noIntrinsics)
	}
	return append(flags, "-gcflags=std=")
}

// slowBuild is longer than a build takes whose standard library is in the cache.
const slowBuild = 15 * time.Second

// announce explains the wait for a build: at once if it is the first of its kind, and otherwise if
// it is slow. Call the result when the build has ended.
func announce(kind string) (stop func() bool) {
	say := func() {
		fmt.Fprintln(os.Stderr, "interleave: building this test with hooks in Go's runtime; the first time, that can take a minute")
	}
	cache, err := os.UserCacheDir()
	marker := filepath.Join(cache, "wlmsim", "built", fmt.Sprintf("%x", sha256.Sum224([]byte(kind))))
	if _, missing := os.Stat(marker); cmp.Or(err, missing) == nil {
		return time.AfterFunc(slowBuild, say).Stop
	}
	say()
	if err == nil && os.MkdirAll(filepath.Dir(marker), 0o777) == nil {
		_ = os.WriteFile(marker, nil, 0o666) // without it, the next build is announced too
	}
	return func() bool { return false }
}

// whyNoHooks says what to do about a binary without the hooks.
func whyNoHooks() string {
	if process.buildErr != nil {
		return "interleave.Main could not build this test with its hooks in the Go runtime: " + process.buildErr.Error()
	}
	return `interleave needs its hooks in the Go runtime. Add this to a test file of the package:

	func TestMain(m *testing.M) { interleave.Main(m) }

Or run go test -overlay "$(wlmsim overlay)". If you did, see whether wlmsim overlay warns about this Go version, and whether it is the same version of wlmsim as this package.`
}

// testCommand returns the go command whose test binary has the same preemption points as this one.
func testCommand() string {
	if process.noFlag {
		return "go test"
	}
	command := `go test -overlay "$(wlmsim overlay)"`
	if reportsAtomics() && !detectsRaces {
		command += " " + strings.Join(atomicsFlags(""), " ")
	}
	return command
}
