package size

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// name returns the values of a line, as in a sentence.
func (q *Question) name(l *line) string {
	var words []string
	for j, title := range result.Titles(q.paths()) {
		words = append(words, title+" "+l.Values[j])
	}
	return strings.Join(words, ", ")
}

func (q *Question) paths() (paths []string) {
	for _, a := range q.axes {
		paths = append(paths, a.path)
	}
	return paths
}

// whoIsLimited says whose limits the chosen line sets, and who is throttled.
func (q *Question) whoIsLimited(chosen *line) (words []string) {
	if len(q.goals) == 0 || chosen.Free || chosen.failing != "" {
		return nil
	}
	for _, g := range q.sized(chosen) {
		bucket := map[cluster.Attribute]string{cluster.ByUsername: "each user in ", cluster.ByRole: "each role in "}[g.By]
		s, counted := chosen.Counted[g.Name]
		if !counted || !chosen.sampled || chosen.Loads[g.Name] != nil {
			s = result.Together(chosen.Groups[g.Name])
		}
		text := fmt.Sprintf("The limit applies to %sgroup %q, and throttles %s of the group's searches", bucket, g.Name, result.Percent(s.Share(s.Refused)))
		if s.Retried429 > 0 {
			text += fmt.Sprintf(", after %.2f retries of a 429 per search", s.Share(s.Retried429))
		}
		words = append(words, text+".")
	}
	const most = 3
	var hit []string
	for _, u := range chosen.Users[:min(most, len(chosen.Users))] {
		if u.Refused > 0 {
			hit = append(hit, fmt.Sprintf("%s (%s)", u.Name, result.Percent(u.Share(u.Refused))))
		}
	}
	if hit != nil && !q.usersMadeUp() {
		title := "Most throttled"
		if slices.ContainsFunc(chosen.file.Groups, func(g scenario.Group) bool { return !q.asks(&g) && chosen.throttles[g.Name] }) {
			title += ", also by the limits of other groups"
		}
		words = append(words, fmt.Sprintf("%s: %s.", title, strings.Join(hit, ", ")))
	}
	return words
}

// headlines returns the choice, and its range if it depends on assumptions. For those of
// wlmsim import the range is the answer.
func (q *Question) headlines(chosen *line, s sensitivity) []string {
	choice := q.choice(chosen)
	assumed := q.imported().UsersAssumed || q.imported().DurationsAssumed
	if s.low == s.high || !q.onlyLimitsVary() {
		if assumed && (len(q.goals) == 0 || !chosen.Meets) {
			return []string{choice, "Warning: users or durations were assumed by wlmsim import; a goal without --set gives the range of limits."}
		}
		return []string{choice}
	}
	high := q.name(s.high)
	if len(q.axes) == 1 {
		high = s.high.Values[0]
	}
	span := fmt.Sprintf("The range is %s to %s, because the %s are assumed.", q.name(s.low), high, listed(s.assumed, "and"))
	if assumed {
		return []string{span, "Under the file's assumptions, " + choice}
	}
	return []string{choice, span}
}

// choice says which line was chosen, or why none was.
func (q *Question) choice(l *line) string {
	var goals, values []string
	for _, g := range q.goals {
		goals = append(goals, g.words(g.described))
		values = append(values, g.value(g.figure.of(l.total(g))))
	}
	switch {
	case len(q.goals) == 0:
		return fmt.Sprintf("To get a recommendation, add a goal such as --goal '%s.throttled < 2%%'.", q.file.Load[0].Name)
	case l.failing != "" && len(q.axes) > 0 && !l.Free:
		return fmt.Sprintf("No limit can be recommended: with %s, %s.", q.name(l), l.failing)
	case l.failing != "":
		return fmt.Sprintf("No limit can be recommended: %s.", l.failing)
	case (len(q.axes) == 0 || l.Free) && l.Meets:
		return fmt.Sprintf("Without a limit, the cluster %s.", listed(goals, "and"))
	case len(q.axes) == 0 || l.Free:
		return fmt.Sprintf("Without a limit, the cluster misses the goals, with %s.", listed(values, "and"))
	case !l.Meets:
		return fmt.Sprintf("No value tried %s: %s comes closest, with %s.", listed(goals, "and"), q.name(l), listed(values, "and"))
	}
	text := fmt.Sprintf("%s is the %s that %s", q.name(l), q.superlative(), listed(goals, "and"))
	if l.sampled && !q.counted() { // the whole trace confirms that it is enough, not that it is needed
		text += " in the busiest period of the trace"
	}
	if q.highest && q.lines[len(q.lines)-1].Meets {
		text += ", but the cluster also meets " + q.theGoals() + " without a limit"
	}
	if l.Met < q.sample.runs {
		return text + ". " + q.borderline(l)
	}
	return text + "."
}

func (q *Question) borderline(l *line) string {
	return fmt.Sprintf("It is borderline: it meets %s on average, but in only %d of %d runs.", q.theGoals(), l.Met, q.sample.runs)
}

// nearMiss names the line that was passed over last, if it meets the goals in some runs.
func (q *Question) nearMiss(best int) []string {
	at := best - 1
	if q.highest {
		at = best + 1
	}
	if len(q.goals) == 0 || !q.lines[best].Meets || at < 0 || at >= len(q.lines)-1 || q.lines[at].Met == 0 {
		return nil
	}
	l := &q.lines[at]
	return []string{fmt.Sprintf("%s is borderline: it meets %s in %d of %d runs, but not on average.", q.name(l), q.theGoals(), l.Met, q.sample.runs)}
}

