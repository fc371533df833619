package cli

import (
	"bufio"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkDayOfSearches imports and sizes a slow log of ten million searches, which takes 3.5 GB
// of disk with its trace. Run it with -benchtime 1x.
func BenchmarkDayOfSearches(b *testing.B) {
	dir := b.TempDir()
	writeDay(b, filepath.Join(dir, "day.log"), 10_000_000)
	measure := func(b *testing.B, args ...string) {
		command := exec.Command("wlmsim", args...)
		command.Dir = dir
		out, err := command.CombinedOutput()
		require.NoError(b, err, "%s", out)
		b.ReportMetric(float64(command.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024, "peak-MiB")
		b.ReportMetric(command.ProcessState.UserTime().Seconds(), "user-s")
	}
	b.Run("import", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			measure(b, "import", "day.log", "--field", "user=id", "-o", fmt.Sprintf("day%d.yaml", i))
		}
	})
	b.Run("size", func(b *testing.B) {
		for b.Loop() {
			measure(b, "size", "day0.yaml", "--goal", "logs.throttled < 2%")
		}
	})
}

// BenchmarkOrdinaryLog reports the CPU time of wlmsim size for a goal on throttling. The log of 160,000 searches is the
// longest that is simulated whole. One of 25,000 with nodes, or of 2,500 without, is the longest that gets every check.
func BenchmarkOrdinaryLog(b *testing.B) {
	for _, kind := range []string{"with-nodes", "without-nodes"} {
		for _, searches := range []int{2_500, 25_000, 100_000, 160_000, 200_000} {
			b.Run(fmt.Sprint(kind, "/", searches), func(b *testing.B) {
				dir := b.TempDir()
				cpuTime := func(args ...string) time.Duration {
					command := exec.Command("wlmsim", args...)
					command.Dir = dir
					out, err := command.CombinedOutput()
					require.NoError(b, err, "%s", out)
					return command.ProcessState.UserTime() + command.ProcessState.SystemTime()
				}
				require.NoError(b, os.WriteFile(filepath.Join(dir, "log.csv"), ordinaryLog(searches, kind == "with-nodes"), 0o666))
				cpuTime("import", "log.csv", "-o", "log.yaml")

				var total time.Duration
				for b.Loop() {
					total += cpuTime("size", "log.yaml", "--goal", "logs.throttled < 1%")
				}
				b.ReportMetric(total.Seconds()/float64(b.N), "cpu-s/op")
			})
		}
	}
}

// ordinaryLog returns a log of two users and two nodes, with five searches per second of about a second each.
func ordinaryLog(searches int, hasNodes bool) []byte {
	log := []byte("start_time,user,index,duration_ms")
	if hasNodes {
		log = append(log, ",node"...)
	}
	random := rand.New(rand.NewPCG(1, 0))
	at := time.Date(2026, 3, 17, 0, 0, 0, 0, time.UTC)
	for range searches {
		at = at.Add(time.Duration(random.ExpFloat64() * float64(200*time.Millisecond)))
		took, node := 1+int(700*math.Exp(random.NormFloat64())), random.IntN(2)
		log = fmt.Appendf(log, "\n%s,u%d,logs,%d", at.Format("2006-01-02T15:04:05.000Z"), random.IntN(2), took)
		if hasNodes {
			log = fmt.Appendf(log, ",n%d", node)
		}
	}
	return append(log, '\n')
}

// writeDay writes the slow log of six nodes and 10,000 users, a few of them heavy.
func writeDay(b *testing.B, path string, searches int) {
	file, err := os.Create(path)
	require.NoError(b, err)
	out := bufio.NewWriter(file)
	random := rand.New(rand.NewPCG(1, 0))
	users := rand.NewZipf(random, 1.1, 5, 9999)
	indices := []string{"logs-*", "logs-2026.03.16", "logs-2026.03.17", "orders"}
	midnight, gap := time.Date(2026, 3, 17, 0, 0, 0, 0, time.UTC), 24*time.Hour/time.Duration(searches)
	for i := range searches {
		end := midnight.Add(time.Duration(i)*gap + time.Duration(random.Int64N(int64(gap))))
		fmt.Fprintf(out, "[%s][TRACE][c.s.r.slowlog] [n%d] took[%dms], took_millis[%[3]d], phase_took_millis[{expand=0, query=%[3]d, fetch=0}], "+
			"total_hits[7 hits], search_type[QUERY_THEN_FETCH], shards[{total:6, successful:6, skipped:0, failed:0}], indices[%s], "+
			`source[{"size":10,"query":{"term":{"a":"b"}}}], id[user%d]`+"\n",
			end.Format("2006-01-02T15:04:05,000"), random.IntN(6), int(60*math.Exp(random.NormFloat64())), indices[random.IntN(len(indices))], users.Uint64())
	}
	require.NoError(b, out.Flush())
	require.NoError(b, file.Close())
}
