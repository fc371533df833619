package resultmerge

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/report"
)

// Gaps returns messages about the shards that are missing or stopped early. Shards with the same
// scenario contents and flags form a campaign, and each campaign is checked separately.
func Gaps(all []report.Shard) (gaps []string) {
	campaigns := campaignsOf(all)
	namesakes := map[string]int{}
	for _, campaign := range campaigns {
		namesakes[campaign[0].Command]++
	}
	for _, campaign := range campaigns {
		name := campaign[0].Command
		if namesakes[name] > 1 {
			name += fmt.Sprintf(" (inputs %s; other shards had different scenario contents or flags)",
				campaign[0].Inputs)
		}
		for _, gap := range campaignGaps(campaign) {
			gaps = append(gaps, name+": "+gap)
		}
	}
	return gaps
}

// campaignsOf groups the shards that have the same scenario contents and flags.
func campaignsOf(all []report.Shard) [][]report.Shard {
	return groupBy(all, func(s report.Shard) string { return s.Inputs })
}

// shardID identifies a shard by the two numbers in --shard INDEX/COUNT.
type shardID struct{ index, count uint64 }

func (id shardID) String() string { return fmt.Sprintf("%d/%d", id.index, id.count) }

// campaignGaps returns messages about the missing and unfinished shards of one campaign, whose shards
// must be sorted by count.
//
// A user may rerun a shard in parts, for example shard 1/2 as 1/4 and 3/4. The messages then name the
// missing part, such as 3/4. Otherwise they use the smallest shard count in the campaign.
func campaignGaps(campaign []report.Shard) (gaps []string) {
	finished := coverage{}
	stopped := map[shardID]report.Shard{}
	for _, s := range campaign {
		// A shard counts as finished even if some of its runs were stopped midway. Each such run has a result, and
		// [Unfinished] reports that result until a retry replaces it.
		if s.Finished+s.Incomplete >= s.Planned {
			finished.add(s)
		} else {
			stopped[shardID{s.Index, s.Count}] = s
		}
	}

	splits := splitsOf(campaign)
	missing := map[uint64][]uint64{}
	var visit func(whole shardID, count uint64)
	visit = func(whole shardID, count uint64) {
		for index := whole.index; index < count; index += whole.count {
			id := shardID{index, count}
			switch s, started := stopped[id]; {
			case finished.hasShard(index, count, campaign[0].Seeds):
			case splits[id] > 0:
				visit(id, splits[id])
			case started:
				gaps = append(gaps, fmt.Sprintf("shard %v stopped after %d of %d runs", id, s.Finished, s.Planned))
			default:
				missing[count] = append(missing[count], index)
			}
		}
	}
	visit(shardID{0, 1}, campaign[0].Count)

	for _, count := range slices.Sorted(maps.Keys(missing)) {
		slices.Sort(missing[count])
		gaps = append(gaps, "missing "+listShards(missing[count], count))
	}
	return gaps
}

// splitsOf finds the shards that were rerun in smaller parts, and maps each to the smallest shard
// count among its parts. For example, if shard 1/2 was rerun as 1/4 and 3/4, it maps 1/2 to 4.
// campaign must be sorted by shard count.
func splitsOf(campaign []report.Shard) map[shardID]uint64 {
	splits := map[shardID]uint64{}
	counts := map[uint64]bool{}
	for _, s := range campaign {
		counts[s.Count] = true
		for count := range counts {
			whole := shardID{s.Index % count, count}
			if count < s.Count && s.Count%count == 0 && splits[whole] == 0 {
				splits[whole] = s.Count
			}
		}
	}
	return splits
}

// coverage is the set of finished shards: c[n][i] is true if --shard i/n has finished.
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

// MixedBuilds returns nil if the same wlmsim binary ran all shards. Otherwise it returns one message
// that lists which binary ran which shards.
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
			listed := listShards(slices.Compact(indices), part[0].Count)
			lines = append(lines, fmt.Sprintf("  %s: %s (%s)", part[0].Build, listed, part[0].Command))
		}
	}
	return []string{strings.Join(lines, "\n")}
}

// groupBy groups the shards that have the same key. The groups are sorted by key, and the shards
// within each group by compareShards.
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

// listShards formats ascending indices as "shards 0/10 to 2/10, 4/10".
func listShards(indices []uint64, count uint64) string {
	if len(indices) == 1 {
		return fmt.Sprintf("shard %v", shardID{indices[0], count})
	}
	var ranges []string
	var first uint64
	for i, index := range indices {
		if i > 0 && index == indices[i-1]+1 {
			ranges[len(ranges)-1] = fmt.Sprintf("%v to %v", shardID{first, count}, shardID{index, count})
			continue
		}
		first = index
		ranges = append(ranges, shardID{index, count}.String())
	}
	return "shards " + strings.Join(ranges, ", ")
}
