package size

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These are the values of cluster.placement.
const aligned, balanced = "aligned", "balanced"

// assumesPlacement reports whether it is only a guess which data nodes hold the shards of f. An import always guesses
// that they are balanced.
func (q *Question) assumesPlacement(f *scenario.File) bool {
	isChosen := slices.ContainsFunc(q.options.Set, func(set string) bool { return strings.HasPrefix(set, "cluster.placement=") })
	return !isChosen && (f.Cluster.Placement == "" || (q.isImport() && f.Cluster.Placement == balanced))
}

// placementMovesShards reports whether the two placements put any shard of f on different nodes.
func placementMovesShards(f *scenario.File) bool {
	f = f.Filled()
	f.Cluster.Placement = balanced
	dataNodes := len(f.NodesWith(cluster.Data))
	return slices.ContainsFunc(f.Cluster.CreateIndices(), func(x cluster.CreateIndex) bool { return x.FirstNode%dataNodes != 0 })
}

func otherPlacement(f *scenario.File) string {
	if f.Cluster.Placement == balanced {
		return aligned
	}
	return balanced
}

// tryOtherPlacement sets s.placementDecides. A second search would double the time. So it only checks whether the
// other placement changes the verdict on the row that answers, or on the next row, which misses the goals.
func (s *limitSearch) tryOtherPlacement() error {
	q, answering := s.q, s.answering()
	countDecides := s.sample.long && q.countDecidesGoals()
	if len(q.goals) == 0 || countDecides || !q.assumesPlacement(answering.file) || !placementMovesShards(answering.file) {
		return nil
	}
	rows := []candidate{*answering}
	next := s.best - 1
	if s.wantsLargest {
		next = s.best + 1
	}
	if answering.Meets && !answering.Free && next >= 0 && next < len(s.candidates) {
		rows = append(rows, s.candidates[next])
	}

	asWritten := variant{sample: s.sample, down: q.options.Down, floor: s.allUp}
	if q.axes.onlyLimits() {
		asWritten.count = q.count
	}
	moved := asWritten.with("", func(f *scenario.File) { f.Cluster.Placement = otherPlacement(f) })
	for _, row := range rows {
		other := []candidate{row}
		if err := s.run(other, moved); err != nil {
			return err
		}
		if other[0].Meets == row.Meets {
			continue
		}
		// Other nodes also draw other service times, which can tip a close verdict. The placement itself matters only
		// if searches wait for threads.
		for _, tried := range []struct {
			c candidate
			v variant
		}{{row, asWritten}, {other[0], moved}} {
			waits, err := s.waitsForThreads(tried.c, tried.v)
			if err != nil || waits {
				s.placementDecides = waits
				return err
			}
		}
	}
	return nil
}

// waitsForThreads reports whether larger search pools would change the results that c has under v. A node that is
// down counts too, because the placement decides which shards it takes along.
func (s *limitSearch) waitsForThreads(c candidate, v variant) (bool, error) {
	if v.down != "" {
		return true, nil
	}
	ample := []candidate{c}
	err := s.run(ample, v.with("", func(f *scenario.File) { f.Cluster.Workers = ampleWorkers }))
	return !reflect.DeepEqual(ample[0].Loads, c.Loads), err
}

// describePlacement returns the sentences that name the assumed placement, or nil if the answer does not depend on it.
func (e *explanation) describePlacement() []string {
	if !e.placementDecides {
		return nil
	}
	other := otherPlacement(e.chosen().file)
	assumed := aligned + ": the first shards of all indices are on the same data node"
	if other == aligned {
		assumed = balanced + ": each index begins on the data node after the previous index"
	}
	return []string{fmt.Sprintf("The answer depends on the placement of the shards, which is assumed to be %s. "+
		"Check _cat/shards, and compare with --set cluster.placement=%s", assumed, other)}
}
