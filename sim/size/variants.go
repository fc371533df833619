package size

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// variant is the file under other circumstances, such as with a node down or with slower searches.
// A variant that has only a sample stands for the file as it is.
type variant struct {
	sample
	down    string                 // This node is down, unless the name is "".
	allUp   bool                   // All nodes are up, despite [Options].Down.
	assumes []string               // These phrases describe the changes, as in "a single busy user".
	changes []func(*scenario.File) // They replace what the file only assumes.
	count   *count                 // All candidates share this count, if it is not nil.
	// floor is the choice with all nodes up, and no lower limit passes. A lost node can make searches
	// shorter or spread them more evenly, but the limit has to hold both before and after the loss.
	floor *candidate
}

// The phrases for the assumptions that both variants and the offer make.
const (
	oneUser = "a single busy user"
	oneNode = "one coordinator for all searches"
)

// with returns the variant with one more change.
func (v variant) with(phrase string, change func(*scenario.File)) variant {
	v.assumes, v.changes = append(slices.Clip(v.assumes), phrase), append(slices.Clip(v.changes), change)
	return v
}

// belowFloor reports whether the limit of an axis is lower than the goals need with all nodes up.
func (v *variant) belowFloor(c *candidate, axis int) bool {
	return v.floor != nil && limitRank(c.Values[axis], false) < limitRank(v.floor.Values[axis], false)
}

func (v *variant) nodeDown(q *Question) string {
	if v.allUp {
		return ""
	}
	return cmp.Or(v.down, q.options.Down)
}

// fileOf returns the filled file of a candidate under the variant. A period replaces its trace.
func (v *variant) fileOf(q *Question, c *candidate, period []scenario.Traced) *scenario.File {
	f := q.options.filled(c.file)
	if period != nil {
		f = f.WithTrace(q.file.Load[0].Trace, period)
	}
	for _, change := range v.changes {
		change(f)
	}
	return f
}

// countOf returns the count of a candidate under the variant. It counts again only if it must.
func (v *variant) countOf(q *Question, c *candidate) *count {
	switch {
	case v.count != nil:
		return v.count
	case q.axes.onlyLimits() && v.changes == nil && v.nodeDown(q) == q.options.Down:
		return q.count
	}
	return countOf(v.fileOf(q, c, nil), q.options.Seed, v.nodeDown(q))
}

// variants returns the circumstances under which the choice is repeated: the loss of a node, and
// the extremes of what the file only assumes. toLose picks the node among those with the role of
// the one that it is given.
func variants(q *Question, toLose func(first string) string) (all []variant) {
	f := q.file.Filled()
	if q.options.Down == "" && !q.sample.long {
		// These use the seeds of the table, so that they agree with a question under [Options].Down.
		if f.Cluster.Data > 1 {
			all = append(all, variant{sample: q.sample, down: toLose("d1")})
		}
		if f.Cluster.Coordinators > 1 {
			all = append(all, variant{sample: q.sample, down: toLose("c1")})
		}
	}
	var worst variant
	if slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return assumesUsers(q, l) }) {
		worst = worst.with(oneUser, func(f *scenario.File) { mergeUsers(q, f) })
		all = append(all, worst)
	}
	if slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return assumesNodes(q, l) }) {
		worst = worst.with(oneNode, func(f *scenario.File) { pinToOneNode(q, f) })
		all = append(all, worst)
	}
	if q.imported().DurationsAssumed {
		all = append(all,
			variant{}.with("searches a tenth as long as in the file", func(f *scenario.File) { scaleDurations(f, 0.1) }),
			worst.with("searches ten times as long as in the file", func(f *scenario.File) { scaleDurations(f, 10) }))
	}
	return all
}

