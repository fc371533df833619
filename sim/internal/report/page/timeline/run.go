package timeline

import (
	"cmp"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Run is the timeline of a run. Its times count from time 0 of the scenario file, so they are negative while the
// cluster starts.
type Run struct {
	End      time.Duration `json:"end"` // the time of the last event
	Clients  []*Client     `json:"clients"`
	Rows     []*RunRow     `json:"rows"`
	Messages []*Message    `json:"messages"`
	Buckets  []*Bucket     `json:"buckets"`
	// Faults is set only for a result without a timeline of its own. A result has one if it has a load or a table of steps.
	Faults []result.Change `json:"-"`
}

// RunRow is a row of a run.
type RunRow struct {
	Row
	At time.Duration `json:"at"`
	// Client is the place in [Run.Clients], from 1, of the search or request that the row is about. It is 0 for none.
	Client int `json:"client,omitempty"`
	// Node is set if the row is drawn in that node's lane, instead of the lane of its client.
	Node     string   `json:"node,omitempty"`
	Interest interest `json:"interest,omitempty"`
	Version  uint64   `json:"version,omitempty"` // the cluster state that the row publishes
	// Kills has the positions in [Run.Clients], from 1, of the searches that end because this row's node goes
	// down.
	Kills []int `json:"kills,omitempty"`

	first, last  int // the indexes of the row's first and last event
	clauses      []string
	onlySearches bool     // The row's only clause says that a search was sent.
	node         string   // the node that the row's panel describes
	groups       []string // the groups that the panel shows for that node
}

// interest says how interesting a row is. A run's page opens near the first row with the highest interest.
type interest int

const (
	begunWrite interest = iota + 1
	begunSearch
	begunFault
	crashed
	mishandledName // A name was leaked or mischarged. That affects nearly every search, so a 429 ranks higher.
	throttled
	wrongDecision
)

// runBuilder has what is known of a run's events. Each of its stages reads all of them, because what a row says can
// depend on later events.
type runBuilder struct {
	result    *result.Result
	events    *history.List
	narrator  *narration.Narrator
	clients   *clients
	commits   *commits
	releases  *releases
	uncounted *uncountedPermits
}

// ReadRun reads the history of the run r, and returns its header and the run's timeline. It fails like
// [history.Read].
func ReadRun(r *result.Result, file io.Reader) (history.Header, *Run, error) {
	var events history.List
	header, err := history.ReadEach(file, func(_ history.Header, e history.Event) { events.Append(asShown(e, r)) })
	if err != nil {
		return history.Header{}, nil, err
	}
	return header, ofRun(r, &events), nil
}

// ofRun returns the timeline of a run. Its events must come from [asShown].
func ofRun(r *result.Result, events *history.List) *Run {
	narrator := narration.New(events)
	b := &runBuilder{result: r, events: events, narrator: narrator}
	b.clients = findClients(r, events, narrator)
	b.commits = findCommits(r, events, narrator)
	b.releases = findReleases(events, narrator)
	b.uncounted = findUncountedPermits(events, narrator)

	timeline := &Run{Clients: b.clients.all, Messages: b.messages()}
	timeline.Rows = b.rows()
	timeline.Buckets = b.addPanels(timeline.Rows)
	completeFilterValues(timeline.Clients, cmp.Or(r.Timeline, &result.Timeline{}).NamedGroups) // The rows must not have these values in their texts.
	if events.Len() > 0 {
		timeline.End = events.Event(events.Len() - 1).At
	}
	if r.Timeline == nil {
		timeline.Faults = faultsOf(events)
	}
	return timeline
}

// asShown returns an event with the names of groups in place of their IDs, and with times that are relative to time 0
// of the file. It truncates the times to microseconds, because no page shows nanoseconds, and their random digits
// would compress badly.
func asShown(e history.Event, r *result.Result) history.Event {
	e.Group = cmp.Or(r.Names[e.Group], e.Group)
	if e.Kind == string(probe.Counted) {
		e.Detail = cmp.Or(r.Names[e.Detail], e.Detail)
	}

	var origin time.Duration
	if r.Timeline != nil {
		origin = time.Duration(r.Timeline.Origin*float64(time.Second) + 0.5)
	}
	e.At, e.Sent = (e.At - origin).Truncate(time.Microsecond), (e.Sent - origin).Truncate(time.Microsecond)
	return e
}

// rows groups the events into rows. Consecutive events normally share a row if they are of the same search, client
// or node, and happen at the same instant. [runBuilder.beginsRow] has the exceptions.
func (b *runBuilder) rows() (rows []*RunRow) {
	var row *RunRow
	var earlier versionSpan // the versions that the current row's node has published in that row
	begun := begunSearches{}
	for i := range b.events.Len() {
		if b.narrator.Posthumous(i) {
			continue
		}
		e, c := b.events.Event(i), b.clients.of[i]
		c.observeActivity(e)
		killed := begun.observe(e, c)
		said := b.clause(i)
		actor := b.actorOf(i)
		// An event without words also joins a row that began less than a millisecond ago. In a live run, a detail
		// such as the counting of a 429 comes some microseconds after the event that it belongs to.
		simultaneous := row != nil && (row.At == e.At || said.words == "" && !b.lasts(row.first, i))
		continues := simultaneous && row.actor() == actor && !b.beginsRow(i, row)
		if !continues && said.words == "" {
			continue
		}
		if !continues {
			row, earlier = b.newRow(i, actor), versionSpan{}
			rows = append(rows, row)
		}

		// A node that catches up publishes many states at once, and the row describes only the newest.
		if e.Kind == string(probe.ApplierPublished) && said.words != "" {
			if earlier.last > 0 {
				row.clauses = row.clauses[:len(row.clauses)-1]
				said.words += earlier.String()
			}
			earlier.add(e.Version)
			row.Version = e.Version
		}
		b.add(row, i, said)
		row.Kills = append(row.Kills, killed...)
	}
	for _, row := range rows {
		row.Text = sentence(row.clauses)
		// In a node's row, do not join clauses with "; it". After "m1 committed it", that "it" would not seem to
		// mean the row's node.
		if row.Client == 0 {
			row.Text = strings.Join(row.clauses, ", and ")
		}
	}
	return rows
}

// actor identifies who acts in a row. If both fields are set, the node acts on that client's search, as when a
// bucket's owner frees the search's permit.
type actor struct {
	client int
	node   string
}

func (r *RunRow) actor() actor { return actor{r.Client, r.Node} }

func (b *runBuilder) actorOf(i int) actor {
	e, c := b.events.Event(i), b.clients.of[i]
	switch {
	case c == nil:
		return actor{node: e.Node}
	case e.Kind == string(probe.SharedReturn) && (!b.releases.isOwnBucket(i) || b.uncounted.dropped[i] != nil):
		return actor{c.place, e.Node}
	}
	return actor{client: c.place}
}

// beginsRow reports whether an event needs a row of its own, although the same actor is in the row before.
func (b *runBuilder) beginsRow(i int, before *RunRow) bool {
	isFault := func(e *history.Event) bool { return e.Kind == history.FaultBegin || e.Kind == history.FaultEnd }
	e, first := b.events.Event(i), b.events.Event(before.first)
	switch kind := probe.Step(e.Kind); {
	case e.Node == "" || isFault(e) || isFault(first):
		return true // Their words are whole sentences, and cannot be joined with other clauses.
	case kind == probe.MapWriteBegin:
		// The node begins to create or delete a group's counters. If that takes a millisecond or more, it gets its
		// own row. A faster change adds no row, because [runBuilder.clause] gives the event no words.
		return true
	case kind == probe.ApplierPublished:
		// A publication joins a row only if that row has nothing but publications. A row describes only its newest
		// publication, so it would otherwise hide the one that has caused a change of counters.
		return first.Kind != e.Kind || len(before.clauses) > 1
	}
	return false
}

func (b *runBuilder) newRow(i int, by actor) *RunRow {
	e := b.events.Event(i)
	row := &RunRow{Number: e.Seq, Name: e.Node, At: e.At, Client: by.client, Node: by.node, first: i, node: e.Node}
	if c := b.clients.of[i]; c != nil {
		if by.node == "" {
			row.Name, row.node = c.label(), c.Node
		}
		row.addGroup(c.Group)
	}
	return row
}

// add extends a row by event i. said describes the event, and its words are "" if the event adds no text to the row.
func (b *runBuilder) add(row *RunRow, i int, said clause) {
	e := b.events.Event(i)
	row.last = i
	row.Interest = max(row.Interest, said.interest)
	row.Wrong = row.Wrong || said.wrong
	if c := b.clients.of[i]; c != nil && row.Node == "" {
		row.activity = c.activity
	}
	if response := responseOf(e); response != "" {
		row.Response = response
	}
	if said.words == "" {
		return
	}

	if row.onlySearches && said.decides {
		row.clauses = row.clauses[:0] // "acquires a permit" says more than "searches".
	}
	row.onlySearches = e.Kind == history.RequestSent
	row.clauses = append(row.clauses, said.words)
	row.addGroup(e.Group)
	if e.Kind == string(probe.Counted) {
		row.addGroup(e.Detail)
	}
	for _, h := range b.uncounted.dropped[i] {
		row.addGroup(h.group)
	}
	if lag := b.narrator.Lag(i); lag != nil {
		for _, group := range lag.NewGroups {
			row.addGroup(group)
		}
	}
}

// maxPanelGroups is how many groups fit beside each other in the panel of a run.
const maxPanelGroups = 2

func (r *RunRow) addGroup(group string) {
	if group != "" && len(r.groups) < maxPanelGroups && !slices.Contains(r.groups, group) {
		r.groups = append(r.groups, group)
	}
}

// addPanels gives each row the state of its node. It also returns the charts of the buckets, because they need the
// same pass through the nodes' states.
func (b *runBuilder) addPanels(rows []*RunRow) []*Bucket {
	panels := newPanels(b.result, nodestate.LimitsOfRun(b.result), b.uncounted, "an empty state")
	charts := newCharts(panels.nodes, b.uncounted)
	limits := newLimitChanges(b.result)
	lagEnds := map[string]int{} // by node: the event that ends its latest lag, if that lag lasts a millisecond or more
	for i := range b.events.Len() {
		e := b.events.Event(i)
		before := panels.nodes.Process(e.Node).Version
		effect := panels.observe(i, e)
		if effect.Posthumous {
			continue
		}
		charts.followPermits(i, e.At, effect.Buckets)
		charts.observe(e, b.clients.of[i], b.narrator.Admission(i))
		if lag := b.narrator.Lag(i); lag != nil && b.lasts(i, lag.End) {
			lagEnds[e.Node] = lag.End
		}
		if len(rows) == 0 || i < rows[0].first {
			continue
		}

		row := rows[0]
		if e.Kind == string(probe.ApplierPublished) && e.Node == row.Node {
			for _, group := range limits.changedGroups(e.Node, before, e.Version) {
				row.addGroup(group)
			}
		}
		if i < row.last {
			continue
		}
		rows = rows[1:]
		if row.node == "" {
			continue
		}
		f := focus{since: nodestate.Moment(row.first)}
		if a := b.narrator.Admission(i); a != nil {
			f.local, f.shared = a.LocalBucket, a.SharedBucket
		}
		row.Panel = Panel{panels.node(row.node, row.groups, f)}
		row.Lag = i < lagEnds[row.node]
	}
	return charts.finish()
}

// findEvent returns the index of the first matching event at or after the index from, or -1 if there is none.
func findEvent(events *history.List, from int, matches func(history.Event) bool) int {
	for i := from; i < events.Len(); i++ {
		if matches(*events.Event(i)) {
			return i
		}
	}
	return -1
}

func (b *runBuilder) lasts(from, until int) bool { return lasts(b.events, from, until) }

// lasts reports whether time passes between two events. Less than a millisecond does not count, since in a live
// run every step takes some time. until may be the number of events.
func lasts(events *history.List, from, until int) bool {
	return events.Event(min(until, events.Len()-1)).At-events.Event(from).At >= time.Millisecond
}
