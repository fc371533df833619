package shards

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/report"
)

// Gaps names the shards that are missing or stopped early, for each campaign.
func Gaps(all []report.Shard) (gaps []string) {
	campaigns := groupBy(all, func(s report.Shard) string { return s.Inputs })
	namesakes := map[string]int{}
	for _, campaign := range campaigns {
		namesakes[campaign[0].Command]++
	}
	for _, campaign := range campaigns {
		name := campaign[0].Command
		if namesakes[name] > 1 {
			name += fmt.Sprintf(" (inputs %s; other shards had different scenario contents or flags)", campaign[0].Inputs)
		}
		for _, gap := range campaignGaps(campaign) {
			gaps = append(gaps, name+": "+gap)
		}
	}
	return gaps
}

// campaignGaps names gaps by the smallest shard count, since a shard may have been split for a retry.
func campaignGaps(campaign []report.Shard) (gaps []string) {
	count, seeds := campaign[0].Count, campaign[0].Seeds
	finished, stopped := coverage{}, map[uint64]report.Shard{}
	for _, s := range campaign {
		if s.Finished >= s.Planned {
			finished.add(s)
		} else if s.Count == count {
			stopped[s.Index] = s
		}
	}
	var missing []uint64
	for index := range count {
		if finished.hasShard(index, count, seeds) {
			continue
		}
		if s, started := stopped[index]; started {
			gaps = append(gaps, fmt.Sprintf("shard %d of %d stopped after %d of %d runs", index, count, s.Finished, s.Planned))
		} else {
			missing = append(missing, index)
		}
	}
	if missing != nil {
		gaps = append(gaps, "missing "+listShards(missing, count))
	}
	return gaps
}

// coverage holds the indices of finished shards, by shard count.
type coverage map[uint64]map[uint64]bool

func (c coverage) add(s report.Shard) {
	if c[s.Count] == nil {
		c[s.Count] = map[uint64]bool{}
	}
	c[s.Count][s.Index] = true
}

func (c coverage) hasShard(index, count, seeds uint64) bool {
	if c[count][index] {
		return true
	}
	for offset := index; offset < seeds; offset += count {
		if !c.hasSeed(offset) {
			return false
		}
	}
	return true
}

func (c coverage) hasSeed(offset uint64) bool {
	for count, indices := range c {
		if indices[offset%count] {
			return true
		}
	}
	return false
}

// MixedBuilds returns a message with the shards of each build, or none if there is one build.
func MixedBuilds(all []report.Shard) []string {
	builds := groupBy(all, func(s report.Shard) string { return s.Build })
	if len(builds) < 2 {
		return nil
	}
	lines := []string{"the shards come from different builds; use one binary for all:"}
	for _, build := range builds {
		for _, part := range groupBy(build, func(s report.Shard) string { return fmt.Sprint(s.Inputs, s.Count) }) {
			var indices []uint64
			for _, s := range part {
				indices = append(indices, s.Index)
			}
			lines = append(lines, fmt.Sprintf("  %s: %s (%s)", part[0].Build, listShards(slices.Compact(indices), part[0].Count), part[0].Command))
		}
	}
	return []string{strings.Join(lines, "\n")}
}

// groupBy returns sorted groups, in the order of their keys.
func groupBy(all []report.Shard, key func(report.Shard) string) (groups [][]report.Shard) {
	byKey := map[string][]report.Shard{}
	for _, s := range slices.SortedFunc(slices.Values(all), compareShards) {
		byKey[key(s)] = append(byKey[key(s)], s)
	}
	for _, k := range slices.Sorted(maps.Keys(byKey)) {
		groups = append(groups, byKey[k])
	}
	return groups
}

// listShards formats ascending indices as "shards 0..2, 4 of 10".
func listShards(indices []uint64, count uint64) string {
	if len(indices) == 1 {
		return fmt.Sprintf("shard %d of %d", indices[0], count)
	}
	var ranges []string
	var first uint64
	for i, index := range indices {
		if i > 0 && index == indices[i-1]+1 {
			ranges[len(ranges)-1] = fmt.Sprintf("%d..%d", first, index)
			continue
		}
		first = index
		ranges = append(ranges, fmt.Sprint(index))
	}
	return fmt.Sprintf("shards %s of %d", strings.Join(ranges, ", "), count)
}
