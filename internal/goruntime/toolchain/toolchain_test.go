package toolchain_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain/toolchaintest"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestOnlyAToolchainInTheModuleCacheIsCopied(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, filepath.Join(dir, "user"))
	}
	t.Setenv("GOTOOLCHAIN", "local")
	t.Setenv("GOFLAGS", "")
	t.Setenv("GO_TELEMETRY_CHILD", "2") // no background process that writes into HOME
	t.Setenv("GOMODCACHE", filepath.Join(dir, "mod"))
	for root, copied := range map[string]bool{"mod/golang.org/toolchain@v1": true, "modern/go": false} {
		root = filepath.Join(dir, root)
		require.NoError(t, os.MkdirAll(filepath.Join(root, "bin"), 0o777))
		require.NoError(t, os.WriteFile(filepath.Join(root, "bin", "go"), nil, 0o555))
		t.Setenv("GOROOT", root)
		for range 2 { // the second finds the copy
			found, err := toolchain.Find(t.Context(), "go", dir)
			require.NoError(t, err)
			require.Equal(t, copied, found.Copied)
			require.Equal(t, copied, found.Root != root)
			require.FileExists(t, found.Go())
			require.ErrorContains(t, found.Patch(t.TempDir()), "try GOTOOLCHAIN=go")
		}
	}
}

// edited returns a toolchain with the sources that the overlay changes, in one of which a text is replaced.
func edited(t *testing.T, file, from, to string) *toolchain.Toolchain {
	installed := toolchaintest.NeedOverlay(t)
	root := t.TempDir()
	for _, dir := range []string{"runtime", "sync", "sync/atomic", "context", "net", "net/http", "math/rand", "math/rand/v2", "hash/maphash", "crypto/internal/constanttime", "os", "internal/sync", "internal/runtime/maps"} {
		require.NoError(t, os.MkdirAll(filepath.Join(root, "src", dir), 0o777))
		sources, err := filepath.Glob(filepath.Join(installed.Root, "src", dir, "*.[gs]*"))
		require.NoError(t, err)
		for _, source := range sources {
			text, err := os.ReadFile(source)
			require.NoError(t, err)
			name := dir + "/" + filepath.Base(source)
			if name == file {
				text = bytes.ReplaceAll(text, []byte(from), []byte(to))
			}
			require.NoError(t, os.WriteFile(filepath.Join(root, "src", name), text, 0o666))
		}
	}
	return &toolchain.Toolchain{Root: root, Version: toolchain.Supported}
}

// requireOnlyExactSeeds checks the files that a toolchain's overlay lists.
func requireOnlyExactSeeds(t *testing.T, patched *toolchain.Toolchain) {
	list, err := os.ReadFile(patched.Overlay)
	require.NoError(t, err)
	var overlay struct{ Replace map[string]string }
	require.NoError(t, json.Unmarshal(list, &overlay))
	var all string
	for _, path := range overlay.Replace {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		all += string(text)
	}
	require.True(t, strings.Contains(all, "func wlmsimBegin("), "no exact seeds")
	require.False(t, strings.Contains(all, "wlmsimOp"), "a hook")
}

func TestHooksThatDoNotFitLeaveExactSeeds(t *testing.T) {
	testenv.Slow(t)
	changed := edited(t, "runtime/chan.go", "func closechan(", "func chanclose(")
	err := changed.PatchForTests(t.Context(), t.TempDir())
	require.ErrorIs(t, err, toolchain.ErrNoHooks)
	require.ErrorContains(t, err, `chan.go: found "func closechan(c *hchan) {" 0 times, want 1`)
	requireOnlyExactSeeds(t, changed)

	// The anchors of a newer Go fit, but this one has no compiler.
	newer := edited(t, "", "", "")
	newer.Version = "go1.27.99"
	err = newer.PatchForTests(t.Context(), t.TempDir())
	require.ErrorIs(t, err, toolchain.ErrNoHooks)
	require.ErrorContains(t, err, "compile the hooks")
	requireOnlyExactSeeds(t, newer)
}

func TestOwnSourceFindsItsClone(t *testing.T) {
	if _, file, _, _ := runtime.Caller(0); !filepath.IsAbs(file) {
		t.Skip("-trimpath hides the clone; make race runs this")
	}
	source, err := toolchain.OwnSource(t.Context())
	require.NoError(t, err)
	require.FileExists(t, filepath.Join(source.Dir, "Makefile"))
}

func TestCheckoutRecognizesThisClone(t *testing.T) {
	source, err := toolchain.Checkout("../../..")
	require.NoError(t, err)
	require.DirExists(t, filepath.Join(source.Dir, source.Package))

	_, err = toolchain.Checkout(".")
	require.ErrorContains(t, err, "is not a clone of wlmsim")
}

func TestWorkspaceIsForeignUnlessItUsesTheClone(t *testing.T) {
	t.Setenv("GOWORK", "")
	t.Setenv("GOFLAGS", "-mod=readonly") // Go refuses a user's -mod=mod in a workspace.
	for use, foreign := range map[string]bool{".": true, "./service": true, "./clone": false} {
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, fstest.MapFS{
			"go.work":                  {Data: []byte("go 1.27\nuse " + use)},
			"go.mod":                   {Data: []byte("module example.com/root\ngo 1.27")},
			"service/go.mod":           {Data: []byte("module example.com/service\ngo 1.27")},
			"clone/go.mod":             {Data: []byte("module example.com/wlmsim\ngo 1.27")},
			"clone/cmd/wlmsim/main.go": {Data: []byte("package main")},
		}))
		source, err := toolchain.Checkout(filepath.Join(dir, "clone"))
		require.NoError(t, err)
		require.Equal(t, foreign, source.InForeignWorkspace(t.Context()), use)
	}
}
