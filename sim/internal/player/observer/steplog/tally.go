package steplog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
)

// These are values of [resultKey.status].
const (
	statusOK   = "200"
	notStarted = "not started"
)

// notableWait is the shortest response time that a row mentions. A healthy cluster needs less.
const notableWait = 100 * time.Millisecond

// resultKey is what the repetitions of a step must have in common for its row to count them together, as in "3×
// 200".
type resultKey struct {
	status           string // such as "429 node limit"
	noResponseReason string
	node             string // the node that received the request, if the step has "via: leader"
	permit, bucket   string // the words around the permit's number, such as `permit` and `of 2 in group "g"`
	behind           string // the holders of the permits when the search joined a request queue, or ""
	facts            string // further clauses
}

// repetition is the result of one start of a step, or of one item of a multi-search.
type repetition struct {
	resultKey
	at, took time.Duration
	held     int           // permits in the bucket, including the search's own; 0 if unknown
	waited   time.Duration // in a plugin's limiter or a request queue
	ahead    int           // searches that were in that queue already
	detail   string        // content of the response, which may differ every time
}

// tally sums the repetitions that have the same key.
type tally struct {
	resultKey
	count               int
	first               time.Duration
	fastest, slowest    time.Duration
	longestWait         time.Duration
	mostAhead           int
	leastHeld, mostHeld int
	lastDetail          string
	detailVaries        bool
}

// tallies has the distinct results of a step. The zero value has none.
type tallies struct {
	all   []*tally
	byKey map[resultKey]*tally
}

func (ts *tallies) add(r repetition) {
	t := ts.byKey[r.resultKey]
	if t == nil {
		t = &tally{resultKey: r.resultKey, first: r.at, fastest: r.took, leastHeld: r.held, lastDetail: r.detail}
		if ts.byKey == nil {
			ts.byKey = map[resultKey]*tally{}
		}
		ts.byKey[r.resultKey] = t
		ts.all = append(ts.all, t)
	}
	t.count++
	t.first = min(t.first, r.at)
	t.fastest, t.slowest = min(t.fastest, r.took), max(t.slowest, r.took)
	t.longestWait, t.mostAhead = max(t.longestWait, r.waited), max(t.mostAhead, r.ahead)
	t.leastHeld, t.mostHeld = min(t.leastHeld, r.held), max(t.mostHeld, r.held)
	t.detailVaries = t.detailVaries || r.detail != t.lastDetail
	t.lastDetail = r.detail
}

func (ts *tallies) any(matches func(status string) bool) bool {
	return slices.ContainsFunc(ts.all, func(t *tally) bool { return matches(t.status) })
}

// describe returns a text for each result, the earliest first. If the step was repeated, each result
// but the earliest says when it first occurred.
func (ts *tallies) describe(repeated bool) (texts []string) {
	slices.SortStableFunc(ts.all, func(a, b *tally) int { return cmp.Compare(a.first, b.first) })
	for i, t := range ts.all {
		head := t.status
		if repeated || t.count > 1 || len(ts.all) > 1 {
			head = fmt.Sprintf("%d× %s", t.count, head)
		}
		if t.node != "" {
			head += " from " + t.node
		}
		if t.slowest >= notableWait {
			head += " after " + span(roughly(t.fastest), roughly(t.slowest))
		}
		switch {
		case !repeated || i == 0:
		case t.count == 1:
			head += "; sent at " + scenariotime.Format(t.first)
		default:
			head += "; the first of these was sent at " + scenariotime.Format(t.first)
		}
		texts = append(texts, join(head, t.noResponseReason, t.describeWait(), t.describePermit(), t.facts, t.describeDetail()))
	}
	return texts
}

func (t *tally) describeWait() string {
	wait, upTo := cmp.Or(roughly(t.longestWait), t.longestWait), ""
	if t.count > 1 {
		upTo = "up to "
	}
	switch {
	case t.behind != "" && t.mostAhead > 0:
		return fmt.Sprintf("waited %s%v behind %s and %[1]s%[4]s", upTo, wait, t.behind, english.Count(t.mostAhead, "waiting search"))
	case t.behind != "":
		return fmt.Sprintf("waited %s%v behind %s", upTo, wait, t.behind)
	case wait > 0:
		return fmt.Sprintf("waited %s%v in the limiter", upTo, wait)
	}
	return ""
}

func (t *tally) describePermit() string {
	if t.leastHeld == 0 {
		return t.permit
	}
	return t.permit + " " + span(t.leastHeld, t.mostHeld) + " " + t.bucket
}

func (t *tally) describeDetail() string {
	if t.detailVaries && t.lastDetail != "" {
		return "last response: " + t.lastDetail
	}
	return t.lastDetail
}

// span formats a range in the syntax of scenarios, as in "1..3". If both ends are equal, it returns only that
// value.
func span[T comparable](least, most T) string {
	if least == most {
		return fmt.Sprint(least)
	}
	return fmt.Sprintf("%v..%v", least, most)
}

// roughly rounds a response time, so that the network's milliseconds do not obscure a service time.
func roughly(d time.Duration) time.Duration {
	switch {
	case d >= time.Second:
		return d.Round(100 * time.Millisecond)
	case d >= notableWait:
		return d.Round(10 * time.Millisecond)
	}
	return d.Round(time.Millisecond)
}

// join puts the clauses that are not empty into one text.
func join(clauses ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(clauses), func(c string) bool { return c == "" }), "; ")
}

// times returns a suffix such as " ×3", or "" for what happened once.
func times(n int) string {
	if n < 2 {
		return ""
	}
	return fmt.Sprintf(" ×%d", n)
}
