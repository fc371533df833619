package size

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// variant is the file under other circumstances. Without change and down it is the file itself.
type variant struct {
	sample
	words   string
	down    string
	change  func(*scenario.File) // of a filled copy
	assumed string               // the assumption that it tests, if any
	allUp   bool                 // despite [Options].Down
	count   *count               // that its lines share, once known
	// floor is the choice with all nodes up. A lost node can make searches shorter or spread them
	// more luckily, but the limit has to hold before and after.
	floor *line
}

// belowFloor reports whether the limit of an axis is lower than the goals need with all nodes up.
func (v *variant) belowFloor(l *line, axis int) bool {
	return v.floor != nil && limitOf(l.Values[axis], false) < limitOf(v.floor.Values[axis], false)
}

func (q *Question) downIn(v variant) string {
	if v.allUp {
		return ""
	}
	return cmp.Or(v.down, q.options.Down)
}

// fileUnder returns the filled file of a line under a variant, with a period in place of its trace.
func (q *Question) fileUnder(l *line, v variant, period []scenario.Traced) *scenario.File {
	f := q.profiled(l.file)
	if period != nil {
		f = f.WithTrace(q.file.Load[0].Trace, period)
	}
	if v.change != nil {
		v.change(f)
	}
	return f
}

// countUnder returns the count of a line under a variant.
func (q *Question) countUnder(l *line, v variant) *count {
	switch {
	case v.count != nil:
		return v.count
	case q.onlyLimitsVary() && v.change == nil && q.downIn(v) == q.options.Down:
		return q.count
	}
	return countOf(q.fileUnder(l, v, nil), q.options.Seed, q.downIn(v))
}

// variants returns those for which the answer is tried again.
func (q *Question) variants(chosen *line) (all []variant) {
	f := q.file.Filled()
	if q.options.Down == "" && !q.sample.long {
		if f.Cluster.Data > 1 {
			all = append(all, q.withoutNode(q.worstToLose(chosen, "d1")))
		}
		if f.Cluster.Coordinators > 1 {
			all = append(all, q.withoutNode(q.worstToLose(chosen, "c1"))) // its permits are lost with it
		}
	}
	worst := variant{change: func(*scenario.File) {}}
	if slices.ContainsFunc(f.Load, q.assumesUsers) {
		worst = variant{words: "a single busy user", assumed: "users", change: q.mergeUsers}
		all = append(all, worst)
		if slices.ContainsFunc(f.Load, q.assumesNodes) {
			worst = variant{words: "a single busy user on one node", assumed: "users", change: q.pinUsers}
			all = append(all, worst)
		}
	}
	if q.imported().DurationsAssumed {
		shorter := variant{words: "searches a tenth as long", assumed: "durations", change: func(f *scenario.File) { scaleDurations(f, 0.1) }}
		longer := variant{words: strings.TrimPrefix(worst.words+" and searches ten times as long", " and "), assumed: "durations"}
		longer.change = func(f *scenario.File) {
			worst.change(f)
			scaleDurations(f, 10)
		}
		all = append(all, shorter, longer)
	}
	return all
}

// withoutNode uses the table's seeds, so that its result is that of [Options].Down.
func (q *Question) withoutNode(name string) variant {
	return variant{sample: q.sample, words: "node " + name + " down", down: name}
}

// assumesUsers reports whether a load has made-up users that matter to a limit in question.
func (q *Question) assumesUsers(l scenario.Load) bool {
	return (l.Users > 1 || l.Trace != "" && q.imported().UsersAssumed) && slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool {
		return q.asks(&g) && (g.By == cluster.ByUsername || !q.onlyLimitsVary()) && q.count.inGroup(g.Name, l.Name).all > 0
	})
}

func (q *Question) assumesNodes(l scenario.Load) bool {
	return q.assumesUsers(l) && slices.Contains([]string{"", "random", scenario.All, scenario.ViaData}, l.Via.Word)
}

func (q *Question) mergeUsers(f *scenario.File) {
	for i, l := range f.Load {
		if !q.assumesUsers(l) {
			continue
		}
		f.Load[i].Users = min(l.Users, 1)
		for j, g := range f.Groups {
			if l.Trace != "" && g.By == cluster.ByUsername && q.asks(&g) {
				f.Groups[j].By = cluster.ByGroup // the same as one user, and the rules still match
			}
		}
	}
}

