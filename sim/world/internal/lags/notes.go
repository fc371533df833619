package lags

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/filetime"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// maxNotes is the most notes of each kind, so that a run with many groups or lags still fits a screen.
	maxNotes = 6
	// maxNames is the most nodes that a note lists.
	maxNames = 4
)

// Notes returns the notes about outdated limits, and then those about miscounted 429s. zero is time 0 of
// the scenario file, and groupNames translates the IDs of groups.
func (t *Tracker) Notes(zero time.Time, groupNames map[string]string) (notes []result.Warning) {
	t.mu.Lock()
	defer t.mu.Unlock()
	w := wording{zero, groupNames}
	for _, message := range slices.Concat(w.outdatedLimits(t.used), w.miscounts(t.miscounts), w.failures(t.failed)) {
		notes = append(notes, result.Warning{Message: message, PerRun: true})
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
		text := fmt.Sprintf("%s used an outdated limit of %s %s: %v instead of %v",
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
		notes = append(notes, listNames(otherNodes)+" used "+safetext.Count(len(otherNodes), "more outdated limit"))
	}
	return notes
}

func (w wording) miscounts(all []*miscount) (notes []string) {
	var others miscount
	var otherNodes []string
	for _, m := range all {
		if len(notes) == maxNotes {
			others.lost += m.lost
			others.onDefault += m.onDefault
			otherNodes = append(otherNodes, m.node)
			continue
		}
		notes = append(notes, fmt.Sprintf("total_throttled of %s misses %s in the registration lag of %s, %s: %s",
			w.group(m.group), safetext.Count(m.lost+m.onDefault, "429"), m.node, w.span(*m.lag), m.fate()))
	}
	if otherNodes != nil {
		notes = append(notes, fmt.Sprintf("total_throttled misses %s in registration lags of %s: %s",
			safetext.Count(others.lost+others.onDefault, "more 429"), listNames(otherNodes), others.fate()))
	}
	return notes
}

func (w wording) failures(f failedCounts) []string {
	if f.lost == 0 {
		return nil
	}
	var groups []string
	for id := range f.groups {
		groups = append(groups, w.group(id))
	}
	return []string{fmt.Sprintf("total_throttled of %s misses %s: counting failed on %s",
		listNames(groups), safetext.Count(f.lost, "429"), listNames(slices.Collect(maps.Keys(f.nodes))))}
}

// fate says where the 429s were counted.
func (m *miscount) fate() string {
	switch {
	case m.onDefault == 0:
		return "not counted"
	case m.lost == 0:
		return "counted on " + cluster.DefaultGroupID
	}
	return fmt.Sprintf("%d not counted, %d counted on %s", m.lost, m.onDefault, cluster.DefaultGroupID)
}

func (w wording) group(id string) string { return cmp.Or(w.groupNames[id], id) }

// span returns a text such as "from 2.01s to 12s".
func (w wording) span(s span) string {
	at := func(t time.Time) string { return filetime.Format(max(0, t.Sub(w.zero))) }
	if s.to.IsZero() {
		return fmt.Sprintf("from %v to the end", at(s.from))
	}
	return fmt.Sprintf("from %v to %v", at(s.from), at(s.to))
}

// listNames lists the distinct names, in sorted order.
func listNames(names []string) string {
	return safetext.List(slices.Compact(slices.Sorted(slices.Values(names))), maxNames)
}