// assumesUsers reports whether a load spreads its searches over several assumed users, and a sized
// limit depends on that.
func assumesUsers(q *Question, l scenario.Load) bool {
	several := l.Users > 1 || l.Trace != "" && q.imported().UsersAssumed && q.users != usersMerged
	return several && slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool {
		return q.sizesGroup(g.Name) && (g.By == cluster.ByUsername || !q.axes.onlyLimits()) && q.count.inGroup(g.Name, l.Name).all > 0
	})
}

// assumesNodes reports whether a load also spreads the searches of its assumed users over the nodes.
func assumesNodes(q *Question, l scenario.Load) bool {
	return assumesUsers(q, l) && slices.Contains([]string{"", "random", scenario.All, scenario.ViaData}, l.Via.Word)
}

// mergeUsers makes all assumed users share one bucket.
func mergeUsers(q *Question, f *scenario.File) {
	for i, l := range f.Load {
		if !assumesUsers(q, l) {
			continue
		}
		f.Load[i].Users = min(l.Users, 1)
		for j, g := range f.Groups {
			if l.Trace != "" && g.By == cluster.ByUsername && q.sizesGroup(g.Name) {
				f.Groups[j].By = cluster.ByGroup // Renaming the users instead could change which rules match.
			}
		}
	}
}

// pinToOneNode models a client that keeps all its connections to one node. It looks at the
// question's loads, because [mergeUsers] has already changed those of f.
func pinToOneNode(q *Question, f *scenario.File) {
	nodes := slices.DeleteFunc(f.NodeNames(), func(name string) bool { return name == q.options.Down })
	for i, l := range q.file.Load {
		if assumesNodes(q, l) {
			f.Load[i].Via = scenario.Via{Word: nodes[len(nodes)-1]}
		}
	}
}

// scaleDurations also enlarges the search pools, since the real cluster did serve these searches.
func scaleDurations(f *scenario.File, factor float64) {
	f.Cluster.Workers *= int(max(1, factor))
	for _, x := range f.Cluster.Indices {
		for _, d := range []*scenario.Duration{&x.Takes.Fixed, &x.Takes.Mean, &x.Takes.P50, &x.Takes.P99, &x.Takes.Min} {
			*d = scenario.Duration(float64(*d) * factor)
		}
	}
}

// retest is the choice under a variant.
type retest struct {
	variant
	choice *candidate
}

// retestVariants repeats the choice under each variant. Those that change an assumption get a
// smaller sample: half of the runs, or fewer if these have enough searches to tell a few percent.
func (s *limitSearch) retestVariants() error {
	const enoughSearches = 20_000
	sent := 0
	for _, runs := range s.candidates[0].Loads {
		sent += runs[0].Sent
	}
	for _, v := range variants(s.q, s.worstToLose) {
		if v.down == "" {
			v.sample = s.q.sampleFor(candidateBudget/16, min((s.sample.runs+1)/2, 1+enoughSearches/max(1, sent)))
		} else if s.q.onlyNodeLimitsVary() && !s.wantsLargest {
			v.floor = s.chosen()
		}
		choice, err := s.chooseUnder(v)
		if err != nil {
			return err
		}
		s.retests = append(s.retests, retest{v, choice})
	}
	return nil
}

// chooseUnder returns the best candidate under a variant. It may miss the goals.
func (s *limitSearch) chooseUnder(v variant) (*candidate, error) {
	q := s.q
	if q.axes.onlyLimits() {
		v.count = v.countOf(q, &q.candidates[0])
	}
	if !q.bisect {
		listed := slices.Clone(q.candidates[:len(q.candidates)-1])
		if s.wantsLargest {
			slices.Reverse(listed)
		}
		for i := range listed {
			if err := s.run(listed[i:i+1], v); err != nil || listed[i].Meets {
				return &listed[i], err
			}
		}
		// The safe end of a range has to be found, even if it lies beyond the listed values.
		if v.assumes == nil || !q.axes.oneNodeLimit() {
			return &listed[len(listed)-1], nil
		}
	}
	tried, err := s.bisect(v)
	if err != nil {
		return nil, err
	}
	return &tried[s.choose(tried)], nil
}