// pinUsers is mergeUsers for a client that keeps its connections to one node.
func (q *Question) pinUsers(f *scenario.File) {
	nodes := slices.DeleteFunc(f.NodeNames(), func(name string) bool { return name == q.options.Down })
	for i, l := range f.Load {
		if q.assumesNodes(l) {
			f.Load[i].Via = scenario.Via{Word: nodes[len(nodes)-1]}
		}
	}
	q.mergeUsers(f)
}

// scaleDurations also enlarges the search pools, since the cluster did serve these searches.
func scaleDurations(f *scenario.File, factor float64) {
	f.Cluster.Workers *= int(max(1, factor))
	for _, x := range f.Cluster.Indices {
		for _, d := range []*scenario.Duration{&x.Takes.Fixed, &x.Takes.Mean, &x.Takes.P50, &x.Takes.P99, &x.Takes.Min} {
			*d = scenario.Duration(float64(*d) * factor)
		}
	}
}

// variantSample has half of the runs, or as many as give enough searches for a few percent.
func (q *Question) variantSample() sample {
	const enough = 20_000
	sent := 0
	for _, runs := range q.lines[0].Loads {
		sent += runs[0].Sent
	}
	return q.sampleFor(lineBudget/16, min((q.sample.runs+1)/2, 1+enough/max(1, sent)))
}

// chooseUnder returns the line to recommend under a variant, or the last one tried.
func (r *runner) chooseUnder(v variant) (*line, error) {
	if r.onlyLimitsVary() {
		v.count = r.countUnder(&r.lines[0], v)
	}
	if !r.bisect {
		lines := slices.Clone(r.lines[:len(r.lines)-1])
		if r.highest {
			slices.Reverse(lines)
		}
		for i := range lines {
			if err := r.run(lines[i:i+1], v); err != nil || lines[i].Meets {
				return &lines[i], err
			}
		}
		if v.assumed == "" || !r.oneNodeLimit() { // a range needs both ends, also beyond the list
			return &lines[len(lines)-1], nil
		}
	}
	lines, err := r.bisectLimits(v)
	if err != nil {
		return nil, err
	}
	return &lines[r.choose(lines)], nil
}

func (q *Question) onlyNodeLimitsVary() bool { return q.bisect || q.oneNodeLimit() }

func (q *Question) oneNodeLimit() bool {
	return len(q.axes) == 1 && strings.HasSuffix(q.axes[0].path, ".node_limit")
}

// sensitivity is how the choice changes under the variants.
type sensitivity struct {
	sentences []string
	assumed   []string // that change it
	low, high *line
}

func (r *runner) tryVariants(chosen *line) (s sensitivity, err error) {
	s.low, s.high = chosen, chosen
	variants := r.variants(chosen)
	if len(variants) == 0 {
		return s, nil
	}
	var same []string
	sample := r.variantSample()
	for _, v := range variants {
		if v.down == "" {
			v.sample = sample
		} else if r.onlyNodeLimitsVary() && !r.highest {
			v.floor = chosen
		}
		l, err := r.chooseUnder(v)
		if err != nil {
			return s, err
		}
		if v.down != "" {
			v.words += l.incomplete()
		}
		switch {
		case l.failing != "":
			s.sentences = append(s.sentences, fmt.Sprintf("The check with %s is inconclusive: %s.", v.words, l.failing))
		case !l.Meets:
			s.sentences = append(s.sentences, fmt.Sprintf("With %s, none of these values meets the goals.", v.words))
		case v.down != "" && l.Met < v.runs:
			s.sentences = append(s.sentences, fmt.Sprintf("With %s, the result is %s. %s", v.words, r.name(l), r.borderline(l)))
		case slices.Equal(l.Values, chosen.Values):
			same = append(same, v.words)
		default:
			s.sentences = append(s.sentences, fmt.Sprintf("With %s, the result is %s.", v.words, r.name(l)))
			s.widen(v.assumed, l)
		}
	}
	if same != nil {
		s.sentences = append(s.sentences, fmt.Sprintf("The result is still %s with %s.", r.name(chosen), listed(same, "or")))
	}
	if sample.period != nil && slices.ContainsFunc(variants, func(v variant) bool { return v.assumed != "" }) {
		s.sentences = append(s.sentences, fmt.Sprintf("The checks of assumed values use %v.", &sample))
	}
	return s, nil
}

func (s *sensitivity) widen(assumed string, l *line) {
	if assumed == "" {
		return
	}
	s.assumed = slices.Compact(append(s.assumed, assumed))
	if l.totalLimit() < s.low.totalLimit() {
		s.low = l
	}
	if l.totalLimit() > s.high.totalLimit() {
		s.high = l
	}
}
