package steplog

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
)

// lag is a registration lag: the time from when a node publishes a cluster state until it has notified its
// listeners. During a lag, searches can see a new group whose counters do not exist yet.
type lag struct {
	node        string
	version     uint64
	from, until moment
	ending      string   // what the node did at the end; "" while the lag lasts
	newGroups   []string // IDs of the groups that had no counters at the lag's first search
	searched    bool     // The node has begun or counted a search during the lag.
	stepsBefore int      // number of steps that had started before the lag
	count       int      // how many consecutive lags the table merges into this entry; see [lags.end]

	created map[string]time.Duration // when each of newGroups got its counters, if it did
}

// lags collects the registration lags during which a node has handled a search. The table omits all others.
type lags struct {
	open   map[string]*lag // by node
	latest map[string]*lag // by node: the last of that node's entries in the field [lags.shown]
	shown  []*lag
}

func newLags() lags {
	return lags{open: map[string]*lag{}, latest: map[string]*lag{}}
}

// begin opens a lag. steps is the number of steps that have started so far.
func (l *lags) begin(e *history.Event, now moment, steps int) {
	l.open[e.Node] = &lag{node: e.Node, version: e.Version, from: now, stepsBefore: steps, count: 1}
}

// countersChanged is called when a node has created or deleted a group's counters. If the node is in a lag in which
// it has handled a search, countersChanged stores the time in [lag.created], so that the lag's row can say until
// when a new group had no counters. It need not tell a deletion from a creation, because the time is read only for
// the groups in [lag.newGroups], which had no counters to delete.
func (l *lags) countersChanged(e *history.Event, at time.Duration) {
	if current := l.open[e.Node]; current != nil && current.searched {
		current.created[e.Group] = at
	}
}

// sawSearch records that a node has handled a search. If that is the first search in the node's current lag, it
// also records which groups of the published state have no counters.
func (l *lags) sawSearch(p *nodestate.Process, published *cluster.State) {
	current := l.open[p.Node]
	if current == nil || current.searched {
		return
	}
	current.searched = true
	current.created = map[string]time.Duration{}
	for _, g := range published.Groups() {
		if !p.Counters(g.ID).Exist {
			current.newGroups = append(current.newGroups, g.ID)
		}
	}
}

// end closes a node's lag, if it is in one. The table shows a lag as a bracket, with one row for its start and one
// for its end. Two repeated steps can cause hundreds of lags. So consecutive lags of a node share one bracket, if
// no step has got a row since the first of them began.
func (l *lags) end(node, ending string, now moment, steps int) {
	current := l.open[node]
	delete(l.open, node)
	if current == nil || !current.searched {
		return
	}
	if previous := l.latest[node]; previous != nil && previous.stepsBefore == steps {
		previous.count++
	} else {
		l.latest[node] = current
		l.shown = append(l.shown, current)
	}
	l.latest[node].until, l.latest[node].ending = now, ending
}

// rows returns a row for the start of each lag and, if the lag is over, a row for its end. They are in no
// particular order.
func (l *lags) rows() (rows []row) {
	for _, one := range slices.AppendSeq(slices.Clone(l.shown), maps.Values(l.open)) {
		if !one.searched {
			continue
		}
		first := rowAt(one.from, "registration lag on "+one.node+times(one.count))
		first.Lag, first.Results = 1, []string{one.describe()}
		rows = append(rows, first)
		if one.ending != "" {
			last := rowAt(one.until, one.node+" "+one.ending)
			last.Lag = -1
			rows = append(rows, last)
		}
	}
	return rows
}

func (l *lag) describe() string {
	if l.count > 1 {
		return fmt.Sprintf("published state v%d and later ones", l.version)
	}
	if len(l.newGroups) == 0 {
		return fmt.Sprintf("published state v%d", l.version)
	}
	var periods, clauses []string
	groups := map[string][]string{}
	for _, id := range l.newGroups {
		period := l.periodWithoutCounters(id)
		if groups[period] == nil {
			periods = append(periods, period)
		}
		groups[period] = append(groups[period], strconv.Quote(id))
	}
	for _, period := range periods[:min(len(periods), maxNames)] {
		format := "group %s has no stats counters %s"
		if len(groups[period]) > 1 {
			format = "groups %s have no stats counters %s"
		}
		clauses = append(clauses, fmt.Sprintf(format, english.List(groups[period], maxNames), period))
	}
	if len(periods) > maxNames {
		clauses = append(clauses, "others wait longer")
	}
	return join(clauses...)
}

// periodWithoutCounters returns "yet" if a group had no counters throughout the lag, and otherwise a text such as
// "until 3s". The throttle's listener creates the counters, and the listeners that run after it can keep the lag
// open for much longer.
func (l *lag) periodWithoutCounters(id string) string {
	at, created := l.created[id]
	endedThen := l.ending != "" && l.until.at-at < time.Millisecond
	if !created || endedThen {
		return "yet"
	}
	return "until " + scenariotime.Format(at)
}
