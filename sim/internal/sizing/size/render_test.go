package size_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// rendering is a log of a [groundTruth].
type rendering struct {
	header string
	lines  []string // in the order in which they were written
	whole  bool     // the lines form one document
	// complete is whether the log has every search with its exact time, duration, user and node.
	complete bool
}

type format struct {
	name   string
	render func(*rand.Rand, []attempt) rendering
}

var formats = []format{
	{"nginx", func(r *rand.Rand, all []attempt) rendering { return nginxLog(r, all, true) }},
	{"nginx, whole seconds", func(r *rand.Rand, all []attempt) rendering { return nginxLog(r, all, false) }},
	{"CSV", func(_ *rand.Rand, all []attempt) rendering { return csvLog(all, millis, "node") }},
	{"CSV, whole seconds", func(_ *rand.Rand, all []attempt) rendering { return csvLog(all, time.RFC3339, "node") }},
	{"CSV without nodes", func(_ *rand.Rand, all []attempt) rendering { return csvLog(all, millis, "unknown") }},
	{"slow log", func(r *rand.Rand, all []attempt) rendering { return slowLog(r, all, 0) }},
	{"slow log with a threshold", thresholdLog},
	{"truncated export", truncatedExport},
	{"audit log", auditLog},
	{"Query Insights", topQueries},
}

const (
	millis   = "2006-01-02T15:04:05.000Z"
	midnight = 1773705600000
)

func stamp(ms int, layout string) string {
	return time.UnixMilli(midnight + int64(ms)).UTC().Format(layout)
}

func (a attempt) end() int {
	if a.throttled {
		return a.start + 1
	}
	return a.start + a.took
}

func (a attempt) status() int { return map[bool]int{false: 200, true: 429}[a.throttled] }

func byEnd(all []attempt) []attempt {
	return slices.SortedStableFunc(slices.Values(all), func(a, b attempt) int { return cmp.Compare(a.end(), b.end()) })
}

func anyThrottled(all []attempt) bool {
	return slices.ContainsFunc(all, func(a attempt) bool { return a.throttled })
}

// nginxLog has one line per multi-search, whose status hides the 429s of its items.
func nginxLog(random *rand.Rand, all []attempt, msec bool) (log rendering) {
	var requests []attempt
	batches := map[int]int{}
	for _, a := range all {
		took := a.end() - a.start
		if at, known := batches[a.batch]; known {
			requests[at].took = max(requests[at].took, took)
			continue
		}
		if a.batch != 0 {
			batches[a.batch], a.took, a.throttled = len(requests), took, false
		}
		requests = append(requests, a)
	}
	indexInPath := random.IntN(2) == 0
	for _, a := range byEnd(requests) {
		path := "/" + a.index + "/_search"
		switch {
		case a.opensScroll:
			path += "?scroll=1m"
		case a.page:
			path = "/_search/scroll"
		case a.batch != 0 && indexInPath:
			path = "/" + a.index + "/_msearch"
		case a.batch != 0:
			path = "/_msearch"
		}
		line := fmt.Sprintf(`192.0.2.1 - %s [%s] "POST %s HTTP/1.1" %d 512 "-" "c/1" %.3f 192.0.2.10%s:9200`,
			a.user, stamp(a.end(), "02/Jan/2006:15:04:05 -0700"), path, a.status(), float64(a.end()-a.start)/1000, a.node)
		if msec {
			line += fmt.Sprintf(" %.3f", float64(midnight+a.end())/1000)
		}
		log.lines = append(log.lines, line)
	}
	log.complete = msec && len(batches) == 0 && !anyThrottled(all)
	return log
}

func csvLog(all []attempt, layout, nodeColumn string) rendering {
	log := rendering{header: "time,user,index,duration_ms,status," + nodeColumn + "\n"}
	for _, a := range all {
		log.lines = append(log.lines, fmt.Sprintf("%s,%s,%s,%d,%d,n%s", stamp(a.start, layout), a.user, a.index, a.end()-a.start, a.status(), a.node))
	}
	log.complete = layout == millis && nodeColumn == "node" && !anyThrottled(all)
	return log
}

// completed returns what a coordinator reports: neither scroll pages nor throttled searches.
func completed(all []attempt, threshold int) []attempt {
	return slices.DeleteFunc(slices.Clone(all), func(a attempt) bool { return a.page || a.throttled || a.took < threshold })
}

