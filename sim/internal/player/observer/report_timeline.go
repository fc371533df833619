package observer

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// maxPeriods is the maximum number of periods in a timeline, so that the timeline fits on a
	// screen.
	maxPeriods = 12
	// maxChanges is the maximum number of faults and configuration changes that a result lists. A
	// bound is needed because a step can be repeated a million times.
	maxChanges = 100
	// shortPeriod is the length below which reports merge a period into the next, if it has almost no searches.
	shortPeriod  = 50 * time.Millisecond
	seriesPoints = 100
)

// reportTimeline adds the timeline to a result: the run's faults and configuration changes, and the
// outcomes of the loads' searches in each period between those changes. The run has ended,
// or was stopped, at the given time.
func (rep *Reporter) reportTimeline(r *result.Result, end time.Duration) {
	stoppedAt := forever
	if r.Incomplete {
		stoppedAt = end
	}
	all := changesUntil(rep.changes.listByEffect(), stoppedAt)
	if len(all)+len(rep.loads) == 0 {
		return
	}

	r.Timeline = &result.Timeline{MoreChanges: max(0, len(all)-maxChanges)}
	for _, c := range withFewerRepetitions(all, maxChanges) {
		r.Timeline.Changes = append(r.Timeline.Changes, c.reported(end))
	}
	if len(rep.loads) == 0 {
		return
	}

	all = append(all, changesUntil(rep.loadChanges(all), stoppedAt)...)
	for i, spec := range rep.script.File.Load {
		r.LoadDetails = append(r.LoadDetails, result.LoadDetail{Name: spec.Name, From: time.Duration(spec.From).Seconds()})
		if rep.config.Series {
			r.LoadDetails[i].Series = seriesOf(rep.loads[i].Log, end)
			// On average, each direction takes (Min+Max)/2, so a round trip takes Min+Max.
			latency := rep.script.File.Cluster.Latency
			r.LoadDetails[i].RoundTripMS = float64(latency.Min+latency.Max) / float64(time.Millisecond)
		}
	}

	slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.from, b.from) })
	r.Timeline.Periods, r.Timeline.Explanations = rep.periods(all, end, stoppedAt)
	if merged := rep.withoutShortPeriods(all); !slices.Equal(merged, all) {
		r.Timeline.ShownPeriods, r.Timeline.Explanations = rep.periods(merged, end, stoppedAt)
	}
	for i, e := range r.Timeline.Explanations {
		r.Timeline.Explanations[i].After = stepsBefore(all, *e.First)
	}
	rep.reportGroups(r)
}

// withFewerRepetitions returns at most n of the changes, in their order. It leaves out repetitions first, so that one
// crash among a thousand pauses remains. The first occurrence of each change has the highest priority. Its last
// occurrence comes next, since that shows when the repetitions ended, and then the others from the earliest on.
func withFewerRepetitions(all []change, n int) []change {
	if len(all) <= n {
		return all
	}

	type description struct{ text, note string }
	occurrences := map[description][]int{}
	ranks, order := make([]int, len(all)), make([]int, len(all))
	for i, c := range all {
		d := description{c.text, c.note}
		occurrences[d] = append(occurrences[d], i)
		order[i] = i
	}
	for _, indexes := range occurrences {
		for rank, i := range indexes[:len(indexes)-1] {
			ranks[i] = 2 * rank
		}
		ranks[indexes[len(indexes)-1]] = min(1, len(indexes)-1)
	}

	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(ranks[a], ranks[b]) })
	var kept []change
	for _, i := range slices.Sorted(slices.Values(order[:n])) {
		kept = append(kept, all[i])
	}
	return kept
}

