package toolchaintest

import (
	"os"
	"testing"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
)

// NeedOverlay returns the installed toolchain, patched with the whole overlay. If the overlay does not
// fit, it skips the test with the reason. In CI it fails the test instead, since nobody would see the skip.
func NeedOverlay(t testing.TB) *toolchain.Toolchain {
	t.Helper()
	installed, err := toolchain.Find(t.Context(), "go", ".")
	if err != nil {
		t.Fatal(err)
	}
	if err := installed.PatchForTests(t.Context(), t.TempDir()); err != nil {
		if os.Getenv("CI") != "" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	return installed
}
