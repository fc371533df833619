package steplog

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/history"
)

// lag is the time between a node's publishing a cluster state and its having notified the listeners.
type lag struct {
	node        string
	version     uint64
	from, until moment
	ending      string   // what the node did at the end; "" while the lag lasts
	newGroups   []string // IDs of the groups whose counters were created in it
	searched    bool     // The node has admitted or throttled a search in it.
	stepsBefore int      // steps that had started before it
	count       int      // lags that share this bracket
}

// lags finds the registration lags that a search has met.
type lags struct {
	open     map[string]*lag // by node
	latest   map[string]*lag // each node's last entry of shown
	shown    []*lag
	counters map[nodeGroup]bool // true while the group has counters on the node
}

type nodeGroup struct{ node, group string }

func newLags() lags {
	return lags{open: map[string]*lag{}, latest: map[string]*lag{}, counters: map[nodeGroup]bool{}}
}

// begin opens a lag. steps is the number of steps that have started so far.
func (l *lags) begin(e *history.Event, now moment, steps int) {
	l.open[e.Node] = &lag{node: e.Node, version: e.Version, from: now, stepsBefore: steps, count: 1}
}

// countersChange records that a node creates a group's counters, or deletes them if they exist.
func (l *lags) countersChange(e *history.Event) {
	key := nodeGroup{e.Node, e.Group}
	l.counters[key] = !l.counters[key]
	if current := l.open[e.Node]; current != nil && l.counters[key] {
		current.newGroups = append(current.newGroups, e.Group)
	}
}

func (l *lags) sawSearch(node string) {
	if current := l.open[node]; current != nil {
		current.searched = true
	}
}

// end closes a node's lag, if it is in one. Two repeated steps can cause hundreds of lags, so those
// without a step's row in or between them share one bracket.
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

func (l *lags) nodeEnded(node string, now moment, steps int) {
	l.end(node, "went down", now, steps)
	maps.DeleteFunc(l.counters, func(key nodeGroup, _ bool) bool { return key.node == node })
}

// rows returns the rows of both ends of each lag, in no particular order.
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
	switch {
	case l.count > 1:
		return fmt.Sprintf("published state v%d and later ones", l.version)
	case len(l.newGroups) == 1:
		return "group " + l.newGroups[0] + " has no counters yet"
	case len(l.newGroups) > 1:
		return "groups " + safetext.List(l.newGroups, maxNames) + " have no counters yet"
	}
	return fmt.Sprintf("published state v%d", l.version)
}
