package timeline

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Schedule is the timeline of one explored schedule.
type Schedule struct {
	Lanes []Lane         `json:"lanes"`
	Rows  []*ScheduleRow `json:"rows"`
	Steps int            `json:"steps"` // the number of the last step
}

// ScheduleRow is a row in the timeline of a schedule. It has what one thread did in one step, or a series of
// consecutive messages.
type ScheduleRow struct {
	Row
	Lane     string      `json:"lane,omitempty"`
	Channels [][2]string `json:"channels,omitempty"` // the sender and the recipient of each message
	From     string      `json:"from,omitempty"`     // the lane of the thread that has handed its work to this row's thread
	// LagNote is set in the first row of a registration lag, if the schedule has a single node. The page shows it
	// above that row. In a cluster, LagBegins and LagEnds instead name the nodes whose lags begin or end in this
	// row, so that the page can shade their lanes.
	LagNote   string   `json:"lag_note,omitempty"`
	LagBegins []string `json:"lag_begins,omitempty"`
	LagEnds   []string `json:"lag_ends,omitempty"`
	Violation string   `json:"violation,omitempty"` // what a check has found here
	Trace     []string `json:"trace"`               // the row's events, as the terminal prints them

	thread      string
	nested      string // the nested search that the thread runs in this row, or ""
	first, last int    // indexes of the row's first and last event
}

// OfExploration returns a timeline for each schedule in the outcomes and checks of r, the result of an exploration.
// The map's key is the schedule's text, such as "alice×3 bob". A schedule is left out if r does not have its steps.
func OfExploration(r *result.Result) map[string]*Schedule {
	all := map[string]*Schedule{}
	add := func(text string, steps []result.Step, limits []result.LimitChange) {
		if len(steps) > 0 && all[text] == nil {
			all[text] = newScheduleBuilder(r, steps, limits).timeline(text)
		}
	}
	for _, o := range r.Exploration.Outcomes {
		add(o.Schedule, o.Steps, o.Limits)
	}
	for _, c := range r.Checks {
		add(c.Schedule, c.Steps, c.Limits)
	}
	return all
}

// scheduleBuilder has what is known of a schedule's steps. The fields steps and events begin with the setup, which
// is what happened before the explored steps.
type scheduleBuilder struct {
	result   *result.Result
	steps    []result.Step
	events   history.List
	limits   []result.LimitChange
	start    int // the index of the first step after the setup
	narrator *narration.Narrator
	lanes    lanes
}

func newScheduleBuilder(r *result.Result, steps []result.Step, limits []result.LimitChange) *scheduleBuilder {
	setup := r.Exploration.Setup
	s := &scheduleBuilder{result: r, steps: slices.Concat(setup, steps), limits: limits, start: len(setup), lanes: newLanes(steps)}
	for _, step := range s.steps {
		bucket, _ := strconv.ParseUint(step.Bucket, 16, 64) // It is 0 for a step without a bucket.
		s.events.Append(history.Event{
			Kind: step.Kind, Node: step.Node, Search: step.Search, Group: step.Group, Version: step.Version,
			Bucket: bucket, Held: step.Held, Limit: step.Limit, Status: step.Status, Detail: step.Detail,
		})
	}
	s.narrator = narration.New(&s.events)
	return s
}

func (s *scheduleBuilder) timeline(text string) *Schedule {
	rows := s.rows()
	s.addWords(rows)
	s.addHandovers(rows)
	s.addLags(rows)
	s.addPanels(rows)
	s.addViolations(rows, text)
	return &Schedule{Lanes: s.lanes.all, Rows: rows, Steps: s.steps[len(s.steps)-1].Number}
}

