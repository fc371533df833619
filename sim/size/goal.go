package size

import (
	"encoding/csv"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// goal is a bound for a metric of some searches.
type goal struct {
	subject
	text   string
	figure figure
	op     string
	bound  float64 // a share, or milliseconds
}

// throttling reports whether the goal is an upper bound on throttled searches.
func (g goal) throttling() bool { return g.figure.name == "throttled" && g.op[0] == '<' }

// protects reports whether throttling other searches can help to meet the goal.
func (g goal) protects() bool {
	if g.figure.name == "served" {
		return g.op[0] == '>'
	}
	return g.figure.name != "throttled" && g.op[0] == '<'
}

// needsPermits reports whether throttling the goal's own searches can make it fail.
func (g goal) needsPermits() bool {
	return slices.Contains([]string{"throttled", "served", "gave_up"}, g.figure.name)
}

// threatens reports whether too low a limit of a group in question can make a goal fail.
func (q *Question) threatens(g goal) bool {
	return g.needsPermits() && slices.ContainsFunc(q.file.Groups, func(group scenario.Group) bool {
		return q.asks(&group) && q.count.reachOf(&g.subject, group.Name).all > 0
	})
}

// without returns the text of the goal with more users left out.
func (g goal) without(users []string) string {
	var list strings.Builder
	_ = csv.NewWriter(&list).WriteAll([][]string{users}) // a Builder never fails
	if g.except == nil {
		return g.text + " except " + strings.TrimSpace(list.String())
	}
	return g.text + "," + strings.TrimSpace(list.String())
}

// figure is something that a goal can be about.
type figure struct {
	name string
	time bool
	of   func(s *result.Searches) float64
}

var figures = []figure{
	{"throttled", false, func(s *result.Searches) float64 { return s.Share(s.Refused) }},
	{"rejected", false, func(s *result.Searches) float64 { return s.Share(s.Rejected) }},
	{"gave_up", false, func(s *result.Searches) float64 { return s.Share(s.GaveUp) }},
	{"failed", false, func(s *result.Searches) float64 { return s.Share(s.Failed) }},
	{"served", false, func(s *result.Searches) float64 { return s.Share(s.Served) }},
	{"partial", false, func(s *result.Searches) float64 { return s.Share(s.Partial) }},
	{"median", true, latency(func(l *result.LatencyMS) float64 { return l.P50 })},
	{"p90", true, latency(func(l *result.LatencyMS) float64 { return l.P90 })},
	{"p95", true, latency(func(l *result.LatencyMS) float64 { return l.P95 })},
	{"p99", true, latency(func(l *result.LatencyMS) float64 { return l.P99 })},
}

func latency(of func(*result.LatencyMS) float64) func(*result.Searches) float64 {
	return func(s *result.Searches) float64 {
		if s.Latency == nil { // none was served
			return float64(scenario.MaxTime.Milliseconds())
		}
		return of(s.Latency)
	}
}

var goalForm = regexp.MustCompile(`^\s*(.+?)\.(\w+)\s*(<=|>=|<|>)\s*(\S+?(?:\s*%)?)(?:\s+except\s+(\S.*?))?\s*$`)

// parseGoal reads a goal such as dashboards.throttled < 2% except mallory.
func parseGoal(text string, names *directory) (goal, error) {
	wrong := func(format string, args ...any) (goal, error) {
		return goal{}, fmt.Errorf("--goal %q: %s", text, fmt.Sprintf(format, args...))
	}
	parts := goalForm.FindStringSubmatch(text)
	if parts == nil {
		return wrong("want a load, group or user, a metric and a bound, such as '%s.p95 < 500ms', 'USER.throttled < 2%%' or '%[1]s.throttled < 2%% except USER'", names.loads[0])
	}
	about, err := names.subject(parts[1], parts[5])
	if err != nil {
		return wrong("%v", err)
	}
	g := goal{subject: about, text: strings.TrimSpace(text), op: parts[3]}
	switch parts[2] { // as named in expectations and results
	case "refused", "refused_share", "throttled_share":
		parts[2] = "throttled"
	case "p50":
		parts[2] = "median"
	}
	var known []string
	for _, f := range figures {
		if known = append(known, f.name); f.name == parts[2] {
			g.figure = f
		}
	}
	if g.figure.of == nil {
		return wrong("unknown metric %q: %s", parts[2], oneOf(parts[2], known))
	}
	if g.figure.time {
		d, err := time.ParseDuration(parts[4])
		if err != nil || d <= 0 {
			return wrong("%q is not a duration such as 500ms or 2s", parts[4])
		}
		g.bound = float64(d) / float64(time.Millisecond)
		return g, nil
	}
	number, percent := strings.CutSuffix(parts[4], "%")
	share, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err != nil || !percent || !(share >= 0 && share <= 100) {
		return wrong("%q is not a percentage such as 2%%", parts[4])
	}
	g.bound = share / 100
	return g, nil
}

// oneOf says what is allowed in place of a word.
func oneOf(word string, allowed []string) string {
	if near := scenario.Nearest(word, allowed); near != "" {
		return "did you mean " + near + "?"
	}
	const most = 12
	if len(allowed) > most {
		allowed = append(allowed[:most:most], "...")
	}
	return "want one of " + strings.Join(allowed, ", ")
}

// met reports whether some searches meet the goal.
func (g *goal) met(s *result.Searches) bool {
	switch v := g.figure.of(s); g.op {
	case "<":
		return v < g.bound
	case "<=":
		return v <= g.bound
	case ">":
		return v > g.bound
	default:
		return v >= g.bound
	}
}

// miss returns how far some searches are from the goal, as a share of it; 0 if they meet it.
func (g *goal) miss(s *result.Searches) float64 {
	if g.met(s) {
		return 0
	}
	distance := g.figure.of(s) - g.bound
	if g.op[0] == '>' {
		distance = -distance
	}
	return max(distance, 1e-9) / max(g.bound, 0.001)
}
