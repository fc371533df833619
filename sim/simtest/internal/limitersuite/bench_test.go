//go:build unix

package limitersuite_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkSoundLimiter runs the whole suite, and fails if that takes over 15 CPU-seconds.
func BenchmarkSoundLimiter(b *testing.B) {
	needOverlay(b)
	for _, row := range []struct {
		name   string
		design design
	}{{"queue", queueing}, {"adaptive", adapting}, {"ticker", besideATicker(queueing)}} {
		b.Run(row.name, func(b *testing.B) {
			before := cpuTime(b)
			for b.Loop() {
				p, o := row.design("")
				require.Empty(b, record(b, p, o).failure)
			}
			seconds := (cpuTime(b) - before).Seconds() / float64(b.N)
			b.ReportMetric(seconds, "cpu-s/op")
			require.LessOrEqual(b, seconds, 15.0)
		})
	}
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
