package diff

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// responses returns the statuses of the searches that steps have sent, by the search's name. A step that repeats
// has several statuses, in the order in which it sent the searches. A search without a response has status 0.
func (p *pair) responses(r storedResult, events []history.Event) map[string][]int {
	statuses := map[string][]int{} // by the name of the step's search
	type repetition struct {
		name  string
		index int
	}
	inFlight := map[string]repetition{} // by the search's name in the history, such as "b#2"
	for _, e := range events {
		isRequestOrResponse := e.Kind == history.RequestSent || e.Kind == history.RequestAnswered
		if !isRequestOrResponse || p.isOfLoad(r, e.Search) {
			continue
		}
		sent, isInFlight := inFlight[e.Search]
		if e.Kind == history.RequestSent || !isInFlight {
			// The history calls a repetition "b#2" if it is sent while search "b" is in flight. That may happen in
			// only one of the two runs, so count the repetition under "b".
			name := e.Search
			if stem, isNumbered := searchname.CutNumber(name, searchname.ItemMark); isNumbered && statuses[stem] != nil {
				name = stem
			}
			sent = repetition{name, len(statuses[name])}
			inFlight[e.Search] = sent
			statuses[name] = append(statuses[name], 0)
		}
		if e.Kind == history.RequestAnswered {
			statuses[sent.name][sent.index] = e.Status
			delete(inFlight, e.Search)
		}
	}
	return statuses
}

// responseRows returns the row of a search whose statuses differ. If they change too often for one row, it divides the
// repetitions into ranges, and returns a row for each range that differs.
func responseRows(search string, a, b []int) (rows [][]string) {
	const maxListWidth, repetitionsPerRow = 40, 8
	label := "response to search " + search
	if x, y := statusList(a), statusList(b); max(len(x), len(y)) <= maxListWidth {
		return [][]string{row(label, x, y)}
	}

	repetitions := max(len(a), len(b))
	for from := 0; from < repetitions; from += repetitionsPerRow {
		to := min(from+repetitionsPerRow, repetitions)
		listOf := func(all []int) string { return statusList(all[min(from, len(all)):min(to, len(all))]) }
		if x, y := listOf(a), listOf(b); x != y {
			rows = append(rows, row(fmt.Sprintf("%s, %d to %d", label, from+1, to), x, y))
		}
	}
	return rows
}

// isOfLoad reports whether a load has sent the search with this name, such as "web-17".
func (p *pair) isOfLoad(r storedResult, search string) bool {
	if p.a.Migrated || p.b.Migrated {
		// A result in version 1 of the JSON format does not name its loads, so take any numbered name for a load's
		// search.
		_, isNumbered := searchname.CutNumber(search, searchname.NumberMark)
		return isNumbered
	}
	load, isAttempt := searchname.Load(searchname.Request(search))
	_, isLoad := r.Loads[load]
	return isAttempt && isLoad
}

// maxRepeatedStatus is how often a list spells out the same status in a row. A longer series is written
// as "200 ×12".
const maxRepeatedStatus = 3

// statusList returns a text such as "200 ×12, 429, no response".
func statusList(statuses []int) string {
	var texts []string
	for len(statuses) > 0 {
		status := statuses[0]
		n := slices.IndexFunc(statuses, func(other int) bool { return other != status })
		if n < 0 {
			n = len(statuses)
		}
		statuses = statuses[n:]

		text := strconv.Itoa(status)
		if status == 0 {
			text = "no response"
		}
		if n > maxRepeatedStatus {
			texts = append(texts, fmt.Sprintf("%s ×%d", text, n))
		} else {
			texts = append(texts, slices.Repeat([]string{text}, n)...)
		}
	}
	return strings.Join(texts, ", ")
}