// rows creates the rows, and assigns a range of events to each. An event without words joins the row before it.
func (s *scheduleBuilder) rows() []*ScheduleRow {
	rows := []*ScheduleRow{}
	var row *ScheduleRow
	for i := s.start; i < len(s.steps); i++ {
		step := &s.steps[i]
		isMessage := step.Kind == history.Message
		sameMove := row != nil && row.thread == threadOf(step) && (isMessage || row.Number == uint64(step.Number))
		nested := narration.NestedSearchOf(step)
		continues := sameMove && (row.nested == nested || step.Kind == result.Preempted)
		if !continues && (isMessage || wordsOf(step) != "") {
			row = &ScheduleRow{Number: uint64(step.Number), thread: threadOf(step), nested: nested, Lane: s.lanes.of(step), first: i}
			rows = append(rows, row)
		}
		if row != nil {
			row.last = i
		}
	}
	return rows
}

func wordsOf(step *result.Step) string {
	if step.Kind == result.Preempted {
		return "is " + step.Text
	}
	return step.Words
}

func (s *scheduleBuilder) addWords(rows []*ScheduleRow) {
	activities := map[string]activity{} // by thread
	for _, row := range rows {
		var clauses, channels []string
		for i := row.first; i <= row.last; i++ {
			step := &s.steps[i]
			row.Trace = appendNew(row.Trace, step.Text)
			switch {
			case threadOf(step) != row.thread:
			case step.Kind == history.Message:
				from, to, purpose := splitChannel(step.Thread)
				row.Channels = appendNew(row.Channels, [2]string{from, to})
				channels = append(channels, from+" → "+to+" ("+purpose+")")
			case wordsOf(step) != "":
				clauses = append(clauses, wordsOf(step))
				row.Response = cmp.Or(responseOf(s.events.Event(i)), row.Response)
				row.activity = activities[row.thread]
				if row.nested == "" { // Skip a nested search, because the lane shows the permit of the thread's own search.
					row.activity.observe(s.events.Event(i))
					activities[row.thread] = row.activity
				}
			}
		}
		if channels != nil {
			row.Text = english.Count(len(channels), "message") + ": " + strings.Join(distinct(channels), ", ")
			continue
		}
		row.Name, row.Text = row.thread, sentence(clauses)
		if row.nested != "" {
			row.Name = row.nested + nestedSuffix
		} else if !s.lanes.singleNode && strings.HasSuffix(row.thread, applierSuffix) {
			row.Name = row.Lane
		}
	}
}

func appendNew[T comparable](all []T, one T) []T {
	if slices.Contains(all, one) {
		return all
	}
	return append(all, one)
}

func distinct(all []string) (some []string) {
	for _, one := range all {
		some = appendNew(some, one)
	}
	return some
}

// addHandovers sets [ScheduleRow.From] where a write hands its change to the applier, and where the applier lets
// the write return. It does that only for a single node, since the picture of a cluster shows its messages
// instead.
func (s *scheduleBuilder) addHandovers(rows []*ScheduleRow) {
	if !s.lanes.singleNode {
		return
	}
	has := func(row *ScheduleRow, kind string) bool {
		return slices.ContainsFunc(s.steps[row.first:row.last+1], func(step result.Step) bool { return step.Kind == kind })
	}
	writer := ""
	for i, row := range rows {
		if has(row, history.WriteBegin) {
			writer = row.Lane
		}
		if has(row, string(probe.ApplierReceived)) {
			row.From = writer
		}
		if i > 0 && has(row, history.WriteEnd) && has(rows[i-1], string(probe.ApplierNotified)) {
			row.From = rows[i-1].Lane
		}
	}
}

func (s *scheduleBuilder) addLags(rows []*ScheduleRow) {
	for place, row := range rows {
		for i := row.first; i <= row.last; i++ {
			lag := s.narrator.Lag(i)
			if lag == nil {
				continue
			}
			end := place
			for end < len(rows)-1 && rows[end].last < lag.End {
				end++
			}
			if s.lanes.singleNode {
				s.shade(rows[place+1:end+1], lag)
			} else {
				row.LagBegins = append(row.LagBegins, s.steps[i].Node)
				rows[end].LagEnds = append(rows[end].LagEnds, s.steps[i].Node)
			}
		}
	}
}