func slowLog(random *rand.Rand, all []attempt, threshold int) (log rendering) {
	logged, skipped := completed(all, threshold), pick(random, 0, 10)
	for _, a := range byEnd(logged) {
		log.lines = append(log.lines, fmt.Sprintf("[%s][TRACE][c.s.r.slowlog] [n%s] took[%dms], took_millis[%[3]d], shards[{total:12, successful:12, skipped:%d, failed:0}], indices[%s], source[{}], id[%s]",
			stamp(a.end(), "2006-01-02T15:04:05,000"), a.node, a.took, skipped, a.index, a.user))
	}
	log.complete = len(logged) == len(all)
	return log
}

// thresholdLog has a round threshold that leaves at least 100 searches.
func thresholdLog(random *rand.Rand, all []attempt) rendering {
	thresholds := slices.DeleteFunc([]int{2, 5, 10, 20, 50, 100, 200, 500, 1000}, func(ms int) bool { return len(completed(all, ms)) < 100 })
	return slowLog(random, all, pick(random, thresholds[max(0, len(thresholds)-3):]...))
}

// truncatedExport is the first page of a search of an indexed log, by time or in no order.
func truncatedExport(random *rand.Rand, all []attempt) rendering {
	hits := byEnd(completed(all, 0))
	total, relation := len(all), pick(random, "eq", "eq", "gte")
	if random.IntN(2) == 0 {
		random.Shuffle(len(hits), func(i, j int) { hits[i], hits[j] = hits[j], hits[i] })
	}
	var records []string
	for _, a := range hits[:len(hits)*(20+random.IntN(70))/100] {
		records = append(records, fmt.Sprintf(`{"_source": {"end": %q, "user": %q, "index": %q, "took": %d, "node": "n%s"}}`, stamp(a.end(), millis), a.user, a.index, a.took, a.node))
	}
	return rendering{whole: true, lines: []string{fmt.Sprintf(`{"hits": {"total": {"value": %d, "relation": %q}, "hits": [%s]}}`, total, relation, strings.Join(records, ","))}}
}

// auditLog has every attempt, without its duration or its status.
func auditLog(_ *rand.Rand, all []attempt) (log rendering) {
	for i, a := range all {
		target := fmt.Sprintf(`"indices:data/read/search", "audit_trace_indices": [%q]`, a.index)
		if a.page {
			target = `"indices:data/read/scroll"`
		}
		log.lines = append(log.lines, fmt.Sprintf(`{"@timestamp": %q, "audit_category": "GRANTED_PRIVILEGES", "audit_node_name": "n%s", "audit_request_effective_user": %q, "audit_trace_task_id": "x:%d", "audit_request_privilege": %s}`,
			stamp(a.start, millis), a.node, a.user, i, target))
	}
	return log
}

// topQueries has the slowest searches of every five minutes.
func topQueries(random *rand.Rand, all []attempt) rendering {
	slowest := slices.SortedStableFunc(slices.Values(completed(all, 0)), func(a, b attempt) int { return cmp.Compare(b.took, a.took) })
	n, windows := pick(random, 10, 100), map[int]int{}
	var records []string
	for i, a := range slowest {
		if windows[a.start/300_000]++; windows[a.start/300_000] <= n {
			records = append(records, fmt.Sprintf(`{"timestamp": %d, "id": "q%d", "username": %q, "indices": [%q], "node_id": "n%s", "total_shards": 2, "measurements": {"latency": {"number": %d, "count": 1, "aggregationType": "NONE"}}}`,
				midnight+a.start, i, a.user, a.index, a.node, a.took))
		}
	}
	return rendering{whole: true, lines: []string{`{"top_queries": [` + strings.Join(records, ",") + "]}"}}
}

// files returns the log in one file, or in two that overlap.
func (log rendering) files(random *rand.Rand) []string {
	text := func(lines []string) string { return log.header + strings.Join(lines, "\n") + "\n" }
	if !log.whole && random.IntN(4) == 0 {
		n := len(log.lines)
		return []string{text(log.lines[:n*(50+random.IntN(40))/100]), text(log.lines[n*(10+random.IntN(40))/100:])}
	}
	return []string{text(log.lines)}
}