// periods divides the run into periods at the given changes, and counts each load's searches in the
// period in which they were sent. It also explains their 429s. The changes must be sorted by start time.
func (rep *Reporter) periods(all []change, end, stoppedAt time.Duration) ([]result.Period, []result.Explanation) {
	starts := periodStarts(all, load.End(rep.script.File), maxPeriods)
	needed := neededStarts(all, load.End(rep.script.File))
	byLoad := make([][]load.Tally, len(rep.loads))
	for i, l := range rep.loads {
		byLoad[i] = make([]load.Tally, len(starts))
		l.Log.Count(func(sent time.Duration) *load.Tally {
			return &byLoad[i][sort.Search(len(starts), func(j int) bool { return starts[j] > sent })-1]
		})
	}

	var periods []result.Period
	labels := labeler{file: rep.script.File, changes: all, stoppedAt: stoppedAt}
	for i, until := range append(slices.Clone(starts[1:]), forever) {
		merged := slices.ContainsFunc(needed, func(at time.Duration) bool {
			return at > starts[i] && at < until && !simultaneous(at, starts[i])
		})
		one := result.Period{From: starts[i].Seconds(), To: min(until, end).Seconds(), Loads: map[string]result.Searches{}}
		one.Description, one.Brief = labels.next(starts[i], until, merged)

		var tallies []*load.Tally
		for j, l := range rep.loads {
			if s := byLoad[j][i].Searches(); s.Sent > 0 {
				one.Loads[rep.script.File.Load[j].Name] = s
			}
			tallies = append(tallies, &byLoad[j][i])
			one.InFlight += l.Log.InFlight(starts[i])
		}
		one.Searches = load.Sum(tallies).Searches()
		periods = append(periods, one)
	}

	explanations := rep.holders.Explain(periods, rep.run.GroupNames())
	return periods, explanations
}

