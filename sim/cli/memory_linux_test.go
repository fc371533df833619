package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestOutOfMemoryIsInconclusive(t *testing.T) {
	if testenv.Race() {
		t.Skip("the race detector does not start under ulimit")
	}
	if !testenv.Soak() {
		t.Skip("fills 2 GB; set WLMSIM_SOAK=1")
	}
	for command, text := range map[string]string{
		"merge": `{"results":[` + strings.Repeat("{},", 10_000_000) + `{}]}`,
		"size":  "cluster: {indices: {a: {shards: 1024}}}\nload: {a: {rate: 900000/s, for: 10s, takes: 1h}}",
	} {
		path := filepath.Join(t.TempDir(), "input.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		output, err := exec.Command("sh", "-c", `ulimit -d 2000000 && exec wlmsim "$0" "$1"`, command, path).CombinedOutput()
		require.EqualError(t, err, "exit status 3", "%.500s", output)
		require.Regexp(t, `out of memory: \d+ MiB in use, and ulimit -d is 1953 MiB`, string(output))
	}
}
