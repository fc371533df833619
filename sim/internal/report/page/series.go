package page

import (
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/report/page/timeline"
	"github.com/wlmsim/wlmsim/sim/result"
)

// series has the values for the two charts of some searches: their outcomes, and their latency.
type series struct {
	Interval float64          `json:"interval"` // seconds per point
	Layers   []timeline.Layer `json:"layers"`
	// Median and P95 have one value for each interval, which is nil if no search was served. They are left out for
	// several loads together, since percentiles cannot be added up.
	Median []*float64 `json:"median,omitempty"`
	P95    []*float64 `json:"p95,omitempty"`
}

// seriesOf returns the values of one load, or of several together. All loads of a run have the same intervals.
func seriesOf(loads ...*result.LoadSeries) *series {
	var total outcome.Counts
	points := make([]outcome.Counts, len(loads[0].Points))
	for _, l := range loads {
		for i, point := range l.Points[:min(len(points), len(l.Points))] {
			counts := outcome.Of(point)
			points[i].Add(counts)
			total.Add(counts)
		}
	}

	s := &series{Interval: loads[0].Interval}
	for _, metric := range total.Layers() {
		layer := timeline.Layer{Name: metric.Name, Label: metric.Label}
		for _, counts := range points {
			layer.Counts = append(layer.Counts, metric.Of(counts))
		}
		s.Layers = append(s.Layers, layer)
	}
	if len(loads) == 1 {
		s.Median = latenciesOf(loads[0], func(l *result.LatencyMS) float64 { return l.P50 })
		s.P95 = latenciesOf(loads[0], func(l *result.LatencyMS) float64 { return l.P95 })
	}
	return s
}

// latenciesOf returns a statistic for each interval of a load, or nil for an interval without a served search.
func latenciesOf(load *result.LoadSeries, statistic func(*result.LatencyMS) float64) []*float64 {
	values := make([]*float64, len(load.Points))
	for i, point := range load.Points {
		if point.Latency != nil {
			values[i] = new(statistic(point.Latency))
		}
	}
	return values
}
