package survey

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// poll holds the two responses of one poll.
type poll struct {
	Tasks []struct {
		Node, Action string
		ID           int64
		StartMillis  int64  `json:"start_time_in_millis"`
		Description  string // It contains the whole query, so only [indicesOf] may read it.
	}
	Failures []nodeFailure `json:"node_failures"`
	Nodes    map[string]nodeSearchStats
}

// nodeFailure names a node whose tasks are missing from a poll.
type nodeFailure struct {
	ID string `json:"node_id"`
}

// indicesOf returns the index expression with which a search task's description begins. It
// returns "" for anything else, which might be part of a query.
func indicesOf(description string) string {
	rest, isSearch := strings.CutPrefix(description, "indices[")
	if indices, _, closed := strings.Cut(rest, "]"); isSearch && closed && !strings.ContainsAny(indices, ` "[`) {
		return indices
	}
	return ""
}

// polledTrace turns polls into searches, each of which runs for as long as it can have run:
//
//  1. A search that a poll saw runs from its start to the first poll without it.
//  2. If a node's total grew by more than the searches that left its list, the polls missed the
//     rest. Each of those runs from one poll to the next.
//  3. A missed search gets the index of the seen search that started nearest in time.
type polledTrace struct {
	*Requests
	nodes map[string]*polledNode // The key is the node's ID.

	counted   int // This is the growth of all totals.
	vanished  int // These seen searches have ended, so the totals should include them.
	uncovered int // These searches ended during a gap between polls.
}

// polledNode is what the last poll showed of a node.
type polledNode struct {
	offset  time.Duration // Adding it to a time on the node's clock gives the time since polling began.
	at      time.Duration
	total   int
	running map[int64]searchlog.Search // The key is the task's ID.
	// missed searches ended between the previous poll, at since, and this one. The next poll adds them.
	missed int
	since  time.Duration
}

// maxPollGap is the longest time between polls whose missed searches enter the trace. They would
// all count as concurrent, so an outage of a minute would decide the limit.
const maxPollGap = 5 * time.Second

// add compares each node's part of a poll with the last one in which that node responded.
func (t *polledTrace) add(p *poll, passed time.Duration) {
	for _, id := range slices.Sorted(maps.Keys(p.Nodes)) {
		if slices.Contains(p.Failures, nodeFailure{id}) {
			continue
		}
		clock, total := time.Duration(p.Nodes[id].Timestamp)*time.Millisecond, int(cmp.Or(p.Nodes[id].Indices.Search.Request.Took, &searchTotals{}).Total)
		if t.nodes[id] == nil {
			t.nodes[id] = &polledNode{offset: passed - clock, at: passed, total: total}
		}
		last := t.nodes[id]
		now := &polledNode{offset: last.offset, at: clock + last.offset, total: total, running: map[int64]searchlog.Search{}}
		for _, task := range p.Tasks {
			if task.Node != id {
				continue
			}
			start := max(0, time.Duration(task.StartMillis)*time.Millisecond+now.offset)
			s := searchlog.Search{Start: start, Node: t.names.Of(id), Index: t.names.Of(indicesOf(task.Description))}
			if task.Action == scrollAction {
				s.Kind = searchlog.ScrollPage
			}
			now.running[task.ID] = s
		}
		t.addEnded(t.names.Of(id), last, now)
		t.nodes[id] = now
	}
}

// addEnded adds the searches that ended on a node between two polls.
func (t *polledTrace) addEnded(node searchlog.Name, last, now *polledNode) {
	missed := max(0, now.total-last.total) // A restart resets the total.
	t.counted += missed
	for _, id := range slices.Sorted(maps.Keys(last.running)) {
		if _, still := now.running[id]; still {
			continue
		}
		t.addSearch(last.running[id], now.at)
		if last.running[id].Kind != searchlog.ScrollPage { // The total does not count scroll pages.
			missed--
			t.vanished++
		}
	}
	// A search that ends between the two requests of a poll is both listed and in the total. It looks
	// missed then, and leaves the next poll one short. Counting it twice would dilute the percentage
	// of throttled searches, so a shortfall is taken from the previous poll's missed searches.
	for range last.missed + min(0, missed) {
		t.addSearch(searchlog.Search{Start: last.since, Node: node, Kind: searchlog.Missed}, last.at)
	}
	now.missed, now.since = max(0, missed), last.at
	if now.at-last.at > maxPollGap {
		t.uncovered, now.missed = t.uncovered+now.missed, 0
	}
}

