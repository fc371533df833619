package survey

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/safetext"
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
	NodeFailures []nodeFailure `json:"node_failures"`
	TaskFailures []nodeFailure `json:"task_failures"`
	Nodes        map[string]nodeSearchStats
}

// nodeFailure names a node of which some or all tasks are missing from a poll.
type nodeFailure struct {
	ID string `json:"node_id"`
}

// lacksTasksOf reports whether a node's list of tasks may be incomplete. A failure that names no
// node can be that of any.
func (p *poll) lacksTasksOf(node string) bool {
	concerns := func(f nodeFailure) bool { return f.ID == node || f.ID == "" }
	return slices.ContainsFunc(p.NodeFailures, concerns) || slices.ContainsFunc(p.TaskFailures, concerns)
}

// indicesOf returns the index expression with which a search task's description begins. It
// returns "" for anything else, which might be part of a query.
func indicesOf(description string) string {
	rest, isSearch := strings.CutPrefix(strings.TrimPrefix(description, "[asynchronous search] :"), "indices[")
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
//  3. A missed search gets its index from [polledTrace.placeMissedSearches].
//  4. A stall is left out, because all searches that ended in it would count as concurrent.
type polledTrace struct {
	*Requests
	nodes      map[string]*polledNode // The key is the node's ID.
	initialIDs map[string]bool        // These nodes were there before the first poll.

	seen      []sighting
	intervals []interval      // Only those with missed searches, and those that may be stalls, are kept.
	spacings  []time.Duration // These are the times between successive polls.
	lastPoll  time.Duration

	windowSeries // While polls run, it belongs to the [windowReader].
	expressions  map[searchlog.Name]*seenExpression

	uncounted bool // Some node does not count its searches.
	counted   int  // This is the growth of all totals.
	missed    int  // This is the sum over all intervals.
}

// newPolledTrace returns an empty trace. w must already have read the cluster's nodes and counters once.
func newPolledTrace(w *watcher) *polledTrace {
	t := &polledTrace{
		Requests:     &Requests{polled: true},
		nodes:        map[string]*polledNode{},
		initialIDs:   map[string]bool{},
		windowSeries: windowSeries{lastReading: w.indexStats[0]},
		uncounted:    w.lacksCounter(),
	}
	for _, n := range w.Nodes {
		t.initialIDs[n.id] = true
	}
	return t
}

// sighting is a search that at least one poll saw.
type sighting struct {
	start       time.Duration
	lastSeen    time.Duration // It certainly ran until then.
	gone        time.Duration // This is the time of the first poll without it.
	node, index searchlog.Name
	kind        searchlog.Kind
	once        bool // Only one poll saw it.
}

// interval is the time between two successive responses of a node.
type interval struct {
	from, to  time.Duration
	node      searchlog.Name
	missed    int  // This many searches began and ended in it.
	restarted bool // The node's total was reset, so it was down instead of unobserved.
}

// polledNode is what the last poll showed of a node.
type polledNode struct {
	offset  time.Duration // Adding it to a time on the node's clock gives the time since polling began.
	first   time.Duration // This is the time of its first response.
	at      time.Duration
	total   int
	running map[int64]sighting // The key is the task's ID.
	latest  interval           // It ends at this poll. The next poll corrects its missed searches.

	counted  int // This is the growth of its total since the first poll.
	vanished int // These seen searches have ended, so its total should include them.
}

// hasStuckTotal reports whether the node's total grew far less than the searches that were seen to end.
// A few prove nothing, since the total omits searches that fail, or that a restart ends.
func (n *polledNode) hasStuckTotal() bool {
	const few = 5
	return n.vanished > few && n.counted < n.vanished/2
}

const (
	// An interval is a stall if it is more than stallFactor times the median time between polls. Random
	// spacing alone reaches 1.5 times. The factor leaves a margin beyond that, since a cluster responds
	// more slowly at its peak, which must stay in the trace.
	stallFactor = 3
	// maxPollGap makes an interval a stall even if all others are as long.
	maxPollGap = 5 * time.Second
)

// size returns the number of searches that have ended so far.
func (t *polledTrace) size() int { return len(t.seen) + t.missed }

// add records a poll. For each node, it compares the poll with the previous one in which that node
// responded. passed is the time from the start of polling to the end of this poll, and took is how long
// the poll's requests took.
func (t *polledTrace) add(p *poll, passed, took time.Duration) {
	t.spacings = append(t.spacings, passed-t.lastPoll)
	t.lastPoll = passed
	for _, id := range slices.Sorted(maps.Keys(p.Nodes)) {
		if !p.lacksTasksOf(id) {
			t.addNode(p, id, passed, took)
		}
	}
}

// addNode records which searches a poll lists for one node, and which have ended there since the previous poll.
func (t *polledTrace) addNode(p *poll, id string, passed, took time.Duration) {
	clock := time.Duration(p.Nodes[id].Timestamp) * time.Millisecond
	total := 0
	if counter := p.Nodes[id].Indices.Search.Request.Took; counter != nil {
		total = int(counter.Total)
	}
	if t.nodes[id] == nil {
		t.nodes[id] = &polledNode{offset: passed - clock, at: passed, total: total, first: passed}
	}
	last := t.nodes[id]
	now := &polledNode{offset: last.offset, first: last.first, total: total, running: map[int64]sighting{}}

	// The node read its clock during this poll. If the timestamp says otherwise, the clock has been
	// stepped, as by NTP, and its offset is measured again. With the old offset, a step back would make
	// two periods overlap, and a step forward would look like a stall.
	const tolerance = pollInterval
	earliestStart := time.Duration(0)
	if at := clock + last.offset; at < passed-took-tolerance || at > passed+tolerance {
		now.offset = passed - clock
		earliestStart = last.at // A newly listed search may have a start time from before the clock was stepped.
	}
	now.at = max(last.at, clock+now.offset)

	for _, task := range p.Tasks {
		if task.Node != id {
			continue
		}
		start := time.Duration(task.StartMillis)*time.Millisecond + now.offset
		earlier, seenBefore := last.running[task.ID]
		if seenBefore {
			start = earlier.start
		} else if start < earliestStart {
			start = earliestStart
		} else if start > now.at+tolerance {
			start = last.at
		}
		s := sighting{
			start: start, lastSeen: max(start, now.at-took), once: !seenBefore,
			node: t.names.Of(id), index: t.names.Of(indicesOf(task.Description)),
		}
		if task.Action == scrollAction {
			s.kind = searchlog.ScrollPage
		}
		now.running[task.ID] = s
	}
	t.addEnded(t.names.Of(id), last, now)
	t.nodes[id] = now
}

// addEnded adds the searches that ended on a node between two polls.
func (t *polledTrace) addEnded(node searchlog.Name, last, now *polledNode) {
	missed := max(0, now.total-last.total) // A restart resets the total.
	t.counted += missed
	now.counted = last.counted + missed
	now.vanished = last.vanished
	for _, id := range slices.Sorted(maps.Keys(last.running)) {
		if _, still := now.running[id]; still {
			continue
		}
		s := last.running[id]
		s.gone = now.at
		t.seen = append(t.seen, s)
		if s.kind != searchlog.ScrollPage { // The total does not count scroll pages.
			missed--
			now.vanished++
		}
	}
	// A search that ends between the two requests of a poll is both listed and in the total. It looks
	// missed then, and leaves the next poll one short. Counting it twice would dilute the percentage
	// of throttled searches, so a shortfall is taken from the previous poll's missed searches.
	previous := last.latest
	previous.missed = max(0, previous.missed+min(0, missed))
	if previous.missed > 0 || previous.to-previous.from > stallFactor*pollInterval {
		t.intervals = append(t.intervals, previous)
		t.missed += previous.missed
	}
	now.latest = interval{from: last.at, to: now.at, node: node, missed: max(0, missed), restarted: now.total < last.total}
}

// finish builds the trace. It fails if the polls saw no search that can be sized.
func (t *polledTrace) finish(w *watcher) (*Requests, error) {
	// The setting may be unreadable, but a total that does not grow shows that it is off.
	t.uncounted = t.uncounted || slices.ContainsFunc(slices.Collect(maps.Values(t.nodes)), (*polledNode).hasStuckTotal)
	if t.uncounted {
		addLine(&w.warnings, noCounterWarning)
	}
	for _, id := range slices.Sorted(maps.Keys(t.nodes)) {
		last := t.nodes[id]
		t.addEnded(t.names.Of(id), last, &polledNode{at: last.at + pollInterval, total: last.total + len(last.running)})
	}
	slices.SortStableFunc(t.seen, func(a, b sighting) int { return cmp.Compare(a.start, b.start) })
	gaps := t.leaveOutStalls(w)
	if !slices.ContainsFunc(t.seen, func(s sighting) bool { return !t.searchesSystemIndices(searchlog.Search{Index: s.index}) }) {
		return nil, t.whyEmpty(w.Watched.Round(time.Second), time.Duration(gaps.Time))
	}
	polled := scenario.Distortion{Kind: scenario.LogPolled, Time: scenario.Duration(w.Watched.Round(time.Second))}
	if !t.uncounted {
		polled.Total = t.countedOutsideStalls()
	}
	t.findExpressions(w)
	t.countUnseen(w.after)
	polled.Guessed = t.placeMissedSearches()
	t.placeSeenPages()
	for _, s := range t.seen {
		t.addSearch(searchlog.Search{Start: s.start, Node: s.node, Index: s.index, Kind: s.kind}, s.gone)
	}
	searchlog.Sort(t.searches)
	t.searches = slices.DeleteFunc(t.searches, t.searchesSystemIndices)
	polled.Count = countIf(t.searches, func(s *searchlog.Search) bool { return s.Kind == searchlog.Missed })
	t.placeScrollPages() // This is the last resort for a page that still has no index.
	// The index of a page is never certain, and no counter has the pages that were missed.
	t.distortions = distortions{polled}
	t.distortions.count(scenario.LogUnknownScrolls, countIf(t.searches, func(s *searchlog.Search) bool { return s.Kind == searchlog.ScrollPage }))
	if gaps.Time > 0 || t.uncounted {
		t.distortions.add(gaps)
	}
	return t.Requests, nil
}

// countedOutsideStalls returns the searches that the nodes' totals include. It must run before the missed
// searches are placed, which empties the intervals.
func (t *polledTrace) countedOutsideStalls() (total int) {
	for _, s := range t.seen {
		if s.kind != searchlog.ScrollPage {
			total++
		}
	}
	for _, i := range t.intervals {
		total += i.missed
	}
	return total
}

// whyEmpty returns the error for polls that saw no search. It calls the cluster idle only if every node
// responded and counts its searches. stalled is the longest total time for which any node did not respond.
func (t *polledTrace) whyEmpty(watched, stalled time.Duration) error {
	const sawNone = "nothing can be sized: the polls saw no search outside system indices"
	switch {
	case stalled > 0:
		return fmt.Errorf("%s in %v, but at least one node did not list its searches for %v; poll again when all nodes respond", sawNone, watched, stalled)
	case t.uncounted:
		return fmt.Errorf("%s in %v, and not all nodes count the searches that are too fast to see; poll for longer (--for), at a busy time", sawNone, watched)
	case t.counted == 0:
		return fmt.Errorf("the cluster received no searches in %v: poll it while it is in use", watched)
	}
	return fmt.Errorf("nothing can be sized: the nodes counted %s in %v, but the polls saw none outside system indices; poll for longer (--for), at a busy time",
		safetext.Count(t.counted, "search"), watched)
}

// leaveOutStalls removes the missed searches of each stall, and ends a search that vanished in one as
// if the next poll had been on time. It returns what was left out, with the time of the node that lost most.
func (t *polledTrace) leaveOutStalls(w *watcher) scenario.Distortion {
	usual := max(pollInterval, median(t.spacings))
	longest := min(stallFactor*usual, maxPollGap)
	for i, s := range t.seen {
		if s.gone-s.lastSeen > longest {
			t.seen[i].gone = s.lastSeen + usual
		}
	}
	stalled := map[searchlog.Name]time.Duration{}
	leftOut := 0
	t.intervals = slices.DeleteFunc(t.intervals, func(i interval) bool {
		isStall := i.to-i.from > longest
		if isStall && !i.restarted {
			stalled[i.node] += i.to - i.from
			leftOut += i.missed
		}
		return isStall
	})
	// No total tells how many searches a node had before its first response, or after its last.
	unknown := t.uncounted
	most := time.Duration(0)
	for _, n := range w.Nodes {
		var silent time.Duration
		switch polled, joined := t.nodes[n.id], !t.initialIDs[n.id]; {
		case polled != nil && joined:
			silent = w.Watched - polled.at
		case polled != nil:
			silent = w.Watched - polled.at + polled.first
		case !joined:
			silent = w.Watched
		}
		lost := stalled[t.names.Of(n.id)]
		if silent > longest {
			unknown = true
			lost += silent
		}
		most = max(most, lost)
	}
	if unknown {
		leftOut = 0
	} else if leftOut == 0 {
		most = 0 // The totals show that the stalls hid no search.
	}
	return scenario.Distortion{Kind: scenario.LogPollGaps, Count: leftOut, Time: scenario.Duration(most.Round(pollInterval))}
}

// addSearch ends a search just before a poll. Otherwise the simulated network would make it
// overlap the missed searches that start at that poll.
func (t *polledTrace) addSearch(s searchlog.Search, until time.Duration) {
	const margin = time.Millisecond / 2
	s.Duration, s.Takes = max(margin, until-s.Start-margin), searchlog.Unknown
	t.searches = append(t.searches, s)
}

// describePolls records how many searches the polls saw in each group that they can separate.
func (d *Draft) describePolls(rows []scenario.Traced) {
	seen := map[string]int{}
	all := 0
	for _, t := range rows {
		if !t.Missed {
			seen[t.Group]++
			all++
		}
	}
	if d.distortions.find(scenario.LogPolled).Total > 0 {
		d.show(&d.Measured, "the polls saw %s of these searches", result.Percent(float64(all)/float64(len(rows))))
	}
	d.distortions.count(scenario.LogRetries, d.cluster.throttled)
	d.File.Imported.Seen = map[string]int{}
	clear(d.searches)
	for _, g := range d.File.Groups {
		assumed := len(d.cluster.Groups) == 0
		switch {
		case assumed && g.Name == otherGroup:
			addLine(&d.Skipped, "group %q, which no rule can match: its searches name no index, or indices of several groups", g.Name)
		case assumed || assignedByIndex(d.File.Rules, g.Name):
			d.File.Imported.Seen[g.Name] = seen[g.Name]
			d.searches[g.Name] = float64(seen[g.Name]) // If the group that was seen most cannot be sized, none can.
		default:
			addLine(&d.Skipped, "group %q, which polls cannot separate: they show indices, but no users, roles or headers", g.Name)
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
