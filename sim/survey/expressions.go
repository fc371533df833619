package survey

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// seenExpression sums up the seen searches of one index expression.
type seenExpression struct {
	indices        []string
	group          string
	seen, seenOnce int // Of the seen searches, seenOnce were in a single poll.
	// starts and ends are the times of the seen searches. Each is sorted by itself.
	starts, ends []time.Duration

	// overlaps is true if this expression and another share an index, and both have brief searches. The
	// counter of that index then has the missed searches of both.
	overlaps bool
	// rivals has one such expression for each other group.
	rivals []searchlog.Name
	// hasUnseenRival is true if another group can search these indices under a name that no poll saw.
	hasUnseenRival bool
}

// briefFraction returns the fraction of the seen searches that only one poll saw. The higher it is, the
// more searches the polls miss. It is -1 for nil, which is an index that no poll saw.
func (e *seenExpression) briefFraction() float64 {
	if e == nil {
		return -1
	}
	return float64(e.seenOnce) / float64(e.seen)
}

// runningAt returns how many seen searches may have been running at a time.
func (e *seenExpression) runningAt(at time.Duration) int {
	if e == nil {
		return 0
	}
	started, _ := slices.BinarySearch(e.starts, at)
	ended, _ := slices.BinarySearch(e.ends, at)
	return max(0, started-ended)
}

// contested reports whether the missed searches that are credited to e may be those of another group.
func (e *seenExpression) contested() bool { return e != nil && (e.rivals != nil || e.hasUnseenRival) }

// findExpressions fills in t.expressions. t.seen must be sorted by start.
func (t *polledTrace) findExpressions(w *watcher) {
	c := scenario.Cluster{Indices: map[string]scenario.Index{}, Aliases: w.aliases}
	for name := range w.after {
		c.Indices[name] = scenario.Index{}
	}
	groupFor := w.groupsByIndex()
	t.expressions = map[searchlog.Name]*seenExpression{}
	for _, s := range t.seen {
		if s.kind == searchlog.ScrollPage {
			continue
		}
		if t.expressions[s.index] == nil {
			text := t.names.Text(s.index)
			selected := c.Resolve(text)
			if !isSystemIndex(text) { // A wildcard leaves out hidden indices.
				selected = slices.DeleteFunc(selected, isSystemIndex)
			}
			t.expressions[s.index] = &seenExpression{indices: selected, group: groupFor(text)}
		}
		e := t.expressions[s.index]
		e.starts = append(e.starts, s.start)
		e.ends = append(e.ends, s.gone)
		e.seen++
		if s.once {
			e.seenOnce++
		}
	}
	for _, e := range t.expressions {
		slices.Sort(e.ends)
	}
	t.findRivals()
	if len(w.Groups) > 0 { // Groups are assumed only for expressions that are in the trace.
		t.findUnseenRivals(w, groupFor)
	}
}

// groupsByIndex returns a function that tells the group of an index expression, or "". That is the group
// of the cluster's rules or, if the cluster has no groups, the one that will be assumed.
func (c *Cluster) groupsByIndex() func(expression string) string {
	d := c.newDraft()
	if len(c.Groups) == 0 {
		return d.commonSeries
	}
	tagger := d.File.Tagger()
	return func(expression string) string { return tagger.Group("", nil, expression) }
}

// briefestFirst sorts expressions by falling [seenExpression.briefFraction].
func (t *polledTrace) briefestFirst(a, b searchlog.Name) int {
	return cmp.Or(cmp.Compare(t.expressions[b].briefFraction(), t.expressions[a].briefFraction()), cmp.Compare(a, b))
}

// findRivals marks the expressions that the counters cannot tell apart, such as two filtered aliases, or
// logs-* and one of its indices. An expression without brief searches is taken to have no missed ones.
func (t *polledTrace) findRivals() {
	briefByIndex := map[string][]searchlog.Name{}
	for _, name := range slices.SortedFunc(maps.Keys(t.expressions), t.briefestFirst) {
		if e := t.expressions[name]; e.seenOnce > 0 {
			for _, index := range e.indices {
				briefByIndex[index] = append(briefByIndex[index], name)
			}
		}
	}
	for _, e := range t.expressions {
		if e.seenOnce == 0 {
			continue
		}
		groups := map[string]bool{e.group: true}
		for _, index := range e.indices {
			e.overlaps = e.overlaps || len(briefByIndex[index]) > 1
			for _, name := range briefByIndex[index] {
				if group := t.expressions[name].group; !groups[group] {
					groups[group] = true
					e.rivals = append(e.rivals, name)
				}
			}
		}
	}
}

// findUnseenRivals marks the expressions whose indices a rule gives to another group, under the name of an
// alias or index that no poll saw. All searches of that name may have been too fast.
func (t *polledTrace) findUnseenRivals(w *watcher, groupFor func(string) string) {
	unseen := map[string][]string{} // This has the indices behind each name.
	for index := range w.after {
		unseen[index] = []string{index}
	}
	maps.Copy(unseen, w.aliases)
	for name := range t.expressions {
		delete(unseen, t.names.Text(name))
	}
	groupsByIndex := map[string][]string{}
	for name, indices := range unseen {
		if group := groupFor(name); group != "" {
			for _, index := range indices {
				groupsByIndex[index] = append(groupsByIndex[index], group)
			}
		}
	}
	for _, e := range t.expressions {
		isOther := func(group string) bool { return group != e.group }
		e.hasUnseenRival = slices.ContainsFunc(e.indices, func(index string) bool { return slices.ContainsFunc(groupsByIndex[index], isOther) })
	}
}
