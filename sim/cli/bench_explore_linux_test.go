package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

const adminAndThreeClients = `
profile: reviewed
explore:
  node: m1
  actors:
    admin: [{put_group: reports, node_limit: 2}, {put_group: reports, node_limit: 1}, {delete_group: reports}]
    alice: [{search: a, group: reports, hold: true}]
    bob: [{search: b, group: reports, hold: true}]
    carol: [{search: c, group: reports, hold: true}]
  observe: {a: a, b: b, c: c, default: stats.DEFAULT_WORKLOAD_GROUP.total_throttled}
expect:
  - never: default > 0
  - never: a == 429 and b == 429 and c == 429
  - sometimes: c == 429
`

const twoAdminsAndThreeClients = `
groups: {g: {node_limit: 2}, h: {node_limit: 1}}
explore:
  node: m1
  actors:
    lower: [{put_group: g, node_limit: 1}]
    raise: [{put_group: h, node_limit: 2}]
    a: [{search: a1, group: g}, {search: a2, group: h}]
    b: [{search: b1, group: g}, {search: b2, group: h}]
    c: [{search: c1, group: h}, {search: c2, group: g}]
  observe: {g: permits.m1.g.peak, h: permits.m1.h.peak}
expect:
  - g <= 2 and h <= 2
`

// BenchmarkLargeExploration explores a million schedules to the end, and far more for ten minutes. Run it
// with -benchtime 1x.
func BenchmarkLargeExploration(b *testing.B) {
	b.Run("finished", func(b *testing.B) {
		for b.Loop() {
			e, _ := measureExploration(b, adminAndThreeClients)
			require.True(b, e.Complete)
			require.LessOrEqual(b, e.Executed, 230_000)
		}
	})
	b.Run("unfinished", func(b *testing.B) {
		for b.Loop() {
			_, peakMB := measureExploration(b, twoAdminsAndThreeClients)
			require.Less(b, peakMB, 500.0)
		}
	})
}

// measureExploration runs wlmsim explore for at most ten minutes. The peak is that of its worker.
func measureExploration(b *testing.B, text string) (e *result.Exploration, peakMB float64) {
	path := filepath.Join(b.TempDir(), "large.yaml")
	require.NoError(b, os.WriteFile(path, []byte(text), 0o600))
	command := exec.Command("wlmsim", "explore", path, "--timeout", "10m", "--format", "json")
	out, runErr := command.Output() // An unfinished exploration exits with 3, and still has a result.
	results, err := report.Read(bytes.NewReader(out))
	require.NoError(b, err, "wlmsim: %v", runErr)

	e = results[0].Exploration
	peakMB = float64(command.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) * 1024 / 1e6
	b.ReportMetric(peakMB, "peak-MB")
	b.ReportMetric(float64(e.Schedules), "schedules")
	b.ReportMetric(float64(e.Executed), "executed")
	return e, peakMB
}
