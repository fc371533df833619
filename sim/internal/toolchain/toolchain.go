package toolchain

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/exact/overlay"
)

// Supported is a value of GOTOOLCHAIN that the overlay is known to fit.
const Supported = "go1.27.5"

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
	if err := query(ctx, &env, command, "-C", dir, "env", "-json", "GOROOT", "GOMODCACHE", "GOVERSION", "GOFLAGS"); err != nil {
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
		return fmt.Errorf("%s %s: %w\n%s", command, strings.Join(args, " "), err, strings.TrimSpace(stderr.String()+reported.Error))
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
		return t.Reduce(dir, err)
	}
	return nil
}

// Reduce replaces an overlay that does not fit the toolchain, for a reason, by one without hooks.
// It fails if the overlay already has none, or if the rest does not fit either.
func (t *Toolchain) Reduce(dir string, reason error) error {
	if t.NoHooks == nil {
		t.NoHooks = fmt.Errorf("%w: %w", ErrNoHooks, reason)
		t.Overlay, reason = overlay.Write(t.Root, filepath.Join(dir, "exact"))
	}
	if reason != nil {
		return fmt.Errorf("the deterministic build does not support this Go toolchain; try GOTOOLCHAIN=%s: %w", Supported, reason)
	}
	return nil
}

// PatchForTests is [Toolchain.Patch] for callers that do not run the build themselves, and so
// cannot diagnose its failure. After [ErrNoHooks], exact seeds still work.
func (t *Toolchain) PatchForTests(ctx context.Context, dir string) error {
	err := t.Patch(dir)
	if err == nil && t.NoHooks == nil && version.Compare(t.Version, Supported) > 0 {
		// In a newer Go, an anchor can match although the code around it has changed.
		if out, failed := t.TestCommand(ctx, "build", "sync").CombinedOutput(); failed != nil {
			err = t.Reduce(dir, fmt.Errorf("compile the hooks: %w\n%s", failed, out))
		}
	}
	return cmp.Or(err, t.NoHooks)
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
	c.Env = append(c.Env, `GOFLAGS=`+t.flags+` -trimpath "-overlay=`+t.Overlay+`"`)
	if !slices.Contains(append(strings.Fields(t.flags), args...), "-race") { // the race detector needs cgo
		c.Env = append(c.Env, "CGO_ENABLED=0")
	}
	return c
}

// Command returns a [Toolchain.SharedCommand] with the tag that selects exact seeds.
func (t *Toolchain) Command(ctx context.Context, verb string, args ...string) *exec.Cmd {
	return t.SharedCommand(ctx, verb, append([]string{"-tags", "exact"}, args...)...)
}
