package toolchain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/exact/overlay"
)

// Supported is a value of GOTOOLCHAIN that the overlay is known to fit.
const Supported = "go1.27.3"

// alsoTested is the other release that it is known to fit.
const alsoTested = "go1.26.8"

// Toolchain is a Go installation outside the module cache.
type Toolchain struct {
	Root    string // GOROOT
	Version string // such as go1.26.8
	Copied  bool   // Root is a copy, which the go command on the PATH does not use
	Overlay string // the overlay file, after Patch
	NoHooks error  // why the overlay lacks the hooks of package interleave; it wraps [ErrNoHooks]
	flags   string // the user's GOFLAGS
}

// Find returns the toolchain that a go command selects in a directory.
func Find(ctx context.Context, command, dir string) (*Toolchain, error) {
	var env struct{ GOROOT, GOMODCACHE, GOVERSION, GOFLAGS string }
	err := query(ctx, &env, command, "-C", dir, "env", "-json", "GOROOT", "GOMODCACHE", "GOVERSION", "GOFLAGS")
	if err != nil {
		return nil, err
	}
	relative, err := filepath.Rel(env.GOMODCACHE, env.GOROOT)
	if err != nil || !filepath.IsLocal(relative) {
		return &Toolchain{Root: env.GOROOT, Version: env.GOVERSION, flags: env.GOFLAGS}, nil
	}
	root, err := cachedCopy(env.GOROOT)
	if err != nil {
		return nil, fmt.Errorf("copy the Go toolchain out of the module cache: %w", err)
	}
	return &Toolchain{Root: root, Version: env.GOVERSION, Copied: true, flags: env.GOFLAGS}, nil
}

// query decodes the JSON output of a go command.
func query(ctx context.Context, into any, command string, args ...string) error {
	var stderr strings.Builder
	c := exec.CommandContext(ctx, command, args...)
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		var reported struct{ Error string }
		_ = json.Unmarshal(out, &reported) // only go mod download reports errors this way
		return fmt.Errorf("%s %s: %w\n%s",
			command, strings.Join(args, " "), err, strings.TrimSpace(stderr.String()+reported.Error))
	}
	return json.Unmarshal(out, into)
}

// cachedCopy copies a toolchain, whose directory is named for its version and platform.
func cachedCopy(root string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	cache = filepath.Join(cache, "wlmsim")
	target := filepath.Join(cache, filepath.Base(root))
	if exists(target) {
		return target, nil
	}
	if err := os.MkdirAll(cache, 0o777); err != nil {
		return "", err
	}
	partial, err := os.MkdirTemp(cache, "partial-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(partial)
	if err := os.CopyFS(partial, os.DirFS(root)); err != nil {
		return "", err
	}
	if err := os.Rename(partial, target); err != nil && !exists(target) { // another process may have won
		return "", err
	}
	return target, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// ErrNoHooks means that the hooks of package interleave do not fit the toolchain.
var ErrNoHooks = errors.New("package interleave does not support this Go toolchain; try GOTOOLCHAIN=" + Supported)

// Patch writes the overlay into dir, and fails if exact seeds do not fit the toolchain. It includes
// the hooks of package interleave if they fit, for binaries too: any difference in the runtime
// would make Go compile every package a second time for the tests.
func (t *Toolchain) Patch(dir string) (err error) {
	if t.Overlay, err = overlay.WriteForTests(t.Root, dir); err != nil {
		return t.dropHooks(dir, err)
	}
	return nil
}

// dropHooks replaces an overlay that does not fit the toolchain, for a reason, by one without hooks.
// It fails if the overlay already has none, or if the rest does not fit either.
func (t *Toolchain) dropHooks(dir string, reason error) error {
	if t.NoHooks != nil {
		return unsupported(reason)
	}
	t.NoHooks = fmt.Errorf("%w: %w", ErrNoHooks, reason)
	var err error
	t.Overlay, err = overlay.Write(t.Root, filepath.Join(dir, "exact"))
	if err != nil {
		return unsupported(err)
	}
	return nil
}

func unsupported(reason error) error {
	return fmt.Errorf("the deterministic build does not support this Go toolchain; try GOTOOLCHAIN=%s: %w",
		Supported, reason)
}

// Diagnose is for a command that has failed. In any release of Go, an anchor can match and mean
// something else, so it compiles the patched packages. If they fail, it drops the hooks, and reports
// that the command is worth a retry. The error means that no overlay fits.
func (t *Toolchain) Diagnose(ctx context.Context, dir string) (retry bool, err error) {
	if out, failed := t.Command(ctx, "build", "net/http").CombinedOutput(); failed != nil {
		err = t.dropHooks(dir, fmt.Errorf("compile the overlay for %s: %w\n%s", t.Version, failed, out))
		return err == nil, err
	}
	return false, nil
}

// PatchForTests is [Toolchain.Patch] for callers that do not run the build themselves, and so
// cannot diagnose its failure: it compiles the hooks of an untested release first. After
// [ErrNoHooks], exact seeds still work.
func (t *Toolchain) PatchForTests(ctx context.Context, dir string) error {
	if err := t.Patch(dir); err != nil {
		return err
	}
	if t.NoHooks != nil || t.Version == Supported || t.Version == alsoTested {
		return t.NoHooks
	}
	out, buildErr := t.TestCommand(ctx, "build", "sync", "context", "os").CombinedOutput()
	if buildErr == nil {
		return nil
	}
	if err := t.dropHooks(dir, fmt.Errorf("compile the hooks: %w\n%s", buildErr, out)); err != nil {
		return err
	}
	return t.NoHooks
}

// TestCommand returns a go command with the overlay and no other flag, as users run their tests.
func (t *Toolchain) TestCommand(ctx context.Context, verb string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, t.Go(), append([]string{verb, "-overlay", t.Overlay}, args...)...)
	c.Env = append(os.Environ(), "GOROOT="+t.Root, "GOTOOLCHAIN=local")
	return c
}

// Go returns the path of the toolchain's go command.
func (t *Toolchain) Go() string { return filepath.Join(t.Root, "bin", "go") }

// SharedCommand returns a go command with the overlay and the flags of a release. The project's
// builds and tests all use these, so they share the build cache. The flags are in the
// environment, where the go commands that tests start find them too.
func (t *Toolchain) SharedCommand(ctx context.Context, verb string, args ...string) *exec.Cmd {
	c := t.TestCommand(ctx, verb, args...)
	// DWARF takes a tenth of the compiler's time. The user's -gcflags come later, and so override this.
	flags := "-gcflags=all=-dwarf=false " + t.flags + ` "-overlay=` + t.Overlay + `"`
	// The race detector needs cgo and its own build anyway, which therefore has users' full paths.
	if !slices.Contains(append(strings.Fields(t.flags), args...), "-race") {
		flags += " -trimpath"
		c.Env = append(c.Env, "CGO_ENABLED=0")
	}
	c.Env = append(c.Env, "GOFLAGS="+flags)
	return c
}

// Command returns a [Toolchain.SharedCommand] with the tag that selects exact seeds.
func (t *Toolchain) Command(ctx context.Context, verb string, args ...string) *exec.Cmd {
	return t.SharedCommand(ctx, verb, append([]string{"-tags", "exact"}, args...)...)
}
