package observer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// rampPeriods is roughly how many timeline rows a ramp (a load with a changing rate) is split into.
// For example, a ramp with two rising stages gets three rows for each stage.
const rampPeriods = 6

// loadChanges returns a timeline entry for each moment at which a load starts, ends or enters a new
// stage of its ramp. It leaves out time 0, and the ends after which a new period would show nothing; see
// [Observer.horizonFor]. The argument ofSteps lists the run's faults and configuration changes by start time.
func (o *Observer) loadChanges(ofSteps []change) (all []change) {
	f := o.script.File
	loadsEnd := load.End(f)
	add := func(kind changeKind, at time.Duration, text string) {
		if at > 0 {
			all = append(all, change{kind: kind, text: text, from: at, to: at})
		}
	}

	for i := range f.Load {
		l := &f.Load[i]
		start, length := time.Duration(l.From), lengthOf(f, l)
		add(ofLoad, start, fmt.Sprintf("load %q starts", l.Name))
		if length > 0 && start+length < o.horizonFor(l, loadsEnd, ofSteps) {
			add(ofLoad, start+length, fmt.Sprintf("load %q ends", l.Name))
		}

		slopes := l.Slopes()
		for _, s := range slopes {
			add(ofRamp, start+s.From, "")
			if s.Start == s.End || len(ofSteps) > 0 {
				continue
			}

			// Without faults and configuration changes, the timeline has room to split a rising or falling stage
			// into several rows. They show at which rate throttling begins.
			parts := time.Duration(rampPeriods / len(slopes))
			for part := time.Duration(1); part < parts; part++ {
				add(withinStage, start+s.From+s.Length/parts*part, "")
			}
		}
	}
	return all
}

// horizonFor returns the time before which a load must end for its end to start a new period of the
// timeline. Normally that is when the other loads, the faults and the configuration changes are over.
// After that, a new period would show nothing.
//
// For a ramp, any later step counts, even an expectation. Otherwise a row labelled "5/s to 20/s" would
// include the time after the ramp, in which nothing was sent.
func (o *Observer) horizonFor(l *scenario.Load, loadsEnd time.Duration, ofSteps []change) time.Duration {
	plannedEnd := o.run.PlannedEnd()
	horizon := loadsEnd
	if len(l.Ramp) > 0 {
		horizon = plannedEnd
	}
	for _, c := range ofSteps {
		// A fault without a duration lasts until the last response arrives, which is after every load's
		// end. So a fault counts only up to the time at which the scenario's steps and loads are over.
		horizon = max(horizon, c.from, min(c.to, plannedEnd))
	}
	return horizon
}

// lengthOf returns for how long a load sends searches. For a load that replays a trace, the length
// extends to the next millisecond after the last search, so that this search falls before the load's
// end.
func lengthOf(f *scenario.File, l *scenario.Load) time.Duration {
	if rows := f.Trace(l.Name); len(rows) > 0 {
		return rows[len(rows)-1].At.Truncate(time.Millisecond) + time.Millisecond
	}
	return time.Duration(l.For)
}

// ratesOf describes a load's rate during one row of the timeline, which covers the time from..until.
// For a ramp, it returns the first and last rate, as in "5/s to 20/s". It returns "" if the load is
// inactive, or has no ramp and is active throughout.
//
// If merged is set, the row combines several periods, and could hide a spike. So if the load starts,
// ends or enters a new stage within the row, ratesOf returns its peak, as in "up to 100/s".
func ratesOf(f *scenario.File, l *scenario.Load, loadsEnd, from, until time.Duration, merged bool) string {
	start, length := time.Duration(l.From), lengthOf(f, l)
	endsEarly := start+length < until && (until != forever || start+length < loadsEnd)
	partly := start > from || endsEarly
	from, until = from-start, until-start

	slopes := l.Slopes()
	if slopes == nil {
		active := until > 0 && from < max(length, 1) // A single burst has length 0, so it counts as lasting 1 ns.
		if merged && partly && active {
			return peakOf(f, l, from, until)
		}
		return ""
	}

	burst := float64(max(1, l.Burst)) // A ramp sets the rate of bursts, but the timeline shows searches.
	var rates []float64
	for _, s := range slopes {
		at := func(t time.Duration) float64 {
			return s.Start + (s.End-s.Start)*float64(min(max(t, s.From), s.From+s.Length)-s.From)/float64(s.Length)
		}
		if s.From < until && s.From+s.Length > from {
			rates = append(rates, burst*at(from), burst*at(until))
		}
	}

	switch {
	case rates == nil:
		return ""
	case merged && (len(rates) > 2 || partly):
		return "up to " + perSecond(slices.Max(rates))
	}
	return strings.Join(slices.Compact([]string{perSecond(rates[0]), perSecond(rates[len(rates)-1])}), " to ")
}

// peakOf describes the highest rate of a load without a ramp, as in "up to 50/s". The times from and
// until are relative to the load's start. A fixed number of clients or a single burst has no rate, so
// the text is then like "up to 12 clients" or "burst of 50".
func peakOf(f *scenario.File, l *scenario.Load, from, until time.Duration) string {
	burst := max(1, l.Burst)
	switch {
	case l.Trace != "":
		return "up to " + perSecond(float64(busiestSecond(f.Trace(l.Name), from, until)))
	case l.Clients > 0:
		return "up to " + english.Count(l.Clients, "client")
	case l.Rate.Count > 0:
		return "up to " + perSecond(float64(burst)*l.Rate.Count/l.Rate.Per.Seconds())
	case l.Every > 0:
		return "up to " + perSecond(float64(burst)/time.Duration(l.Every).Seconds())
	}
	return fmt.Sprintf("burst of %d", burst)
}

// busiestSecond returns the highest number of searches that a trace sends in any one-second window
// between the times from and until.
func busiestSecond(rows []scenario.Traced, from, until time.Duration) (most int) {
	first := 0
	for i, row := range rows {
		if row.At < from || row.At >= until {
			continue
		}
		for rows[first].At < from || rows[first].At <= row.At-time.Second {
			first++
		}
		most = max(most, i-first+1)
	}
	return most
}

func perSecond(rate float64) string {
	if rate >= 100 {
		return fmt.Sprintf("%.0f/s", rate)
	}
	return fmt.Sprintf("%.3g/s", rate)
}
