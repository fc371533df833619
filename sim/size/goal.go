package size

import (
	"cmp"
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

// goal is a bound on one metric of some searches, such as logs.throttled < 2%.
type goal struct {
	subject
	text   string
	metric metric
	op     string
	bound  float64 // It is a fraction of the searches, or a latency in milliseconds.
}

// goals must all be met by the same limits.
type goals []goal

func (all goals) any(test func(goal) bool) bool { return slices.ContainsFunc(all, test) }

// onlyThrottling reports whether every goal is an upper bound on throttled searches.
func (all goals) onlyThrottling() bool { return !all.any(func(g goal) bool { return !g.throttling() }) }

// describe says what a limit does that meets the goals, as in: throttles under 2% of group "logs".
func (all goals) describe() string {
	var phrases []string
	for _, g := range all {
		bound := map[string]string{"<": "under ", "<=": "at most ", ">": "over ", ">=": "at least "}[g.op] + g.format(g.bound)
		verb := map[string]string{"throttled": "throttles", "partial": "returns partial results for", "served": "serves"}[g.metric.name]
		switch {
		case g.metric.isLatency:
			phrases = append(phrases, fmt.Sprintf("serves %s with a %s of %s", g.described, g.metric.name, bound))
		case verb != "":
			phrases = append(phrases, fmt.Sprintf("%s %s of %s", verb, bound, g.described))
		default:
			phrases = append(phrases, fmt.Sprintf("leaves %s of %s with the outcome %q", bound, g.described, strings.ReplaceAll(g.metric.name, "_", " ")))
		}
	}
	return listed(phrases, "and")
}

// format writes a value of the goal's metric.
func (g goal) format(v float64) string {
	if g.metric.isLatency {
		return result.Milliseconds(v)
	}
	return result.Percent(v)
}

// throttling reports whether the goal is an upper bound on throttled searches.
func (g goal) throttling() bool { return g.metric.name == "throttled" && g.op[0] == '<' }

// protects reports whether throttling other searches can help to meet the goal.
func (g goal) protects() bool {
	if g.metric.name == "served" {
		return g.op[0] == '>'
	}
	return g.metric.name != "throttled" && g.op[0] == '<'
}

// needsPermits reports whether throttling the goal's own searches can make it fail.
func (g goal) needsPermits() bool {
	return slices.Contains([]string{"throttled", "served", "gave_up", "status_429"}, g.metric.name)
}

// without returns the text of the goal with these users added to its except clause.
func (g goal) without(users []string) string {
	var list strings.Builder
	_ = csv.NewWriter(&list).WriteAll([][]string{users}) // A Builder never fails.
	if g.except == nil {
		return g.text + " except " + strings.TrimSpace(list.String())
	}
	return g.text + "," + strings.TrimSpace(list.String())
}

// metric is what a goal bounds: a latency, or the fraction of searches with some outcome.
type metric struct {
	name      string
	isLatency bool
	of        func(s *result.Searches) float64
}

var metrics = []metric{
	{"throttled", false, func(s *result.Searches) float64 { return s.Share(s.Refused) }},
	{"rejected", false, func(s *result.Searches) float64 { return s.Share(s.Rejected) }},
	{"status_429", false, func(s *result.Searches) float64 { return s.Share(s.Refused + s.Rejected) }},
	{"gave_up", false, func(s *result.Searches) float64 { return s.Share(s.GaveUp) }},
	{"failed", false, func(s *result.Searches) float64 { return s.Share(s.Failed) }},
	{"served", false, func(s *result.Searches) float64 { return s.Share(s.Served) }},
	{"partial", false, func(s *result.Searches) float64 { return s.Share(s.Partial) }},
	{"median", true, latency(func(l *result.LatencyMS) float64 { return l.P50 })},
	{"p90", true, latency(func(l *result.LatencyMS) float64 { return l.P90 })},
	{"p95", true, latency(func(l *result.LatencyMS) float64 { return l.P95 })},
	{"p99", true, latency(func(l *result.LatencyMS) float64 { return l.P99 })},
	{"mean", true, latency(func(l *result.LatencyMS) float64 { return l.Mean })},
	{"max", true, latency(func(l *result.LatencyMS) float64 { return l.Max })},
}

// latency makes a metric of a percentile. If no search was served, the latency is as high as can be.
func latency(of func(*result.LatencyMS) float64) func(*result.Searches) float64 {
	return func(s *result.Searches) float64 {
		if s.Latency == nil {
			return float64(scenario.MaxTime.Milliseconds())
		}
		return of(s.Latency)
	}
}

var goalForm = regexp.MustCompile(`^\s*(.+?)\.(\w+)\s*(<=|>=|<|>)\s*(\S+?(?:\s*%)?)(?:\s+except\s+(\S.*?))?\s*$`)

// expectPath matches a name as expect spells it before a metric, such as load.web or load["a b"].latency.
var expectPath = regexp.MustCompile(`^(?:load\.(.+?)|load\[["'](.+)["']\]|(.+?))(?:\.latency)?$`)

// parseGoal reads a goal such as dashboards.throttled < 2% except mallory. It also reads the
// spelling of expect, as in load.web.latency.p95 < 500ms or load.web.throttled_share < 0.02.
func parseGoal(text string, names *directory) (goal, error) {
	wrong := func(format string, args ...any) (goal, error) {
		return goal{}, fmt.Errorf("--goal %q: %s", text, fmt.Sprintf(format, args...))
	}
	parts := goalForm.FindStringSubmatch(text)
	if parts == nil {
		return wrong("want a load, group or user, a metric and a bound, such as '%s.p95 < 500ms', 'USER.throttled < 2%%' or '%[1]s.throttled < 2%% except USER'", names.loads[0])
	}
	name, metricName, op, bound, except := parts[1], parts[2], parts[3], parts[4], parts[5]
	if _, err := names.subject(name, ""); err != nil { // A name that exists wins, even if it contains dots.
		name = strings.Join(expectPath.FindStringSubmatch(name)[1:], "")
	}
	about, err := names.subject(name, except)
	if err != nil {
		return wrong("%v", err)
	}
	g := goal{subject: about, text: strings.TrimSpace(text), op: op}
	stem, isShare := strings.CutSuffix(metricName, "_share")
	stem = cmp.Or(map[string]string{"refused": "throttled", "p50": "median"}[stem], stem)
	var known []string
	for _, m := range metrics {
		if known = append(known, m.name); m.name == stem && !(isShare && m.isLatency) {
			g.metric = m
		}
	}
	if g.metric.of == nil {
		return wrong("unknown metric %q: %s", metricName, oneOf(metricName, known))
	}
	if g.metric.isLatency {
		d, err := time.ParseDuration(bound)
		if err != nil || d <= 0 {
			return wrong("%q is not a duration such as 500ms or 2s", bound)
		}
		g.bound = float64(d) / float64(time.Millisecond)
		return g, nil
	}
	number, percent := strings.CutSuffix(bound, "%")
	if g.bound, err = strconv.ParseFloat(strings.TrimSpace(number), 64); percent {
		g.bound /= 100
	}
	if err != nil || !percent && !isShare || !(g.bound >= 0 && g.bound <= 1) {
		return wrong("%q is not a percentage such as 2%%", bound)
	}
	return g, nil
}

// oneOf returns the hint for an error about an unknown name: the nearest allowed name, or a list of them.
func oneOf(word string, allowed []string) string {
	if near := scenario.Nearest(word, allowed); near != "" {
		return "did you mean " + near + "?"
	}
	const most = 13
	if len(allowed) > most {
		allowed = append(allowed[:most:most], "...")
	}
	return "want one of " + strings.Join(allowed, ", ")
}

// met reports whether some searches meet the goal.
func (g *goal) met(s *result.Searches) bool {
	switch v := g.metric.of(s); g.op {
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

// distance returns by how much some searches miss the goal, relative to its bound. It is 0 if they meet it.
func (g *goal) distance(s *result.Searches) float64 {
	if g.met(s) {
		return 0
	}
	distance := g.metric.of(s) - g.bound
	if g.op[0] == '>' {
		distance = -distance
	}
	return max(distance, 1e-9) / max(g.bound, 0.001)
}
