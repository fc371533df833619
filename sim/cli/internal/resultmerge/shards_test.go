package resultmerge

import (
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestGapsAreNamed(t *testing.T) {
	require.Equal(t, []string{"fuzz: shard 8/10 stopped after 4 of 10 runs", "fuzz: missing shards 0/10 to 2/10, 4/10 to 7/10, 9/10"}, Gaps([]report.Shard{
		{Command: "fuzz", Seeds: 100, Index: 3, Count: 10, Planned: 10, Finished: 10},
		{Command: "fuzz", Seeds: 100, Index: 8, Count: 10, Planned: 10, Finished: 4},
	}))
}

func TestGapsOfASplitShardAreItsParts(t *testing.T) {
	shard := func(index, count uint64, finished int) report.Shard {
		return report.Shard{Command: "fuzz", Seeds: 16, Index: index, Count: count, Planned: int(16 / count), Finished: finished}
	}
	all := []report.Shard{shard(0, 2, 8), shard(1, 4, 4)}
	require.Equal(t, []string{"fuzz: missing shard 3/4"}, Gaps(all))
	all = append(all, shard(1, 2, 1), shard(3, 8, 1))
	require.Equal(t, []string{"fuzz: shard 3/8 stopped after 1 of 2 runs", "fuzz: missing shard 7/8"}, Gaps(all))
}

// randomShard returns a shard that has either finished or stopped before its first run.
func randomShard(random *rand.Rand, seeds uint64) (file File) {
	s := report.Shard{Seeds: seeds, Count: 1 + random.Uint64N(5)}
	s.Index = random.Uint64N(s.Count)
	finishes := random.IntN(4) > 0
	for seed := s.Index; seed < seeds; seed += s.Count {
		s.Planned++
		if finishes {
			s.Finished++
			file.Results = append(file.Results, &result.Result{Seed: seed, Repeat: fmt.Sprint(seed)})
		}
	}
	file.Shards = []report.Shard{s}
	return file
}

func TestMergeIsCompleteExactlyIfEverySeedRan(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	merge := func(files ...File) File {
		merged, err := Merge(files, io.Discard)
		require.NoError(t, err)
		return File{Document: merged}
	}
	for range 500 {
		seeds := 1 + random.IntN(20)
		var files []File
		for range 2 + random.IntN(6) {
			files = append(files, randomShard(random, uint64(seeds)))
		}
		all := merge(files...)
		require.Equal(t, len(all.Results) == seeds, Gaps(all.Shards) == nil, "%+v", all.Shards)
		split := len(files) / 2
		require.Equal(t, all, merge(merge(files[split:]...), merge(files[:split]...)), "in stages")
	}
}
