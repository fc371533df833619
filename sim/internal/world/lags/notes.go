package lags

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/steplog"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// maxNotes is how many outdated limits, and how many miscounts, get a note of their own. One more note of each
	// kind sums up the rest, so that a run with many groups or lags still fits a screen.
	maxNotes = 6
	// maxNames is the most nodes that a note lists.
	maxNames = 4
)

// Notes returns the notes about outdated limits, and then those about miscounted 429s. zero is time 0 of the
// scenario file, and groupNames translates the IDs of groups. inRows means that the report's table of steps has
// a row for every search. Each row says where its 429 was counted, so a report with that table can omit the
// notes about miscounts.
func (t *Tracker) Notes(zero time.Time, groupNames map[string]string, inRows bool) (notes []result.Warning) {
	t.mu.Lock()
	defer t.mu.Unlock()
	w := wording{zero, groupNames}
	for _, message := range w.outdatedLimits(t.used) {
		notes = append(notes, result.Warning{Message: message, PerRun: true})
	}
	for _, note := range slices.Concat(w.miscounts(t.miscounts), w.failures(t.failed)) {
		note.PerRun, note.InRows = true, inRows
		notes = append(notes, note)
	}
	return notes
}

// wording writes notes with the times and names of a scenario file.
type wording struct {
	zero       time.Time
	groupNames map[string]string
}

func (w wording) outdatedLimits(all []*outdatedLimit) (notes []string) {
	notable := slices.DeleteFunc(slices.Clone(all), func(o *outdatedLimit) bool { return o.length() < notableAfter })
	var otherNodes []string
	for _, o := range notable {
		if len(notes) == maxNotes {
			otherNodes = append(otherNodes, o.node)
			continue
		}
		text := fmt.Sprintf("%s used an outdated limit of group %q %s: %v instead of %v",
			o.node, w.group(o.group), w.span(o.span), o.old, o.newer[0])
		if len(o.newer) > 1 {
			text += ", and later of " + o.newer[1].String()
		}
		if o.reason != "" {
			text += "; " + o.reason
		}
		notes = append(notes, text)
	}
	if otherNodes != nil {
		notes = append(notes, listNames(otherNodes)+" used "+english.Count(len(otherNodes), "more outdated limit"))
	}
	return notes
}

func (w wording) miscounts(all []*miscount) (notes []result.Warning) {
	var others miscount
	var otherNodes []string
	for _, m := range all {
		if len(notes) == maxNotes {
			others.lost += m.lost
			others.onDefault += m.onDefault
			otherNodes = append(otherNodes, m.node)
			continue
		}
		group := w.group(m.group)
		message := fmt.Sprintf("%s %s during its registration lag, %s", m.node, m.describe(fmt.Sprintf("group %q", group)), w.span(*m.lag))
		notes = append(notes, result.Warning{Message: message, Subject: steplog.MiscountSubject(m.node, group)})
	}
	if otherNodes != nil {
		message := listNames(otherNodes) + " " + others.describe("new groups") + " in other registration lags"
		notes = append(notes, result.Warning{Message: message})
	}
	return notes
}

func (w wording) failures(f failedCounts) []result.Warning {
	if f.lost == 0 {
		return nil
	}
	var names, groups []string
	for id := range f.groups {
		names = append(names, w.group(id))
		groups = append(groups, fmt.Sprintf("group %q", w.group(id)))
	}
	nodes := listNames(slices.Collect(maps.Keys(f.nodes)))
	note := result.Warning{
		Message: fmt.Sprintf("%s did not count %s of %s, because counting failed", nodes, count429s(f.lost), listNames(groups)),
	}
	// Set the note's Subject, which links it to the rows about this node and group in the report's table of steps.
	// A note about several nodes or groups gets no Subject, and so refers to the whole table.
	if len(f.nodes) == 1 && len(names) == 1 {
		note.Subject = steplog.MiscountSubject(nodes, names[0])
	}
	return []result.Warning{note}
}

// describe says what a node did with the 429s of some groups, as in `did not count one 429 of group "new"`.
func (m *miscount) describe(groups string) string {
	if m.lost == 0 {
		return fmt.Sprintf("counted %s of %s on %s", count429s(m.onDefault), groups, cluster.DefaultGroupID)
	}
	text := fmt.Sprintf("did not count %s of %s", count429s(m.lost), groups)
	if m.onDefault > 0 {
		text += fmt.Sprintf(" and counted %d more on %s", m.onDefault, cluster.DefaultGroupID)
	}
	return text
}

// count429s returns a text such as "3 of the 429s". The shorter "3 429s" would read as one number.
func count429s(n int) string {
	if n == 1 {
		return "one 429"
	}
	return fmt.Sprintf("%d of the 429s", n)
}

func (w wording) group(id string) string { return cmp.Or(w.groupNames[id], id) }

// span returns a text such as "from 2.01s to 12s".
func (w wording) span(s span) string {
	at := func(t time.Time) string { return scenariotime.Format(max(0, t.Sub(w.zero))) }
	if s.to.IsZero() {
		return fmt.Sprintf("from %v to the end", at(s.from))
	}
	return fmt.Sprintf("from %v to %v", at(s.from), at(s.to))
}

// listNames lists the distinct names, in sorted order.
func listNames(names []string) string {
	return english.List(slices.Compact(slices.Sorted(slices.Values(names))), maxNames)
}
