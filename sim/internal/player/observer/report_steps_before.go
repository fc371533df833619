package observer

import (
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
)

// stepsBefore names the latest steps that began or ended at or before a time, such as "crash of d2". These are the
// steps that opened the timeline's period at that time. It returns "" if no step opened the period, which then
// began with the start of the run or a change of a load. The time is in seconds.
//
// It reads the changes instead of the timeline's periods, because a merged period may have steps that came after
// that time. It ignores what is only a consequence of another step: the decisions of failure detection, the end of
// a hold whose node went down, and the end of an outage whose node was replaced.
func stepsBefore(all []change, seconds float64) string {
	all = slices.DeleteFunc(slices.Clone(all), func(c change) bool { return c.verdict })
	for i := range all {
		if all[i].endedAsSideEffect {
			all[i].to = forever
		}
	}
	var opened time.Duration
	for _, c := range all {
		for _, at := range []time.Duration{c.from, c.to} {
			if at.Seconds() <= seconds {
				opened = max(opened, at)
			}
		}
	}

	opens := func(at time.Duration) bool { return at <= opened && opened-at < shortPeriod }
	var begun, ended []change
	for _, c := range all {
		switch {
		case c.kind != ofCluster:
		case opens(c.from):
			begun = append(begun, c)
		case opens(c.to):
			ended = append(ended, c)
		}
	}

	var names []string
	for _, s := range bundles(begun) {
		name := s.text + s.note
		// Quote a name with punctuation of its own, or the reader could not tell where it ends in the sentence.
		if strings.ContainsAny(name, ":|") {
			name = `"` + name + `"`
		}
		names = append(names, name)
	}
	for _, s := range bundles(ended) {
		if s.request {
			names = append(names, s.text+" finished"+s.note)
		} else {
			names = append(names, `the end of "`+s.text+`"`)
		}
	}
	if len(names) > namedChanges {
		names = append(names[:namedChanges], english.Count(len(names)-namedChanges, "more step"))
	}
	return strings.Join(names, " and after ")
}