func (q *Question) theGoals() string {
	if len(q.goals) == 1 {
		return "the goal"
	}
	return "the goals"
}

func (q *Question) superlative() string {
	switch {
	case !q.bisect && (len(q.axes) > 1 || !q.limits()):
		return "first option"
	case q.highest && q.bisect && q.lines[len(q.lines)-1].Meets:
		return "largest tried"
	case q.highest:
		return "largest"
	}
	return "smallest"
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
func (q *Question) others(chosen *line) (words []string) {
	if len(q.goals) == 0 || !chosen.Meets || !q.limits() {
		return nil
	}
	free := &q.lines[len(q.lines)-1]
	var same []string
	for i := range q.file.Load {
		name := q.file.Load[i].Name
		failed := func(l *line) float64 {
			s := result.Together(l.Loads[name])
			return s.Share(s.Failed)
		}
		if failed(free) > failed(chosen)+0.01 {
			words = append(words, fmt.Sprintf("Without a limit, %s of the searches in load %q are rejected or fail.", result.Percent(failed(free)), name))
		}
		if len(q.file.Load) > 1 && slices.ContainsFunc(q.goals, func(g goal) bool { return g.name == name }) {
			continue
		}
		p95 := func(l *line) float64 {
			s := result.Together(l.Loads[name])
			return latency(func(l *result.LatencyMS) float64 { return l.P95 })(&s)
		}
		before, after := p95(free), p95(chosen)
		switch {
		case q.file.Load[i].Trace != "" && result.Together(chosen.Loads[name]).Refused > 0: // its slow searches may just be throttled
		case after < gain*before:
			words = append(words, fmt.Sprintf("The limit makes load %q faster: p95 is %s, compared with %s without a limit.", name, result.Milliseconds(after), result.Milliseconds(before)))
		case !slices.ContainsFunc(q.lines[:len(q.lines)-1], func(l line) bool { return p95(&l) < gain*before }):
			same = append(same, fmt.Sprintf("load %q", name))
		}
	}
	// A replay keeps its logged durations, including any queueing that a limit would prevent.
	replayed := slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return l.Trace != "" })
	if same != nil && words == nil && !replayed && free.Meets && !free.losesSearches() {
		words = append(words, fmt.Sprintf("None of these limits makes %s faster: at this load you may not need one.", listed(same, "or")))
	}
	return words
}

// losesSearches reports whether over 1% of any load fails, times out or lacks shards.
func (l *line) losesSearches() bool {
	for _, runs := range l.Loads {
		if s := result.Together(runs); s.Share(s.Failed+s.GaveUp+s.Partial) > 0.01 {
			return true
		}
	}
	return false
}

// notes says what the figures are, and what is missing in them.
func (q *Question) notes(chosen *line) (notes []string) {
	if q.floor != nil && slices.Equal(q.floor.Values, chosen.Values) {
		notes = append(notes, "No lower limit is considered, because this one is needed with all nodes up.")
	}
	if q.sample.long {
		notes = append(notes, fmt.Sprintf("The trace is long, so each row simulates %v, and the node-down check is skipped; pass --seeds to simulate all of it.", &q.sample))
	}
	switch {
	case chosen.sampled && len(q.goals) > 0 && !q.counted():
		notes = append(notes, "A simulation of the whole trace confirms the verdict for the chosen row.")
	case chosen.sampled && len(chosen.Counted) > 0:
		notes = append(notes, "Throttled searches are counted over the whole trace, with their logged durations.")
	}
	args := []string{"run", q.path}
	for _, set := range slices.Concat(q.fixed(), q.enforcing, chosen.set) {
		args = append(args, "--set", set)
	}
	if q.options.Profile != "" {
		args = append(args, "--profile", q.options.Profile)
	}
	down := ""
	if q.options.Down != "" {
		down = ", with node " + q.options.Down + " down" + chosen.incomplete()
	}
	return append(notes,
		fmt.Sprintf("Latencies cover served searches only. Runs per row: %d%s.", q.sample.runs, down),
		"Faults, races and lag are not modeled; to include them: "+result.Command(args...),
	)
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
	if q.sample.long {
		return result.Command(args...)
	}
	return result.Command(append(args, "--seeds", fmt.Sprintf("%d..%d", q.options.Seed, q.options.Seed+uint64(q.options.Runs)-1))...)
}

// words says what a limit does that meets the goal.
func (g *goal) words(subject string) string {
	bound := map[string]string{"<": "under ", "<=": "at most ", ">": "over ", ">=": "at least "}[g.op] + g.value(g.bound)
	switch {
	case g.figure.time:
		return fmt.Sprintf("serves %s with a %s of %s", subject, g.figure.name, bound)
	case g.figure.name == "throttled":
		return fmt.Sprintf("throttles %s of %s", bound, subject)
	case g.figure.name == "partial":
		return fmt.Sprintf("returns partial results for %s of %s", bound, subject)
	case g.figure.name == "served":
		return fmt.Sprintf("serves %s of %s", bound, subject)
	}
	return fmt.Sprintf("leaves %s of %s with the outcome %q", bound, subject, strings.ReplaceAll(g.figure.name, "_", " "))
}

// value writes a value of the goal's figure.
func (g *goal) value(v float64) string {
	if g.figure.time {
		return result.Milliseconds(v)
	}
	return result.Percent(v)
}
