package toolchaintest_test

import (
	"fmt"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain/toolchaintest"
)

// recorder is a test that records how it ends.
type recorder struct {
	testing.TB
	ending string
}

func (r *recorder) Fatal(args ...any) { r.end("failed", args) }
func (r *recorder) Skip(args ...any)  { r.end("skipped", args) }

func (r *recorder) end(how string, args []any) {
	r.ending = how + ": " + fmt.Sprint(args...)
	runtime.Goexit()
}

func TestUnknownToolchainIsSkippedExceptInCI(t *testing.T) {
	t.Setenv("GOTOOLCHAIN", "local")
	t.Setenv("GOFLAGS", "")
	t.Setenv("GOROOT", t.TempDir())
	for _, row := range []struct{ ci, want string }{{"", "skipped"}, {"true", "failed"}} {
		t.Run(row.want, func(t *testing.T) {
			t.Setenv("CI", row.ci)
			r := &recorder{TB: t}
			var test sync.WaitGroup
			test.Go(func() { toolchaintest.NeedOverlay(r) })
			test.Wait()
			require.Contains(t, r.ending, row.want+": the deterministic build does not support this Go toolchain")
		})
	}
}
