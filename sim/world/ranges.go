package world

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/draws"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// rangesOf returns the ranges of a file's steps by their keys, such as steps.boom.at, or nil if it has none.
func rangesOf(f *scenario.File) map[string]scenario.Range {
	ranges := map[string]scenario.Range{}
	add := func(key string, low scenario.Duration, width time.Duration) {
		if width > 0 {
			ranges[key] = scenario.Range{Min: low, Max: low + scenario.Duration(width)}
		}
	}
	for i := range f.Steps {
		s := &f.Steps[i]
		path, widths := draws.StepPath(s.ID(), i), draws.WidthsOf(s)
		add(path+".at", s.At, widths.At)
		if s.Lasting() != nil {
			add(path+".for", s.Lasting().For, widths.For)
		}
	}
	if len(ranges) == 0 {
		return nil
	}
	return ranges
}
