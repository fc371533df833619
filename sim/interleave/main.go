package interleave

import (
	"context"
	"errors"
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

// launch is how this test binary was started, before the package under test could change that.
type launch struct {
	dir         string
	env, args   []string
	rebuilt     bool
	plainReplay bool  // go test builds the same binary without -overlay
	buildErr    error // why Main runs the tests without the hooks
}

var process = func() launch {
	rebuilt := os.Getenv(rebuiltVariable) != ""
	os.Unsetenv(rebuiltVariable) // the tests may run go test themselves
	dir, _ := os.Getwd()         // if it is unknown, so is the package, and the build says so
	return launch{dir: dir, env: os.Environ(), args: slices.Clone(os.Args[1:]), rebuilt: rebuilt}
}()

// Main runs the tests of a package so that plain go test can run [Test]:
//
//	func TestMain(m *testing.M) { interleave.Main(m) }
//
// It builds the test binary again from the current source, with the hooks, and runs that with the same
// arguments. If a test fails, Main exits. The initialization of packages and the rest of TestMain run
// in both processes.
//
// The build keeps -race, -tags, -trimpath, -ldflags, -mod, the coverage flags, GOFLAGS and the last
// -gcflags. It fails for -modfile, -toolexec or another -overlay. Except on Linux, it cannot see these
// three, -mod, or -ldflags beside -trimpath, and builds without them.
//
// If the build fails, Main runs the tests without the hooks, and each call of Test fails with the
// reason. Benchmarks with -run '^$' also run without them. With the overlay, Main builds nothing.
func Main(m *testing.M) {
	if hooks == nil && !process.rebuilt {
		code, err := runWithHooks()
		if code != 0 {
			os.Exit(code)
		} else if err == nil {
			return
		}
		process.buildErr = err
	}
	process.plainReplay = process.rebuilt || strings.Contains(os.Getenv("GOFLAGS"), "-overlay")
	m.Run()
}

// runWithHooks keeps the overlay and the binary in a directory of its own. The only thing that
// concurrent tests share is then Go's build cache, which is made for that.
func runWithHooks() (exitCode int, err error) {
	if args := strings.Join(process.args, " ") + " "; strings.Contains(args, "-test.run=^$ ") && strings.Contains(args, "-test.bench=") {
		return 0, errors.New("they would distort the times of -bench; run it without -run '^$'")
	}
	dir, err := os.MkdirTemp(os.Getenv("GOTMPDIR"), "interleave")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	stopSignals := []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT}
	ctx, stop := signal.NotifyContext(context.Background(), stopSignals...)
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
	signal.Notify(signals, stopSignals...)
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
	flags, err := gotest.RebuildFlags(process.args)
	if err != nil {
		return err
	}
	if !detectsRaces {
		flags = append(flags, atomicsFlags(gotest.Setting("-gcflags"))...)
	}
	defer announce(fmt.Sprintf("announced-%s-race-%t", tools.Version, detectsRaces))()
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

// announce explains the wait for a build: at once if the marker file is missing, and otherwise if
// it is slow. Call the result when the build has ended.
func announce(marker string) (stop func() bool) {
	say := func() {
		fmt.Fprintln(os.Stderr, "interleave: building this test with hooks in Go's runtime; the first time, that can take a minute")
	}
	cache, err := os.UserCacheDir()
	marker = filepath.Join(cache, "wlmsim", marker)
	if _, missing := os.Stat(marker); missing == nil {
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
		return "interleave.Main has not built this test with its hooks in the Go runtime: " + process.buildErr.Error()
	}
	return `interleave needs its hooks in the Go runtime. Add this to a test file of the package:

	func TestMain(m *testing.M) { interleave.Main(m) }

Or run go test -overlay "$(wlmsim overlay)". If you did, see whether wlmsim overlay warns about this Go version, and whether it is the same version of wlmsim as this package.`
}

// testCommand returns the go command whose test binary has the same preemption points as this one.
func testCommand() string {
	if process.plainReplay {
		return "go test"
	}
	command := `go test -overlay "$(wlmsim overlay)"`
	if reportsAtomics() && !detectsRaces {
		command += " " + strings.Join(atomicsFlags(""), " ")
	}
	return command
}
