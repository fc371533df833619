package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// figure is a metric that has a column in the table: a latency in milliseconds, or a percentage of the searches.
type figure struct {
	unit   string
	of     func(result.Searches) float64
	within func(simulated, middle float64) bool
}

var (
	nearTime  = func(simulated, middle float64) bool { return simulated > 0.95*middle && simulated < 1.05*middle }
	nearShare = func(simulated, middle float64) bool { return simulated > middle-2 && simulated < middle+2 }
	figures   = []figure{
		{" ms", func(s result.Searches) float64 { return s.Latency.P50 }, nearTime},
		{" ms", func(s result.Searches) float64 { return s.Latency.P90 }, nearTime},
		{"%", func(s result.Searches) float64 { return 100 * float64(s.Failed) / float64(s.Sent) }, nearShare},
		{"%", func(s result.Searches) float64 { return 100 * float64(s.Partial) / float64(s.Sent) }, nearShare},
	}
)

// sorted returns the metric's value in each run, in ascending order.
func (f *figure) sorted(runs []result.Searches) (values []float64) {
	for _, s := range runs {
		values = append(values, f.of(s))
	}
	slices.Sort(values)
	return values
}

// misses reports whether a simulated value is neither in the range of the real runs nor near their median.
func (f *figure) misses(value float64, runs []result.Searches) bool {
	measured := f.sorted(runs)
	outside := value < measured[0] || value > measured[len(measured)-1]
	return outside && !f.within(value, measured[len(measured)/2])
}

func (f *figure) text(v float64) string {
	if f.unit == "%" && v < 10 {
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.0f", v)
}

// score counts the table's cells, and those whose simulated value is out of tolerance; see [figure.misses].
type score struct {
	figures, missed int
}

// compare returns a chart point and a table cell such as "52 (48–55)". The cell has the median of the simulated
// runs, and then the range of the real runs. The median is bold if it is out of tolerance; see [figure.misses].
func (s *score) compare(f *figure, measured, simulated []result.Searches) (point, string) {
	was := f.sorted(measured)
	p := point{least: was[0], most: was[len(was)-1], simulated: f.sorted(simulated)[len(simulated)/2]}
	span := strings.Join(slices.Compact([]string{f.text(p.least), f.text(p.most)}), "–")
	one := f.text(p.simulated)
	s.figures++
	if f.misses(p.simulated, measured) {
		s.missed++
		one = "**" + one + "**"
	}
	return p, one + " (" + span + ")"
}
