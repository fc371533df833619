package main

import (
	"cmp"
	"fmt"
	"html"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// search is one attempt of a search, from the client's request to the response. The type also holds the period of a
// fault.
type search struct {
	name     string
	from, to time.Duration
	status   int
}

func (r resultWithEvents) searches() []search {
	var all []search
	open := map[string]int{}
	for _, e := range r.events {
		switch e.Kind {
		case history.RequestSent:
			open[e.Search] = len(all)
			all = append(all, search{name: e.Search, from: e.At})
		case history.RequestAnswered:
			if i, ok := open[e.Search]; ok {
				all[i].to, all[i].status = e.At, e.Status
			}
		}
	}
	return slices.DeleteFunc(all, func(s search) bool { return s.to == 0 })
}

// faults returns when each fault was in effect.
func (r resultWithEvents) faults() []search {
	var all []search
	for _, e := range r.events {
		switch e.Kind {
		case history.FaultBegin:
			all = append(all, search{name: e.Detail, from: e.At, to: e.At})
		case history.FaultEnd:
			for i := range all {
				if all[i].name == e.Detail {
					all[i].to = e.At
				}
			}
		}
	}
	return slices.DeleteFunc(all, func(f search) bool { return f.to == f.from })
}

// ofLoad returns the searches of one load.
func ofLoad(all []search, load string) []search {
	return slices.DeleteFunc(slices.Clone(all), func(s search) bool { return !strings.HasPrefix(s.name, load+"-") })
}

func extent(all []search) (from, to time.Duration) {
	from = all[0].from
	for _, s := range all {
		from, to = min(from, s.from), max(to, s.to)
	}
	return from.Truncate(time.Second), to
}

const width = 480 // the width of a picture in the index

// picture returns a small SVG for the index page. It shows a schedule for an exploration, the latencies for a run
// with loads, and otherwise a bar for each search.
func (r resultWithEvents) picture() string {
	var d drawing
	switch {
	case r.result.Exploration != nil:
		d.race(r)
	case len(r.result.Loads) > 0:
		d.loads(r)
	default:
		d.bars(r.searches(), r.faults())
	}
	return fmt.Sprintf(`<svg viewBox="0 0 %d %d" aria-hidden="true">%s</svg>`, width, d.height, &d)
}

// drawing collects the elements of an SVG.
type drawing struct {
	strings.Builder
	height int
}

func (d *drawing) rect(x, y, w, h float64, colour string) {
	fmt.Fprintf(d, `<rect x="%.4g" y="%.4g" width="%.4g" height="%.4g" fill="var(--%s)"/>`, x, y, w, h, colour)
}

func (d *drawing) text(x, y float64, size int, anchor, colour, text string) {
	fmt.Fprintf(d, `<text x="%.4g" y="%.4g" font-size="%d" text-anchor="%s" fill="var(--%s)">%s</text>`,
		x, y, size, anchor, colour, html.EscapeString(text))
}

// loads draws a strip for each load. A search that was served is a dot, which is higher the longer the search took.
// Bars below the axis show how many searches got any other status.
func (d *drawing) loads(h resultWithEvents) {
	const left, strip = 70, 74
	all, faults := h.searches(), h.faults()
	from, to := extent(append(faults, all...))
	names := slices.Sorted(maps.Keys(h.result.Loads))
	slices.Reverse(names)
	d.windows(faults, scale(from, to, left, width-left), float64(len(names)*strip))
	for i, name := range names {
		y := float64(i * strip)
		d.text(0, y+46, 13, "start", "ink", name)
		d.curve(ofLoad(all, name), from, to, left, y+4, width-left, 46, 14)
	}
	d.height = len(names)*strip + 16
	d.text(left, float64(d.height-3), 12, "start", "soft", seconds(from))
	d.text(width, float64(d.height-3), 12, "end", "soft", seconds(to))
}

// scale returns the horizontal position of each time, on an axis that begins at x and has the width w.
func scale(from, to time.Duration, x, w float64) func(time.Duration) float64 {
	return func(t time.Duration) float64 { return x + w*float64(t-from)/float64(to-from) }
}

// windows shades the time of each fault.
func (d *drawing) windows(faults []search, at func(time.Duration) float64, height float64) {
	for _, f := range faults {
		d.rect(at(f.from), 0, at(f.to)-at(f.from), height, "window")
	}
}

func seconds(t time.Duration) string { return fmt.Sprintf("%.3g s", t.Seconds()) }

// curve draws searches into the box at x, y with the size w, h. A served search is a dot, whose height is its
// latency on a logarithmic scale from 10 ms to 10 s. The other searches are bars below the axis: the more of them,
// the longer the bar, up to below pixels.
func (d *drawing) curve(all []search, from, to time.Duration, x, y, w, h, below float64) {
	const bin = 3.0 // pixels
	bad := map[int]int{}
	most := 1
	seen := map[[2]int]bool{}
	d.rect(x, y+h, w, 1, "soft")
	for _, s := range all {
		at := w * float64(s.from-from) / float64(to-from+1)
		if s.status != 200 {
			bad[int(at/bin)]++
			most = max(most, bad[int(at/bin)])
			continue
		}
		high := math.Log10(max(1, (s.to-s.from).Seconds()*100)) / 3 * h
		if dot := [2]int{int(at), int(high)}; !seen[dot] {
			seen[dot] = true
			fmt.Fprintf(d, `<circle cx="%.4g" cy="%.4g" r="2" fill="var(--work)"/>`, x+at, y+h-2-min(high, h))
		}
	}
	for i := range int(w/bin) + 1 {
		if n := bad[i]; n > 0 {
			d.rect(x+float64(i)*bin, y+h+2, bin, 3+(below-3)*float64(n)/float64(most), "fault")
		}
	}
}

// bars draws a bar for each search, from its request to the response.
func (d *drawing) bars(all, faults []search) {
	const left, right, row = 70, 40, 24
	from, to := extent(append(faults, all...))
	place := scale(from, to, left, width-left-right)
	d.windows(faults, place, float64(len(all)*row))
	for i, s := range all {
		y := float64(i * row)
		d.text(0, y+16, 13, "start", "ink", s.name)
		d.rect(left, y+row-1, width-left, 1, "line")
		d.bar(place(s.from), place(s.to), y, s.status)
	}
	d.height = len(all)*row + 18
	d.text(left, float64(d.height-3), 12, "start", "soft", seconds(from))
	d.text(width-right, float64(d.height-3), 12, "end", "soft", seconds(to))
}

func (d *drawing) bar(from, to, y float64, status int) {
	colour := "work"
	if status != 200 {
		colour = "fault"
	}
	d.rect(from, y+6, max(3, to-from), 11, colour)
	d.text(max(from+3, to)+6, y+16, 13, "start", colour, fmt.Sprint(status))
}

// race draws the schedule that leads to the first outcome, with a line for each thread.
func (d *drawing) race(h resultWithEvents) {
	const left, right, row = 70, 40, 24
	steps := h.result.Exploration.Outcomes[0].Steps
	last := steps[len(steps)-1].Number
	place := func(n int) float64 { return left + 6 + (width-left-right-6)*float64(n-1)/float64(last) }

	var threads []string
	stepsOf := map[string][]result.Step{}
	status := map[string]int{}
	for _, s := range steps {
		if stepsOf[s.Thread] == nil {
			threads = append(threads, s.Thread)
		}
		stepsOf[s.Thread] = append(stepsOf[s.Thread], s)
		status[s.Thread] = cmp.Or(s.Status, status[s.Thread])
	}

	for i, thread := range threads {
		y := float64(i * row)
		own := stepsOf[thread]
		from, to := place(own[0].Number), place(own[len(own)-1].Number)
		d.text(0, y+16, 13, "start", "ink", thread)
		d.rect(left, y+row-1, width-left, 1, "line")
		if status[thread] != 0 {
			d.bar(from, to, y, status[thread])
		} else {
			d.rect(from, y+11, to-from, 1, "ink")
		}
		for _, s := range own {
			fmt.Fprintf(d, `<circle cx="%.4g" cy="%.4g" r="2.5" fill="var(--ink)"/>`, place(s.Number), y+11.5)
		}
	}

	d.height = len(threads)*row + 18
	d.text(left, float64(d.height-3), 12, "start", "soft", fmt.Sprintf("a schedule of %d steps", last))
}

// These are the colours of the README's light and dark chart. They replace the CSS variables, because an SVG that
// is loaded as an image cannot use the variables of its page.
var (
	light = strings.NewReplacer(
		"var(--ink)", "#1a1a1a",
		"var(--soft)", "#5f5f5b",
		"var(--line)", "#d9d8d2",
		"var(--work)", "#3f7fbd",
		"var(--fault)", "#b3340e",
		"var(--window)", "#f4eeda")
	dark = strings.NewReplacer(
		"var(--ink)", "#e8e7e3",
		"var(--soft)", "#a5a49e",
		"var(--line)", "#3b3a37",
		"var(--work)", "#6ba3da",
		"var(--fault)", "#ff8a5c",
		"var(--window)", "#2f2a1b")
)

// neighbours draws the README's chart: the searches of the user alice, without and with a per-user limit, side by
// side.
func neighbours(without, with resultWithEvents, colours *strings.Replacer) string {
	const w, h, top, left, panel, gap = 880.0, 290.0, 74.0, 42.0, 390.0, 46.0
	d := &drawing{}
	for i, run := range []resultWithEvents{without, with} {
		x := left + float64(i)*(panel+gap)
		title := "Without a limit"
		if i == 1 {
			title = "With a per-user limit of 3"
		}
		quiet, noisy := run.result.Loads["quiet"], run.result.Loads["noisy"]
		d.text(x, 20, 18, "start", "ink", title)
		lost := fmt.Sprintf("alice: %d of %d searches failed", quiet.Sent-quiet.Served, quiet.Sent)
		if quiet.Sent == quiet.Served {
			lost = fmt.Sprintf("alice: all %d searches served; mallory: %.0f%% throttled",
				quiet.Sent, 100*float64(noisy.Refused)/float64(noisy.Sent))
		}
		d.text(x, 42, 14, "start", "soft", lost)

		const height = 150.0
		busy, alice := ofLoad(run.searches(), "noisy"), ofLoad(run.searches(), "quiet")
		const length = 10 * time.Second
		at := scale(0, length, x, panel)
		first, last := at(busy[0].from), at(busy[len(busy)-1].from)
		d.rect(first, top-16, last-first, height+38, "window")
		d.text((first+last)/2, top, 13, "middle", "ink", "mallory: 400 searches/s")

		for j, label := range []string{"10 ms", "0.1 s", "1 s", "10 s"} {
			y := top + 8 + height - float64(j)*height/3
			d.rect(x, y, panel, 1, "line")
			if i == 0 {
				d.text(x-5, y+4, 12, "end", "soft", label)
			}
		}

		d.curve(alice, 0, length, x, top+8, panel, height, 14)
		for s := range 6 {
			anchor := "middle"
			switch s {
			case 0:
				anchor = "start"
			case 5:
				anchor = "end"
			}
			d.text(at(time.Duration(2*s)*time.Second), top+height+42, 12, anchor, "soft", fmt.Sprintf("%d s", 2*s))
		}
	}

	d.text(left, h-4, 13, "start", "soft",
		"Dots show the latency of alice's searches. Bars below the axis mark her failed searches.")
	const document = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %g %g" ` +
		`font-family="-apple-system, Segoe UI, Helvetica Neue, Liberation Sans, Arial, sans-serif">%s</svg>` + "\n"
	return colours.Replace(fmt.Sprintf(document, w, h, d))
}
