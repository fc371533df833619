package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// Each file has the key cluster already, so advice to add that key would make the file invalid.
func TestFollowingTheAdviceOnFailureDetectionEndsTheNote(t *testing.T) {
	testenv.Slow(t)
	const (
		cluster     = "cluster:\n  managers: 1\n  data: 2\n  coordinators: 1\n"
		pausedOwner = `groups: {g: {shared_limit: 1}}
load: {web: {group: g, via: m1, every: 1s, takes: 20s, for: 15s}}
steps: [{at: 500ms, pause: owner of g, for: 15s}]`
	)
	for _, row := range []struct{ name, format, note, file string }{
		{"dead node", "text", "taken for dead", "steps: [{at: 1s, pause: d1, for: 10s}]"},
		{"lost request", "text", "was lost in a partition", "steps: [{at: 1s, link: [d1, rest], loss: 1, for: 3s}, {at: 1100ms, search: s}, {at: 9s, search: last}]"},
		{"silent node", "text", "stopped waiting for a node", "steps: [{at: 1s, pause: d1, for: 900ms}, {at: 1100ms, search: s, timeout: 100ms}]"},
		{
			"overlapping updates", "text", "updates overlapped",
			"steps: [{at: 1s, delay: applier.published, node: d2, for: 5s}, {at: 1s, put_group: g}, {at: 2s, put_group: h}]",
		},
		{"known bug in the report", "text", "may have provoked", pausedOwner},
		{"known bug in a check's message", "json", "may have provoked", pausedOwner},
	} {
		t.Run(row.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "f.yaml")
			run := func(text string) string {
				require.NoError(t, os.WriteFile(path, []byte(text), 0o666))
				code, out, errs := command("run", path, "--jobs", "0", "--format", row.format)
				require.Zero(t, code, out+errs)
				return strings.Join(strings.Fields(out), " ")
			}

			report := run(cluster + "  failure_detection: fast\n" + row.file)
			advice := regexp.MustCompile(row.note + `.*?(?:To simulate that, set|run it again with) (\S+ \S+) (\w+ \w+)`).FindStringSubmatch(report)
			require.NotNil(t, advice, report)
			require.Equal(t, "under cluster", advice[2])
			require.NotContains(t, run(cluster+"  "+advice[1]+"\n"+row.file), row.note)
		})
	}
}
