package size

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/sim/result"
)

// chooseBisectedGroups gives a question with goals but no values an axis for the node limit of
// each group that the goals are about. For goals about latency, that is the one other group.
func (q *Question) chooseBisectedGroups() {
	if len(q.goals) == 0 || len(q.axes) > 0 {
		return
	}
	var subjects, others, idle []string
	for _, g := range q.file.Groups {
		switch {
		case len(q.goalsAbout(g.Name)) > 0:
			subjects = append(subjects, g.Name)
		case q.census.inGroup(g.Name, "").all > 0:
			others = append(others, g.Name)
		default:
			idle = append(idle, g.Name)
		}
	}
	groups := subjects
	switch {
	case subjects == nil && others == nil:
		groups = idle // so that the cause is named
	case subjects == nil, q.highest() && others != nil:
		groups = others
	}
	for _, name := range groups {
		q.axes = append(q.axes, axis{path: "groups." + name + ".node_limit", values: []string{"1"}, limit: true})
	}
	q.bisect = len(groups) > 0
}

// goalsAbout returns the goals that decide a group's limit.
func (q *Question) goalsAbout(group string) []goal {
	return slices.DeleteFunc(slices.Clone(q.goals), func(g goal) bool {
		return g.figure.time != q.highest() || q.subject(q.census, g, group).all == 0
	})
}

// bracket encloses the lowest limit that is high enough. high is 0 until one is known.
type bracket struct{ low, high int }

func (b bracket) closed() bool { return b.high == b.low+1 }

func (b bracket) probe() int {
	if b.high == 0 {
		return max(1, 2*b.low)
	}
	return (b.low + b.high + 1) / 2
}

// bisectLimits doubles and then bisects all node limits at once, and returns the lines that it
// tried, lowest first.
func (r *runner) bisectLimits(v variant) (tried []line, err error) {
	brackets := make([]bracket, len(r.axes))
	for open := true; open; {
		var values []string
		for _, b := range brackets {
			values = append(values, strconv.Itoa(b.probe()))
		}
		at := slices.IndexFunc(tried, func(l line) bool { return slices.Equal(l.Values, values) })
		if at < 0 {
			l, err := r.newLine(values)
			if err != nil {
				return nil, err
			}
			at, tried = len(tried), append(tried, l)
			if err := r.run(tried[at:], v); err != nil {
				return nil, err
			}
		}
		open = r.narrow(brackets, &tried[at])
	}
	slices.SortFunc(tried, func(a, b line) int { return cmp.Compare(a.totalLimit(), b.totalLimit()) })
	return tried, nil
}

// narrow moves each open bracket by the line of its probe, and reports whether there was one.
func (q *Question) narrow(brackets []bracket, l *line) (open bool) {
	for i, b := range brackets {
		switch {
		case b.closed():
			continue
		case q.highEnough(l, q.groupOf(q.axes[i])):
			brackets[i].high = b.probe()
		default:
			brackets[i].low = b.probe()
		}
		open = true
	}
	return open
}

// highEnough reports whether raising a group's limit is pointless.
func (q *Question) highEnough(l *line, group string) bool {
	if result.Together(l.Groups[group]).Refused == 0 {
		return true
	}
	if q.highest() {
		return !l.Meets
	}
	return !slices.ContainsFunc(q.goalsAbout(group), func(g goal) bool {
		return g.figure.name != "failed" && g.figure.name != "rejected" && !g.met(new(result.Together(l.Runs(g.name))))
	})
}

func (l *line) totalLimit() (sum int) {
	for _, value := range l.Values {
		sum += int(limitOf(value, true))
	}
	return sum
}
