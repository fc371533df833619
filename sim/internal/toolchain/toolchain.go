package toolchain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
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
}

// Find returns the toolchain that a go command selects in a directory.
func Find(ctx context.Context, command, dir string) (*Toolchain, error) {
	var env struct{ GOROOT, GOMODCACHE, GOVERSION string }
	if err := query(ctx, &env, command, "-C", dir, "env", "-json", "GOROOT", "GOMODCACHE", "GOVERSION"); err != nil {
		return nil, err
	}
	relative, err := filepath.Rel(env.GOMODCACHE, env.GOROOT)
	if err != nil || !filepath.IsLocal(relative) {
		return &Toolchain{Root: env.GOROOT, Version: env.GOVERSION}, nil
	}
	root, err := cachedCopy(env.GOROOT)
	if err != nil {
		return nil, fmt.Errorf("copy the Go toolchain out of the module cache: %w", err)
	}
	return &Toolchain{Root: root, Version: env.GOVERSION, Copied: true}, nil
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

// Patch writes the overlay of the deterministic build. It fails if that does not fit the toolchain.
// It uses a subdirectory of dir, so that a binary never gets the hooks of [Toolchain.PatchForTests].
func (t *Toolchain) Patch(dir string) (err error) {
	if t.Overlay, err = overlay.Write(t.Root, filepath.Join(dir, "exact")); err != nil {
		return fmt.Errorf("the deterministic build does not support this Go toolchain; try GOTOOLCHAIN=%s: %w", Supported, err)
	}
	return nil
}

// ErrNoHooks means that the hooks of package interleave do not fit the toolchain.
var ErrNoHooks = errors.New("package interleave does not support this Go toolchain; try GOTOOLCHAIN=" + Supported)

// PatchForTests writes an overlay into dir that also has the hooks of package interleave. After
// [ErrNoHooks], the overlay is that of [Toolchain.Patch], so that exact seeds still work.
func (t *Toolchain) PatchForTests(ctx context.Context, dir string) (err error) {
	t.Overlay, err = overlay.WriteForTests(t.Root, dir)
	if err == nil && version.Compare(version.Lang(t.Version), version.Lang(Supported)) > 0 {
		// In a newer Go, an anchor can match although the code around it has changed.
		if out, failed := t.TestCommand(ctx, "build", "sync").CombinedOutput(); failed != nil {
			err = fmt.Errorf("compile the hooks: %w\n%s", failed, out)
		}
	}
	if err == nil {
		return nil
	}
	if err := t.Patch(dir); err != nil {
		return err
	}
	return fmt.Errorf("%w: %w", ErrNoHooks, err)
}

// TestCommand returns a go command with the overlay and no other flag, as users run their tests.
func (t *Toolchain) TestCommand(ctx context.Context, verb string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, t.Go(), append([]string{verb, "-overlay", t.Overlay}, args...)...)
	c.Env = append(os.Environ(), "GOROOT="+t.Root, "GOTOOLCHAIN=local")
	return c
}

// Go returns the path of the toolchain's go command.
func (t *Toolchain) Go() string { return filepath.Join(t.Root, "bin", "go") }

// Command returns "go build", "go install" or "go test" with the overlay and the flags of
// a release. All deterministic builds use these, so they share the build cache.
func (t *Toolchain) Command(ctx context.Context, verb string, args ...string) *exec.Cmd {
	c := t.TestCommand(ctx, verb, append([]string{"-trimpath", "-tags", "exact"}, args...)...)
	c.Env = append(c.Env, "CGO_ENABLED=0")
	return c
}
