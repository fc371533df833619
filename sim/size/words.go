package size

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// name returns the values of a line, as in a sentence.
func (q *Question) name(i int) string {
	if len(q.axes) == 1 {
		return q.lines[i].Values[0]
	}
	var words []string
	for j, title := range result.Titles(q.paths()) {
		words = append(words, title+" "+q.lines[i].Values[j])
	}
	return strings.Join(words, ", ")
}

func (q *Question) paths() (paths []string) {
	for _, a := range q.axes {
		paths = append(paths, a.path)
	}
	return paths
}

// noun returns what the lines differ in.
func (q *Question) noun() string {
	if len(q.axes) == 1 && q.axes[0].limit {
		return "limit"
	}
	return "choice"
}

// words says which line was chosen, and what it does to others.
func (q *Question) words(best int, met bool) []string {
	if len(q.goals) == 0 {
		text := fmt.Sprintf("A goal such as --goal '%s.refused < 2%%' chooses a line.", q.file.Load[0].Name)
		if len(q.axes) == 0 && len(q.file.Groups) > 0 {
			text = fmt.Sprintf("Compare limits by --set groups.%s.node_limit=1,2,5,10. %s", q.file.Groups[0].Name, text)
		}
		return []string{text}
	}
	var goals []string
	for _, g := range q.goals {
		goals = append(goals, g.words())
	}
	wanted := listed(goals, "and")
	l := &q.lines[best]
	if !met {
		var values []string
		for _, g := range q.goals {
			s := result.Together(l.Runs(g.name))
			values = append(values, g.value(g.figure.of(&s)))
		}
		return []string{fmt.Sprintf("No %s here %s: %s comes nearest, with %s.", q.noun(), wanted, q.name(best), listed(values, "and"))}
	}
	which := map[bool]string{false: "smallest", true: "largest"}[q.highest()]
	if q.noun() != "limit" {
		which = "first"
	}
	text := fmt.Sprintf("%s is the %s %s that %s", q.name(best), which, q.noun(), wanted)
	if l.Met < q.options.Runs {
		text += fmt.Sprintf(", in %d of %d runs", l.Met, q.options.Runs)
	}
	if !q.limits() {
		return []string{text + "."}
	}
	return append([]string{text + "."}, q.others(best)...)
}

// listed joins words, such as a, b and c.
func listed(words []string, last string) string {
	n := len(words) - 1
	if n == 0 {
		return words[0]
	}
	return strings.Join(words[:n], ", ") + " " + last + " " + words[n]
}

// gain is by how much a load has to get faster to be worth a sentence.
const gain = 0.9

// others says which loads the chosen line makes faster, compared with that without a limit.
func (q *Question) others(best int) (words []string) {
	free := &q.lines[len(q.lines)-1]
	var same []string
	for i := range q.file.Load {
		name := q.file.Load[i].Name
		failed := func(l *line) float64 {
			s := result.Together(l.Loads[name])
			return s.Share(s.Failed)
		}
		if failed(free) > failed(&q.lines[best])+0.01 {
			words = append(words, fmt.Sprintf("Without a limit, %s of the searches of %s fail.", result.Percent(failed(free)), name))
		}
		if len(q.file.Load) > 1 && slices.ContainsFunc(q.goals, func(g goal) bool { return g.name == name }) {
			continue
		}
		p95 := func(l *line) float64 {
			s := result.Together(l.Loads[name])
			return latency(func(l *result.LatencyMS) float64 { return l.P95 })(&s)
		}
		before, after := p95(free), p95(&q.lines[best])
		switch {
		case after < gain*before:
			words = append(words, fmt.Sprintf("It makes %s faster: p95 is %s, and %s without a limit.", name, result.Milliseconds(after), result.Milliseconds(before)))
		case !slices.ContainsFunc(q.lines[:len(q.lines)-1], func(l line) bool { return p95(&l) < gain*before }):
			same = append(same, name)
		}
	}
	if same != nil && words == nil {
		words = append(words, fmt.Sprintf("No limit here makes %s faster: at this load you may not need one.", listed(same, "or")))
	}
	return words
}

// notes says what the figures are, and what is missing in them.
func (q *Question) notes(best int) []string {
	args := []string{"run", q.path}
	for _, set := range append(slices.Clone(q.fixed()), q.lines[best].set...) {
		args = append(args, "--set", set)
	}
	left := "Faults"
	if len(q.file.Steps) > 0 {
		left = "The steps of the file, faults"
	}
	if q.file.Cluster.Delays != nil {
		left += ", cluster.delays"
	}
	down := ""
	if q.options.Down != "" {
		down = ", with node " + q.options.Down + " down" + q.lines[best].incomplete()
	}
	return []string{
		fmt.Sprintf("Times are those of searches served. %d runs for each line%s.", q.options.Runs, down),
		left + ", races and lag are left out; with them: " + result.Command(args...),
	}
}

// fixed returns the assignments that all lines share.
func (q *Question) fixed() (set []string) {
	for _, s := range q.options.Set {
		if a := axisOf(s); !slices.Contains(q.paths(), a.path) {
			set = append(set, s)
		}
	}
	return set
}

// repeat returns the command that asks the same again.
func (q *Question) repeat() string {
	args := []string{"size", q.path}
	for _, set := range q.options.Set {
		args = append(args, "--set", set)
	}
	for _, g := range q.options.Goals {
		args = append(args, "--goal", g)
	}
	if q.options.Down != "" {
		args = append(args, "--down", q.options.Down)
	}
	if q.options.Profile != "" {
		args = append(args, "--profile", q.options.Profile)
	}
	return result.Command(append(args, "--seeds", fmt.Sprintf("%d..%d", q.options.Seed, q.options.Seed+uint64(q.options.Runs)-1))...)
}

// words says what a limit does that meets the goal.
func (g *goal) words() string {
	bound := map[string]string{"<": "less than ", "<=": "at most ", ">": "more than ", ">=": "at least "}[g.op] + g.value(g.bound)
	switch {
	case g.figure.time:
		return fmt.Sprintf("serves %s with a %s of %s", g.name, g.figure.name, bound)
	case g.figure.name == "refused":
		return fmt.Sprintf("refuses %s of the searches of %s", bound, g.name)
	case g.figure.name == "served":
		return fmt.Sprintf("serves %s of the searches of %s", bound, g.name)
	}
	return fmt.Sprintf("lets %s of the searches of %s end as %s", bound, g.name, strings.ReplaceAll(g.figure.name, "_", " "))
}

// value writes a value of the goal's figure.
func (g *goal) value(v float64) string {
	if g.figure.time {
		return result.Milliseconds(v)
	}
	return result.Percent(v)
}
