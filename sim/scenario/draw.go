package scenario

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/goccy/go-yaml/ast"

	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/internal/draws"
)

// ForSeed returns the file that a run with this seed plays: the ranges of its steps, as in
// "at: 1s..5s", and their choices of nodes, as in "crash: d1 or leader", are replaced by constants.
// It also returns these as assignments for [File.Set], such as "steps.2.at=2.013s". A file without
// ranges and choices is returned itself. f must be valid.
//
// A seed draws the same values in every release.
func (f *File) ForSeed(seed uint64) (*File, []string) {
	isDrawn := func(s Step) bool { return *s.widths() != draws.Widths{} || f.choosesNode(&s.Action) }
	if !slices.ContainsFunc(f.Steps, isDrawn) {
		return f, nil
	}
	plain := f.copied()
	var drawn []string
	for i := range plain.Steps {
		s := &plain.Steps[i]
		path := draws.StepPath(s.ID(), i)
		// Each value has its own stream, so that fixing one with --set moves no other.
		upTo := func(key string, most uint64) uint64 {
			return splitmix.Root(seed).Named("step", path+"."+key).Source().UpTo(most)
		}
		for _, assignment := range slices.Concat(s.drawTimes(upTo), f.drawNodes(&s.Action, upTo)) {
			drawn = append(drawn, path+"."+assignment)
		}
	}
	return plain, drawn
}

// drawer returns the seed's number from 0 to most, inclusive, for a key of a step.
type drawer func(key string, most uint64) uint64

// drawTimes replaces the step's ranges by constants, and returns those as KEY=VALUE.
func (s *Step) drawTimes(upTo drawer) (drawn []string) {
	for _, key := range []string{"at", "for"} {
		low, width := s.rangeOf(key)
		if low == nil || *width == 0 {
			continue
		}
		unit := precisionOf(*width)
		units := upTo(key, uint64(*width/unit))
		*low += Duration(unit) * Duration(units)
		*width = 0
		drawn = append(drawn, fmt.Sprintf("%s=%v", key, *low))
	}
	return drawn
}

// precisionOf returns the precision of a time drawn from a range of this width: a millisecond, or less if
// that would leave fewer than 100 values.
func precisionOf(width time.Duration) time.Duration {
	unit := time.Millisecond
	for unit > 1 && width/unit < 100 {
		unit /= 10
	}
	return unit
}

// rangeWidths is embedded in [Step] under this name, so that it is not exported.
type rangeWidths = draws.Holder

func (s *Step) widths() *draws.Widths { return draws.WidthsOf(&s.rangeWidths) }

// latestAt returns the upper end of the step's range for at, or its constant.
func (s *Step) latestAt() Duration { return s.At + Duration(s.widths().At) }

// rangeOf returns the lower end and the width of a key, or nil if the key takes no range.
func (s *Step) rangeOf(key string) (low *Duration, width *time.Duration) {
	switch {
	case key == "at":
		return &s.At, &s.widths().At
	case key == "for" && s.Lasting() != nil:
		return &s.Lasting().For, &s.widths().For
	}
	return nil, nil
}

// stepRange decodes the value of a key of the struct v, if v is a step and the key takes a range. It
// reports whether that is so.
func (d *decoder) stepRange(n ast.Node, v reflect.Value, key, path string) bool {
	if v.Type() != reflect.TypeFor[Step]() {
		return false
	}
	low, width := v.Addr().Interface().(*Step).rangeOf(key)
	if low == nil {
		return false
	}
	var r Range
	d.value(n, reflect.ValueOf(&r).Elem(), path, rules{})
	*low, *width = r.Min, time.Duration(r.Max-r.Min)
	return true
}

// withRanges replaces the values of the step's members that take a range by that range, for printing.
func (s *Step) withRanges(members []member) {
	for i, m := range members {
		if low, width := s.rangeOf(m.name); low != nil {
			members[i].value = reflect.ValueOf(&Range{Min: *low, Max: *low + Duration(*width)}).Elem()
		}
	}
}
