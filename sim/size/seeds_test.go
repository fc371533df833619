package size_test

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/queue"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/size"
)

// ordinaryLog has a few searches per second, of about a second each, on two nodes.
func ordinaryLog(searches int) string {
	logs := func(*rand.Rand) string { return "logs" }
	return workload{searches, 2, 2, 250 * time.Millisecond, 700 * time.Millisecond, logs}.log(rand.New(rand.NewPCG(1, 0)))
}

func TestSeedIsSkippedOnlyIfItWouldRepeatTheFirstRun(t *testing.T) {
	const searches, seeds, limit = 100, 3, "groups.logs.node_limit=2"
	path := importLog(t, ordinaryLog(searches), nil)
	for _, test := range []struct {
		set  string
		runs int // of each limit
	}{
		{"cluster.latency=1ms", 1},
		{"cluster.latency=1ms..90ms", seeds},
		{"load.requests.via=data", seeds},
	} {
		t.Run(test.set, func(t *testing.T) {
			q, err := size.Read(path, size.Options{Set: []string{test.set, limit + ",3"}, Runs: seeds, Seed: 7})
			require.NoError(t, err)
			simulated, progress := 0, 0
			ctx := load.WithObserver(t.Context(), func(string, string, *load.Request) { simulated++ })
			r, err := q.Answer(ctx, 1, func() { progress++ })
			require.NoError(t, err)
			require.Equal(t, len(r.Sizing.Lines)*test.runs*searches, simulated)
			require.Equal(t, q.Runs(), progress)

			f, err := scenario.Read(path, test.set, limit)
			require.NoError(t, err)
			for i := range uint64(seeds) {
				want, err := queue.Run(f, 7+i)
				require.NoError(t, err)
				require.Equal(t, want.Loads["requests"], r.Sizing.Lines[0].Loads["requests"][i], "seed %d", 7+i)
			}
		})
	}
}

// BenchmarkOrdinaryLog sizes a limit with the defaults of wlmsim size. The log of 160,000 searches
// is about the longest that is simulated in full.
func BenchmarkOrdinaryLog(b *testing.B) {
	for _, searches := range []int{2_000, 20_000, 160_000, 200_000} {
		b.Run(strconv.Itoa(searches), func(b *testing.B) {
			path := importLog(b, ordinaryLog(searches), nil)
			o := goal("logs.throttled < 1%")
			o.Runs, o.Sample = 10, true
			for b.Loop() {
				answer(b, path, o)
			}
		})
	}
}
