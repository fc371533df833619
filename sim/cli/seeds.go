package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/campaign"
)

// parseSeeds returns the seeds that --seeds A..B and --shard I/N select. It returns the zero value if
// neither flag is set.
func parseSeeds(seeds, shard string) (campaign.Seeds, error) {
	if seeds == "" {
		if shard != "" {
			return campaign.Seeds{}, errors.New("--shard requires --seeds A..B")
		}
		return campaign.Seeds{}, nil
	}
	first, last, ok := strings.Cut(seeds, "..")
	a, errA := strconv.ParseUint(first, 10, 64)
	b, errB := strconv.ParseUint(last, 10, 64)
	switch {
	case !ok || errA != nil || errB != nil:
		return campaign.Seeds{}, fmt.Errorf("--seeds %q: want A..B, such as 1..100", seeds)
	case a > b:
		return campaign.Seeds{}, fmt.Errorf("--seeds %s: %d is greater than %d", seeds, a, b)
	case b-a >= maxRuns*maxShards:
		return campaign.Seeds{}, fmt.Errorf("--seeds %s: more than %d seeds", seeds, maxRuns*maxShards)
	}
	r := campaign.Seeds{From: a, Count: b - a + 1, Every: 1}
	if shard == "" {
		return r, nil
	}
	return shardOf(r, shard)
}

// maxShards is the largest N in --shard I/N, the flag that splits a range of seeds across N machines.
const maxShards = 100_000

func shardOf(r campaign.Seeds, text string) (campaign.Seeds, error) {
	place, of, ok := strings.Cut(text, "/")
	i, errI := strconv.ParseUint(place, 10, 64)
	n, errN := strconv.ParseUint(of, 10, 64)
	if !ok || errI != nil || errN != nil || n < 1 || n > maxShards || i >= n {
		return campaign.Seeds{}, fmt.Errorf("--shard %q: want I/N with N from 1 to %d, and I from 0 to N-1",
			text, maxShards)
	}
	if i >= r.Count {
		// There are more shards than seeds, so this shard gets no seed.
		return campaign.Seeds{Every: n}, nil
	}
	return campaign.Seeds{From: r.From + i, Count: (r.Count - i + n - 1) / n, Every: n}, nil
}
