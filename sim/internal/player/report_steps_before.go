package player

import (
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
)

// stepsBefore names the steps that opened the period in which a time lies, such as "crash of d2". It returns
// "" if the start of the run or a load opened it. The time is in seconds.
//
// It reads the changes instead of the timeline's periods, because a merged period may have steps that came
// after that time. It passes over the verdicts of failure detection, which only follow from a step, and
// likewise over the end of a hold whose node went down, and of an outage whose node was replaced.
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
		if strings.ContainsAny(name, ":|") { // Its end would be lost in the sentence that follows.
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