// addSearch ends a search just before a poll. Otherwise the simulated network would make it
// overlap the missed searches that start at that poll.
func (t *polledTrace) addSearch(s searchlog.Search, until time.Duration) {
	const margin = time.Millisecond / 2
	s.Duration, s.Takes = max(margin, until-s.Start-margin), searchlog.Unknown
	t.searches = append(t.searches, s)
}

// finish ends the searches that are still running, and gives an index to those without one.
func (t *polledTrace) finish(c *Cluster) *Requests {
	// A total that does not grow means that search.request_stats_enabled is off.
	uncounted := t.counted < t.vanished/2 || slices.ContainsFunc(c.Nodes, func(n Node) bool {
		return t.nodes[n.id] == nil || c.Watched-t.nodes[n.id].at > maxPollGap
	})
	for _, id := range slices.Sorted(maps.Keys(t.nodes)) {
		last := t.nodes[id]
		t.addEnded(t.names.Of(id), last, &polledNode{at: last.at + pollInterval, total: last.total + len(last.running)})
	}
	searchlog.Sort(t.searches)
	t.searches = slices.DeleteFunc(t.searches, t.searchesSystemIndices) // They must not take missed searches with them.
	t.placeMissedSearches()
	t.placeScrollPages()
	// Without users, the index of a page is only a guess, and no counter has the pages that were missed.
	t.distortions = nil
	t.distortions.count(scenario.LogUnknownScrolls, countIf(t.searches, func(s *searchlog.Search) bool { return s.Kind == searchlog.ScrollPage }))
	t.distortions.count(scenario.LogPollGaps, t.uncovered)
	if uncounted {
		t.distortions.add(scenario.Distortion{Kind: scenario.LogPollGaps})
	}
	return t.Requests
}

func (t *polledTrace) placeMissedSearches() {
	seen := slices.DeleteFunc(slices.Clone(t.searches), func(s searchlog.Search) bool { return s.Kind != searchlog.Plain })
	for i, s := range t.searches {
		if s.Kind != searchlog.Missed || len(seen) == 0 {
			continue
		}
		middle := s.Start + s.Duration/2
		next, _ := slices.BinarySearchFunc(seen, middle, func(s searchlog.Search, at time.Duration) int { return cmp.Compare(s.Start, at) })
		if next == len(seen) || next > 0 && middle-seen[next-1].Start < seen[next].Start-middle {
			next--
		}
		t.searches[i].Index = seen[next].Index
	}
}

// describePolls records how many searches the polls saw in each group that they can separate.
func (d *Draft) describePolls(rows []scenario.Traced) {
	seen, all := map[string]int{}, 0
	for i, s := range d.requests.searches {
		if s.Kind != searchlog.Missed {
			seen[rows[i].Group]++
			all++
		}
	}
	addLine(&d.Measured, "the polls saw %s of these searches", result.Percent(float64(all)/float64(len(rows))))
	d.distortions.count(scenario.LogRetries, d.cluster.throttled)
	d.distortions.add(scenario.Distortion{Kind: scenario.LogPolled, Count: len(rows) - all, Time: scenario.Duration(d.cluster.Watched.Round(time.Second))})
	d.File.Imported.Seen = map[string]int{}
	for _, g := range d.File.Groups {
		if assignedByIndex(d.File.Rules, g.Name) {
			d.File.Imported.Seen[g.Name] = seen[g.Name]
		} else {
			addLine(&d.Skipped, "group %q, which polls cannot separate: they show indices, but no users, roles or headers", g.Name)
			delete(d.searches, g.Name)
		}
	}
}

// assignedByIndex reports whether the index alone decides which searches belong to a group. It
// does not if a rule on users or roles adds searches to the group, or can take some of them away.
func assignedByIndex(rules []scenario.Rule, group string) bool {
	var patterns []string
	for _, r := range rules {
		if r.Group == group {
			patterns = append(patterns, r.Indices...)
		}
	}
	overlaps := func(a string) bool {
		return slices.ContainsFunc(patterns, func(b string) bool { return cluster.MatchPattern(a, b) || cluster.MatchPattern(b, a) })
	}
	return patterns != nil && !slices.ContainsFunc(rules, func(r scenario.Rule) bool {
		return len(r.Users)+len(r.Roles) > 0 && (len(r.Indices) == 0 || slices.ContainsFunc(r.Indices, overlaps))
	})
}