// withoutShortPeriods returns a copy of the changes, in which those that follow another within [shortPeriod] are
// moved to that earlier time, so that together they start one period. Failure detection, for example, removes the
// nodes behind a partition one after the other.
//
// A short period stays if it has a notable part of the searches, as with a burst just before a crash. That means
// all of them, or more than 1% and also more than one search per load.
func (rep *Reporter) withoutShortPeriods(all []change) []change {
	times := []time.Duration{0}
	for _, c := range all {
		times = append(times, c.from, c.to)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	sentBefore := rep.sentBefore(times)
	total := sentBefore[len(times)]
	fixed := rep.fixedTimes(all)
	late := rep.lateStepTimes()
	movedTo := map[time.Duration]time.Duration{}
	first := 0
	for i, at := range times {
		sent := sentBefore[i] - sentBefore[first]
		// A steady load sends at round times, at which steps also tend to begin. So even a very short period can
		// have one search of each load, which is no reason to keep it.
		hasSearches := sent > max(len(rep.loads), total/100) || sent > 0 && sent == total
		if hasSearches && !late[times[first]] || fixed[at] || at-times[first] >= shortPeriod {
			first = i
		}
		movedTo[at] = times[first]
	}
	moved := slices.Clone(all)
	for i, c := range all {
		moved[i].from, moved[i].to = movedTo[c.from], movedTo[c.to]
	}
	return moved
}

// lateStepTimes returns the planned times of the steps in a run on the wall clock, and no times in a simulation.
// On the wall clock a step begins a little late, after the first searches of a load that the file starts at the
// same time. Those searches are no reason to keep a short period between the two.
func (rep *Reporter) lateStepTimes() map[time.Duration]bool {
	times := map[time.Duration]bool{}
	for _, s := range rep.script.File.Steps {
		if rep.config.RealTime && s.After == "" {
			times[time.Duration(s.At)] = true
		}
	}
	return times
}

// fixedTimes returns the times that [Reporter.withoutShortPeriods] must not move, even if a period starts just before
// them. These are the start and end of a short fault, which would otherwise vanish from the timeline. They are also
// the bounds of a ramp's stages, because a label computes the ramp's rates from the period's times.
func (rep *Reporter) fixedTimes(all []change) map[time.Duration]bool {
	times := map[time.Duration]bool{}
	for _, c := range all {
		if c.kind == ofRamp || c.kind == withinStage {
			times[c.from] = true
		}
		if c.to > c.from && c.to-c.from < shortPeriod {
			times[c.from], times[c.to] = true, true
		}
	}
	for _, l := range rep.script.File.Load {
		if len(l.Ramp) > 0 {
			times[time.Duration(l.From+l.For)] = true
		}
	}
	return times
}

// sentBefore returns, for each of the sorted times, how many searches the loads sent before it. The result has one
// more element at its end, which is the total.
func (rep *Reporter) sentBefore(times []time.Duration) []int {
	counts := make([]int, len(times)+1)
	for _, l := range rep.loads {
		l.Log.Count(func(sent time.Duration) *load.Tally {
			counts[sort.Search(len(times), func(i int) bool { return times[i] > sent })]++
			return nil
		})
	}
	for i := range times {
		counts[i+1] += counts[i]
	}
	return counts
}

// startsOf returns the start and end times of the changes in some, which is a subset of the sorted
// list all. Each of these times can start a period of the timeline. An end time is left out if the
// loads have ended by then and no other change follows, because its period would be empty.
func startsOf(some, all []change, loadsEnd time.Duration) (starts []time.Duration) {
	for _, c := range some {
		starts = append(starts, c.from)
		if c.to < max(loadsEnd, all[len(all)-1].from) {
			starts = append(starts, c.to)
		}
	}
	return starts
}

// neededStarts returns every time at which the cluster or a load really changes. If the timeline has
// too few rows to start a period at each of these times, a period that spans one is labelled "several periods merged".
func neededStarts(all []change, loadsEnd time.Duration) []time.Duration {
	return startsOf(slices.DeleteFunc(slices.Clone(all), func(c change) bool { return c.kind == withinStage }), all, loadsEnd)
}

// periodStarts returns the start times of the timeline's periods: 0, and the times at which changes
// begin or end. It returns no more than most times.
//
// If there are too many, it first drops repetitions of the same change, so that one crash among a
// thousand identical updates keeps its own period. For this purpose, the starts and ends of all loads
// count as repetitions of one change.
func periodStarts(all []change, loadsEnd time.Duration, most int) []time.Duration {
	alike := map[change][]change{}
	for _, c := range all {
		key := change{kind: c.kind}
		if c.kind == ofCluster {
			key.text, key.note = c.text, c.note
		}
		alike[key] = append(alike[key], c)
	}

	// startsWith returns the periods' start times if at most repeats occurrences of each change are
	// kept. If split is set, it includes the optional times that divide a long stage of a ramp into
	// several rows.
	startsWith := func(repeats int, split bool) []time.Duration {
		starts := []time.Duration{0}
		for key, same := range alike {
			if split || key.kind != withinStage {
				starts = append(starts, startsOf(thinned(same, repeats), all, loadsEnd)...)
			}
		}
		slices.Sort(starts)
		return slices.CompactFunc(starts, simultaneous)
	}

	starts := startsWith(len(all), true)
	if len(starts) > most {
		starts = startsWith(len(all), false)
	}
	for repeats := most; len(starts) > most && repeats > 0; repeats-- {
		starts = startsWith(repeats, false)
	}
	return thinned(starts, most)
}

// simultaneous reports whether two times are less than a millisecond apart. The tolerance is for runs
// on the wall clock, where one step injects its faults into several nodes one after the other.
func simultaneous(a, b time.Duration) bool { return (a - b).Abs() < time.Millisecond }

// thinned returns at most n evenly spaced items, beginning with the first.
func thinned[T any](all []T, n int) (kept []T) {
	n = min(n, len(all))
	for i := range n {
		kept = append(kept, all[i*len(all)/n])
	}
	return kept
}

// seriesOf returns the data for a load's chart. It divides the run into equal intervals, and counts
// each search in the interval in which it was sent.
func seriesOf(log *load.Log, end time.Duration) *result.LoadSeries {
	interval := seriesInterval(end)
	series := &result.LoadSeries{Interval: interval.Seconds()}
	tallies := make([]load.Tally, end/interval+1)
	log.Count(func(sent time.Duration) *load.Tally { return &tallies[min(sent, end)/interval] })
	for i := range tallies {
		series.Points = append(series.Points, tallies[i].Searches())
	}
	return series
}

// seriesInterval returns the shortest of 1 ms, 2 ms, 5 ms, 10 ms, 20 ms and so on that divides a run of
// the given length into at most seriesPoints intervals.
func seriesInterval(length time.Duration) time.Duration {
	for power := time.Millisecond; ; power *= 10 {
		for _, interval := range []time.Duration{power, 2 * power, 5 * power} {
			if length/interval < seriesPoints {
				return interval
			}
		}
	}
}
