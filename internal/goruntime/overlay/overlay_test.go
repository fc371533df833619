package overlay_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/overlay"
	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain/toolchaintest"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

// goroot returns the root directory of the toolchain that runs the test.
func goroot(t *testing.T) string {
	t.Helper()
	return toolchaintest.NeedOverlay(t).Root
}

// readReplacements returns an overlay file's map from original paths to their replacements.
func readReplacements(t *testing.T, path string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	var file struct{ Replace map[string]string }
	require.NoError(t, json.Unmarshal(text, &file))
	return file.Replace
}

// Invariants 1 and 2, with the installed toolchain.
func TestOverlayAppliesToInstalledToolchain(t *testing.T) {
	root := goroot(t)
	path, err := overlay.Write(root, t.TempDir())
	require.NoError(t, err)
	require.True(t, filepath.IsAbs(path))
	replace := readReplacements(t, path)
	require.Contains(t, replace, filepath.Join(root, "src", "runtime", "proc.go"))
	for from, to := range replace {
		edited, err := os.ReadFile(to)
		require.NoError(t, err)
		require.Contains(t, string(edited), "wlmsim")
		if original, err := os.ReadFile(from); err == nil {
			require.NotContains(t, string(original), "wlmsim", "%s must be unchanged", from)
		}
	}
}

func TestASecondWriteTouchesNothing(t *testing.T) {
	root, dir := goroot(t), t.TempDir()
	path, err := overlay.Write(root, dir)
	require.NoError(t, err)
	before, err := os.Stat(path)
	require.NoError(t, err)
	again, err := overlay.Write(root, dir)
	require.NoError(t, err)
	require.Equal(t, path, again)
	after, err := os.Stat(path)
	require.NoError(t, err)
	require.Equal(t, before.ModTime(), after.ModTime())
}

// editedToolchain copies the toolchain files that the overlay edits, and returns the root of the
// copy. In the given file, it replaces every occurrence of from with to.
func editedToolchain(t *testing.T, file, from, to string) string {
	t.Helper()
	root, copyRoot := goroot(t), t.TempDir()
	path, err := overlay.Write(root, t.TempDir())
	require.NoError(t, err)
	for original := range readReplacements(t, path) {
		name, err := filepath.Rel(root, original)
		require.NoError(t, err)
		text, err := os.ReadFile(original)
		if os.IsNotExist(err) { // The overlay adds this file.
			continue
		}
		require.NoError(t, err)
		if name == filepath.Join("src", filepath.FromSlash(file)) {
			require.Contains(t, string(text), from)
			text = []byte(strings.ReplaceAll(string(text), from, to))
		}
		require.NoError(t, os.MkdirAll(filepath.Join(copyRoot, filepath.Dir(name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(copyRoot, name), text, 0o600))
	}
	return copyRoot
}

func TestOverlayAppliesToUnchangedCopy(t *testing.T) {
	_, err := overlay.Write(editedToolchain(t, "runtime/time.go", "cheaprand", "cheaprand"), t.TempDir())
	require.NoError(t, err)
}

// Invariant 1, with toolchains in which an expected text is missing, or occurs once too often.
func TestToolchainMismatchNamesFileAndText(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ name, file, from, to, text string }{
		{"gone", "runtime/time.go", "t.rand = cheaprand()", "t.rand = draw()", "t.rand = cheaprand()"},
		{"elsewhere", "context/context.go", "range c.children", "range c.kids", "for child := range c.children {"},
		{"twice", "runtime/select.go", "package runtime", "package runtime // cheaprandn(uint32(norder", "cheaprandn(uint32(norder"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root, dir := editedToolchain(t, c.file, c.from, c.to), filepath.Join(t.TempDir(), "overlay")
			_, err := overlay.Write(root, dir)
			var missing *overlay.MissingError
			require.ErrorAs(t, err, &missing)
			require.Equal(t, filepath.Join(root, "src", filepath.FromSlash(c.file)), missing.File)
			require.Equal(t, c.text, missing.Text)
			require.ErrorContains(t, err, missing.File)
			require.ErrorContains(t, err, c.text)
			_, err = os.Stat(dir)
			require.ErrorIs(t, err, fs.ErrNotExist, "a failed Write must create nothing")
		})
	}
}

func TestAllMismatchesAreReportedTogether(t *testing.T) {
	root := editedToolchain(t, "runtime/rand.go", "chacha8", "chacha9")
	require.NoError(t, os.Remove(filepath.Join(root, "src", "runtime", "sema.go")))
	_, err := overlay.Write(root, t.TempDir())
	require.ErrorContains(t, err, "rand.go")
	require.ErrorContains(t, err, "sema.go")
}
