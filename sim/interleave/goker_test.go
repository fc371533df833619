package interleave_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

var (
	kernelName = regexp.MustCompile(`register\("(\w+)"`)
	repetition = regexp.MustCompile(`(?m)^\tfor i := 0; i <=? \d+; i\+\+ \{`)
	finalSleep = regexp.MustCompile(`(?m)^\t\ttime\.Sleep\(`)
	blockedBug = regexp.MustCompile(`: (deadlock|goroutine leak): `)
)

// runOnce returns a kernel whose entry point runs it once instead of up to 10,000 times.
func runOnce(source string) (name, edited string) {
	name = kernelName.FindStringSubmatch(source)[1]
	entry := regexp.MustCompile(`(?ms)^func ` + name + `\(\) \{.*?^\}`)
	return name, entry.ReplaceAllStringFunc(source, func(f string) string {
		f = repetition.ReplaceAllString(f, "\tfor i := 0; i < 1; i++ {")
		f = finalSleep.ReplaceAllString(f, "\t\tsettle(")
		return strings.Replace(f, `prof := pprof.Lookup("goroutineleak")`, "prof, _ := noProfile{}, pprof.Lookup", 1)
	})
}

// Go ships the blocking bugs of the GoKer benchmark, for the tests of its goroutine leak profile.
// docs/development/mutants.md has the figures that this test logs.
func TestGoKer(t *testing.T) {
	if !testenv.Soak() {
		t.Skip("takes minutes: set WLMSIM_SOAK=1")
	}
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	tools, err := toolchain.Find(t.Context(), "go", root)
	require.NoError(t, err)
	require.NoError(t, tools.PatchForTests(t.Context(), t.TempDir()))
	dir := t.TempDir()
	read := func(path string) string {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return string(text)
	}
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	write("go.mod", fmt.Sprintf("module goker\ngo 1.27.0\nrequire github.com/wlmsim/wlmsim v0.0.0\nreplace github.com/wlmsim/wlmsim => %q\n", root))
	write("go.sum", read(filepath.Join(root, "go.sum")))
	write("driver_test.go", read("testdata/goker/driver_test.go"))
	files, err := filepath.Glob(filepath.Join(tools.Root, "src/runtime/testdata/testgoroutineleakprofile/goker/*[0-9].go"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	var names []string
	for _, file := range files {
		name, source := runOnce(read(file))
		names = append(names, name)
		write(filepath.Base(file), source)
	}
	for binary, overlay := range map[string]string{"plain": "", "hooked": tools.Overlay} {
		c := plainCommand(tools.Go(), "test", "-C", dir, "-c", "-mod=mod", "-overlay="+overlay, "-o", binary)
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}

	var explored, byDefault, once, often atomic.Int32
	var group errgroup.Group
	group.SetLimit(8) // the plain runs mostly wait
	for _, name := range names {
		run := func(binary, test, runs string) (out []byte, failed bool) {
			c := exec.Command(filepath.Join(dir, binary), "-test.run="+test)
			c.Env = []string{"KERNEL=" + name, "RUNS=" + runs}
			out, err := c.CombinedOutput()
			return out, err != nil
		}
		group.Go(func() error {
			out, _ := run("hooked", "Default", "")
			if blockedBug.Match(out) {
				byDefault.Add(1)
			} else {
				out, _ = run("hooked", "Options", "")
			}
			if !blockedBug.Match(out) {
				assert.Contains(t, []string{"Hugo3251", "Moby27782"}, name, "%s", out)
			} else {
				explored.Add(1)
				t.Logf("%s%s%s", name, blockedBug.Find(out), regexp.MustCompile(`found in schedule \d+`).Find(out))
			}
			for runs, count := range map[string]*atomic.Int32{"1": &once, "1000": &often} {
				if _, failed := run("plain", "Plain", runs); failed {
					count.Add(1)
				}
			}
			return nil
		})
	}
	require.NoError(t, group.Wait())
	t.Logf("of %d kernels, interleave finds %d (%d without options), one plain run %d, and 1,000 plain runs %d", len(names), explored.Load(), byDefault.Load(), once.Load(), often.Load())
}
