package player

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	timelineRows           = 24    // fit on a screen; each period has one for each load
	minPeriods, maxPeriods = 8, 12 // however many loads there are
	maxChanges             = 100   // in a result, since a step can be repeated a million times
	namedChanges           = 3     // in the description of a period
	rampPeriods            = 6     // of a ramp with few stages
	seriesPoints           = 100
)

// reportTimeline adds the changes of a run, and splits the searches of its loads by time.
func (p *Player) reportTimeline(r *result.Result) {
	all, end := p.changes.list(), p.drained
	if len(all)+len(p.loads) == 0 {
		return
	}
	r.Timeline = &result.Timeline{MoreChanges: max(0, len(all)-maxChanges)}
	for _, c := range all[:min(len(all), maxChanges)] {
		r.Timeline.Changes = append(r.Timeline.Changes, result.Change{From: c.from.Seconds(), To: min(c.to, end).Seconds(), Description: c.text})
	}
	if len(p.loads) == 0 {
		return
	}
	for i, spec := range p.script.file.Load {
		slopes := spec.Slopes()
		for _, s := range slopes {
			parts := time.Duration(1)
			if s.Start != s.End && r.Timeline.Changes == nil { // there is room to show at which rate throttling begins
				parts = time.Duration(max(1, rampPeriods/len(slopes)))
			}
			for part := range parts {
				from := time.Duration(spec.From) + s.From + s.Length/parts*part
				all = append(all, change{from: from, to: from})
			}
		}
		r.LoadDetails = append(r.LoadDetails, result.LoadDetail{Name: spec.Name})
		if p.config.Series {
			r.LoadDetails[i].Series = seriesOf(p.loads[i].Log, end)
		}
	}
	slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.from, b.from) })
	r.Timeline.Periods = p.periods(all, end)
	p.reportGroups(r)
}

// ratesOf returns the first and the last rate of a ramp within a period, or "" if it is outside.
func ratesOf(slopes []scenario.Slope, from, until time.Duration) string {
	var first, last string
	for _, s := range slopes {
		at := func(t time.Duration) string {
			return perSecond(s.Start + (s.End-s.Start)*float64(min(max(t, s.From), s.From+s.Length)-s.From)/float64(s.Length))
		}
		if s.From < until && s.From+s.Length > from {
			first, last = cmp.Or(first, at(from)), at(until)
		}
	}
	return strings.Join(slices.Compact([]string{first, last}), " to ")
}

func perSecond(rate float64) string {
	if rate >= 100 {
		return fmt.Sprintf("%.0f/s", rate)
	}
	return fmt.Sprintf("%.3g/s", rate)
}

// periods tallies the searches between the changes.
func (p *Player) periods(all []change, end time.Duration) []result.Period {
	starts := periodStarts(all, load.End(p.script.file), min(max(minPeriods, timelineRows/len(p.loads)), maxPeriods))
	byLoad := make([][]load.Tally, len(p.loads))
	for i, l := range p.loads {
		byLoad[i] = make([]load.Tally, len(starts))
		l.Log.Count(func(sent time.Duration) *load.Tally {
			return &byLoad[i][sort.Search(len(starts), func(j int) bool { return starts[j] > sent })-1]
		})
	}
	var periods []result.Period
	for i, until := range append(slices.Clone(starts[1:]), forever) {
		one := result.Period{From: starts[i].Seconds(), To: min(until, end).Seconds(), Description: p.describe(all, starts[i], until), Loads: map[string]result.Searches{}}
		var tallies []*load.Tally
		for j, l := range p.loads {
			if s := byLoad[j][i].Searches(); s.Sent > 0 {
				one.Loads[p.script.file.Load[j].Name] = s
			}
			tallies = append(tallies, &byLoad[j][i])
			one.InFlight += l.Log.InFlight(starts[i])
		}
		one.Searches = load.Sum(tallies).Searches()
		periods = append(periods, one)
	}
	return periods
}

// periodStarts returns 0 and the times at which changes begin or end, but no more than most.
// It thins out the changes that repeat first, so that one crash among a thousand updates keeps
// its period. An end starts no period if neither a load nor another change comes after it.
func periodStarts(all []change, loadsEnd time.Duration, most int) []time.Duration {
	byText := map[string][]change{}
	for _, c := range all {
		byText[c.text] = append(byText[c.text], c)
	}
	for repeats := most; ; repeats-- {
		starts := []time.Duration{0}
		for _, same := range byText {
			for _, c := range thinned(same, repeats) {
				starts = append(starts, c.from)
				if c.to < max(loadsEnd, all[len(all)-1].from) {
					starts = append(starts, c.to)
				}
			}
		}
		slices.Sort(starts)
		if starts = slices.CompactFunc(starts, simultaneous); len(starts) <= most || repeats == 1 {
			return thinned(starts, most)
		}
	}
}

// simultaneous allows for a live run, in which the faults of one step start one after the other.
func simultaneous(a, b time.Duration) bool { return (a - b).Abs() < time.Millisecond }

// thinned returns at most n evenly spaced items, beginning with the first.
func thinned[T any](all []T, n int) (kept []T) {
	n = min(n, len(all))
	for i := range n {
		kept = append(kept, all[i*len(all)/n])
	}
	return kept
}

// describe names the changes that begin in a period or last into it, or else what ended before it,
// and then the rates of ramps.
func (p *Player) describe(all []change, from, until time.Duration) string {
	var texts []string
	counts, otherwise := map[string]int{}, ""
	all = slices.DeleteFunc(slices.Clone(all), func(c change) bool { return c.text == "" })
	for _, c := range all {
		begins := c.from >= from && c.from < until
		if c.to > c.from && simultaneous(c.to, from) {
			otherwise = "after " + c.text
		}
		if begins || c.from < from && c.to > from && !simultaneous(c.to, from) {
			if counts[c.text]++; counts[c.text] == 1 {
				texts = append(texts, c.text)
			}
		}
	}
	for i, text := range texts {
		if counts[text] > 1 {
			texts[i] = fmt.Sprintf("%s ×%d", text, counts[text])
		}
	}
	if len(texts) > namedChanges {
		texts = append(texts[:namedChanges], fmt.Sprintf("%d more", len(texts)-namedChanges))
	}
	if texts == nil && otherwise != "" {
		texts = []string{otherwise}
	}
	for _, l := range p.script.file.Load {
		if rates := ratesOf(l.Slopes(), from-time.Duration(l.From), until-time.Duration(l.From)); rates != "" {
			texts = append(texts, l.Name+" "+rates)
		}
	}
	text := cmp.Or(strings.Join(texts, "; "), "start")
	if slices.ContainsFunc(all, func(c change) bool { return c.from-from >= time.Millisecond && c.from < until }) {
		return "merged: " + text
	}
	return text
}

// seriesOf tallies a load in intervals of 1, 2 or 5 times a power of ten.
func seriesOf(log *load.Log, end time.Duration) *result.LoadSeries {
	interval := time.Millisecond
	for i := 0; end/interval >= seriesPoints; i++ {
		interval = interval * []time.Duration{4, 5, 4}[i%3] / 2
	}
	series, tallies := &result.LoadSeries{Interval: interval.Seconds()}, make([]load.Tally, end/interval+1)
	log.Count(func(sent time.Duration) *load.Tally { return &tallies[min(sent, end)/interval] })
	for i := range tallies {
		series.Points = append(series.Points, tallies[i].Searches())
	}
	return series
}
