package size

import (
	"cmp"
	"slices"
	"time"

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

// oneUser is the assumption under which a per-user limit equals that of the whole group.
const oneUser = "a single busy user"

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
	if q.users != usersMerged && q.imported().UserCount != 1 && slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return assumesUsers(q, l) }) {
		worst = worst.with(oneUser, func(f *scenario.File) { mergeUsers(q, f) })
	}
	if slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return assumesNodes(q, l) }) {
		worst = worst.with("one coordinator for all searches", func(f *scenario.File) { pinToOneNode(q, f) })
	}
	if q.imported().DurationsAssumed {
		all = append(all, variant{}.with("a tenth of the file's guessed durations", func(f *scenario.File) { scaleDurations(f, 0.1) }))
		if q.goals.any(goal.protects) && worst.assumes != nil { // A victim suffers most from many users on many nodes.
			all, worst = append(all, worst), variant{}
		}
		worst = worst.with("ten times the file's guessed durations", func(f *scenario.File) { scaleDurations(f, 10) })
	}
	if d := q.distortion(scenario.LogCoarseTimes); d.Time > 0 && q.goals.onlyThrottling() {
		worst = worst.with("the most overlap that times rounded to "+d.Time.String()+" allow", func(f *scenario.File) { widenSearches(q, f, d) })
	}
	if worst.assumes != nil {
		all = append(all, worst)
	}
	return all
}

// assumesUsers reports whether a load's users are assumed, and a sized limit depends on them.
func assumesUsers(q *Question, l scenario.Load) bool {
	assumed := l.Users > 1 || q.imported().UsersAssumed && (l.Trace != "" || l.Users > 0)
	return assumed && slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool {
		return q.sizesGroup(g.Name) && (g.By == cluster.ByUsername || !q.axes.onlyLimits()) && q.count.inGroup(g.Name, l.Name).all > 0
	})
}

// assumesNodes reports whether a load spreads its searches over the nodes without knowing where
// they, or their users, really went.
func assumesNodes(q *Question, l scenario.Load) bool {
	spread := slices.Contains([]string{"", "random", scenario.All, scenario.ViaData}, l.Via.Word)
	return spread && (assumesUsers(q, l) || l.Trace != "" && q.has(scenario.LogNodes))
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

// widenSearches makes each search of a log with coarse times last from its earliest possible start
// to its latest possible end. If the log has whole seconds, a search of 200 ms lasts 1.2 s.
func widenSearches(q *Question, f *scenario.File, coarse scenario.Distortion) {
	resolution, guess := time.Duration(coarse.Time), time.Duration(0)
	for _, x := range f.Cluster.Indices {
		guess = max(guess, time.Duration(max(x.Takes.Fixed, x.Takes.Mean, x.Takes.P50)))
	}
	f.Cluster.Workers = max(f.Cluster.Workers, 100_000) // The added time is not work, so it must not fill the pools.
	for _, l := range f.Load {
		rows := slices.Clone(f.Trace(l.Name))
		for i := range rows {
			row := &rows[i]
			duration, logged := cmp.Or(row.Duration, max(row.ServiceTime, guess)), row.At
			if coarse.EndTimes {
				logged += row.Duration
			}
			// The import moved the search to a random time within its logged second. This moves it
			// back, and delays all searches alike so that none starts before the trace does.
			row.At, row.Duration = row.At-logged%resolution+resolution, duration+resolution
			if q.goals.any(func(g goal) bool { return g.aboutUsers() && g.selects(origin{g.load, g.group, row.User}) }) {
				row.At += time.Millisecond // The other users in its bucket may have come first.
			}
		}
		if rows != nil {
			slices.SortStableFunc(rows, func(a, b scenario.Traced) int { return cmp.Compare(a.At, b.At) })
			*f = *f.WithTrace(l.Trace, rows)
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