func (s *scheduleBuilder) shade(rows []*ScheduleRow, lag *narration.Lag) {
	for i, row := range rows {
		row.Lag = true
		switch {
		case i > 0:
		case lag.NewGroups != nil:
			row.LagNote = "searches can see " + describeNewGroups(lag.NewGroups)
		default:
			row.LagNote = "searches read the new state, but its listeners have not finished"
		}
	}
}

func (s *scheduleBuilder) addPanels(rows []*ScheduleRow) {
	panels := newPanels(s.result, s.recordedLimits(), findUncountedPermits(&s.events, s.narrator), "the initial state")
	groups := s.shownGroups()

	next := 0
	for _, row := range rows {
		for ; next < row.first; next++ {
			panels.observe(next, s.events.Event(next))
		}
		f := focus{since: panels.nodes.Now()}
		for ; next <= row.last; next++ {
			panels.observe(next, s.events.Event(next))
		}
		for _, node := range s.lanes.nodes {
			row.Panel = append(row.Panel, panels.node(node, groups[node], f))
		}
	}
}

// recordedLimits returns the groups' limits in each version of the cluster state that the schedule has published.
func (s *scheduleBuilder) recordedLimits() nodestate.RecordedLimits {
	byVersion := map[uint64][]result.GroupLimit{}
	for _, l := range s.limits {
		byVersion[l.Version] = append(byVersion[l.Version], l.GroupLimit)
	}
	return func(group string, version uint64) (result.GroupLimit, bool) {
		limits, known := byVersion[version]
		if i := slices.IndexFunc(limits, func(l result.GroupLimit) bool { return l.Group == group }); i >= 0 {
			return limits[i], true
		}
		return result.GroupLimit{Group: group}, known
	}
}

// shownGroups returns the groups for the panel of each node: those for which a search requests a permit there, or
// is counted. With a single node, the panel has room to also show the groups whose counters are created or
// deleted.
func (s *scheduleBuilder) shownGroups() map[string][]string {
	groups := map[string][]string{}
	for _, step := range s.steps[s.start:] {
		switch kind := probe.Step(step.Kind); {
		case kind == probe.Counted && step.Detail != "":
			groups[step.Node] = appendNew(groups[step.Node], step.Detail)
		case kind == probe.AcquireBegin, kind == probe.SharedAsk, kind == probe.MapWriteBegin && s.lanes.singleNode:
			groups[step.Node] = appendNew(groups[step.Node], step.Group)
		}
	}
	return groups
}

// addViolations marks the last row of each step at which a check has found something. A failed check that names no
// step is shown at the response that it is about, or else at the end.
func (s *scheduleBuilder) addViolations(rows []*ScheduleRow, schedule string) {
	for _, c := range s.result.Checks {
		if c.Schedule != schedule || len(rows) == 0 || c.Step == 0 && c.Verdict != check.Failed {
			continue
		}
		row := rows[len(rows)-1]
		if step := cmp.Or(c.Step, s.responseExpectedBy(&c)); step > 0 {
			after := slices.IndexFunc(rows, func(r *ScheduleRow) bool { return r.Number > uint64(step) })
			if after >= 0 {
				row = rows[max(0, after-1)]
			}
			row.Wrong = true
		}
		row.Violation = cmp.Or(row.Violation, c.Summary, c.Message)
	}
}

// responseExpectedBy returns the number of the step in which a client gets the response that a check is about, as
// "expect search a: 200" is about that of search a. It returns 0 for other checks.
func (s *scheduleBuilder) responseExpectedBy(c *result.Check) int {
	for _, step := range s.steps[s.start:] {
		isOfSearch := step.Kind == history.RequestAnswered && strings.HasPrefix(c.Name, "expect search "+step.Search+": ")
		if isOfSearch || step.Kind == history.WriteEnd && strings.HasPrefix(c.Name, "expect "+step.Detail+": ") {
			return step.Number
		}
	}
	return 0
}
