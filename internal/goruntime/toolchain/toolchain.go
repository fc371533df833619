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

	"github.com/wlmsim/wlmsim/internal/goruntime/overlay"
)

// Supported is a value of GOTOOLCHAIN that the overlay is known to fit.
const Supported = "go1.27.5"

// Toolchain is a Go installation to which the overlay can be applied. It is never in the module cache, because Go
// allows no overlay on files there.
type Toolchain struct {
	Root    string // GOROOT
	Version string // such as go1.27.5
	Copied  bool   // Root is a copy, which the go command on the PATH does not use
	Overlay string // the path of the overlay file, which Patch sets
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

// cachedCopy returns the path of a copy of the toolchain in root, and makes that copy in the user's cache
// directory if it is missing. The copy has the base name of root, which includes the toolchain's version and
// platform.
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
	if err := os.Rename(partial, target); err != nil && !exists(target) { // Another process may have made the copy first.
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

// Patch writes the overlay into dir, and sets t.Overlay. It fails if the edits of the deterministic build do not
// fit the toolchain. The overlay also has the hooks of package interleave, if those fit. Only tests need the
// hooks, but other binaries get them too: with two different runtimes, Go would compile every package twice.
func (t *Toolchain) Patch(dir string) (err error) {
	if t.Overlay, err = overlay.WriteForTests(t.Root, dir); err != nil {
		return t.dropHooks(dir, err)
	}
	return nil
}

// dropHooks writes a new overlay (the patched files of the standard library) without the hooks of package
// interleave, after the full overlay has turned out not to fit the toolchain. reason is the error that showed this.
// dropHooks fails if the hooks were already dropped, or if the smaller overlay does not fit either.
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

// Diagnose checks whether the overlay is the reason why a go command has failed. That is possible even after Patch
// has succeeded, because a text that the overlay replaces can mean something else in another release of Go. So
// Diagnose compiles the patched standard packages. If they do not compile, it writes an overlay without the hooks
// of package interleave, and retry is true. An error means that no overlay fits.
func (t *Toolchain) Diagnose(ctx context.Context, dir string) (retry bool, err error) {
	if out, failed := t.Command(ctx, "build", "net/http").CombinedOutput(); failed != nil {
		err = t.dropHooks(dir, fmt.Errorf("compile the overlay for %s: %w\n%s", t.Version, failed, out))
		return err == nil, err
	}
	return false, nil
}

// PatchForTests is like [Toolchain.Patch], for callers that need the hooks of package interleave, and cannot call
// [Toolchain.Diagnose] after a failed build. For any release of Go but [Supported], it compiles the hooks
// at once. If the error is [ErrNoHooks], t.Overlay still works for the deterministic build.
func (t *Toolchain) PatchForTests(ctx context.Context, dir string) error {
	if err := t.Patch(dir); err != nil {
		return err
	}
	if t.NoHooks != nil || t.Version == Supported {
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

// SharedCommand returns a go command with the overlay, and with the flags that a release of wlmsim is built with.
// Most of the project's builds and tests use these flags, so that they share Go's build cache. The flags are passed
// in GOFLAGS, so that any go command that a test starts inherits them.
func (t *Toolchain) SharedCommand(ctx context.Context, verb string, args ...string) *exec.Cmd {
	c := t.TestCommand(ctx, verb, args...)
	// DWARF takes a tenth of the compiler's time. The user's -gcflags come later, and so override this.
	flags := "-gcflags=all=-dwarf=false " + t.flags + ` "-overlay=` + t.Overlay + `"`
	// Use -trimpath and turn cgo off, except with -race. The race detector needs cgo. Its build cannot share the
	// cache anyway, so it keeps full file paths, as users' builds do.
	if !slices.Contains(append(strings.Fields(t.flags), args...), "-race") {
		flags += " -trimpath"
		c.Env = append(c.Env, "CGO_ENABLED=0")
	}
	c.Env = append(c.Env, "GOFLAGS="+flags)
	return c
}

// Command returns a [Toolchain.SharedCommand] with the build tag "exact", which selects the deterministic build.
func (t *Toolchain) Command(ctx context.Context, verb string, args ...string) *exec.Cmd {
	return t.SharedCommand(ctx, verb, append([]string{"-tags", "exact"}, args...)...)
}
