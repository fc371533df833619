package timeline

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
)

// maxBins is about the largest number of intervals in a chart of attempts or permits.
const maxBins = 120

// Attempts has what a page needs to chart the attempts that its filters have left. The page only adds up the attempts
// of each [Client.Layer] and [Client.Bin]. Percentiles cannot be added up, so they are here for every choice of filters.
type Attempts struct {
	Interval float64 `json:"interval"` // seconds per bin
	Bins     int     `json:"bins"`
	Layers   []Layer `json:"layers"`
	// Latencies has a bin's index, median and p95 for each bin with a served attempt. Its key has four lines: the
	// chosen user, node and group, each of which is "" for all, and the [Client.Series].
	Latencies map[string][][3]float64 `json:"latencies"`
}

// Layer is one layer of a stacked chart of outcomes; see [outcome.Counts.Layers].
type Layer struct {
	Name   string `json:"name"` // the name of its metric, by which a page chooses the color
	Label  string `json:"label"`
	Counts []int  `json:"counts,omitempty"` // one for each interval; nil in [Attempts]
}

// SortIntoBins sorts the attempts of a run into the bins of a time axis that ends after the given seconds, and into
// the layers of their outcomes. It also sorts the permits of each bucket into those bins.
func (run *Run) SortIntoBins(end float64) *Attempts {
	attempts := slices.DeleteFunc(slices.Clone(run.Clients), func(c *Client) bool { return c.Series == "" })
	var total outcome.Counts
	for _, c := range attempts {
		total.By[c.outcome]++
	}

	a := &Attempts{Interval: intervalFor(end)}
	a.Bins = int(math.Ceil(end/a.Interval)) + 1
	var layerOf [len(total.By)]int
	for i, metric := range total.Layers() {
		a.Layers = append(a.Layers, Layer{Name: metric.Name, Label: metric.Label})
		for o := range layerOf {
			if metric.Has(outcome.Outcome(o)) {
				layerOf[o] = i + 1
			}
		}
	}
	for _, c := range attempts {
		c.Layer, c.Bin = layerOf[c.outcome], a.binOf(c.From)
	}
	a.Latencies = latenciesByFilter(attempts)
	for _, b := range run.Buckets {
		b.binPermits(a)
	}
	return a
}

func (a *Attempts) binOf(at time.Duration) int {
	return min(max(0, int(at.Seconds()/a.Interval)), a.Bins-1)
}

// intervalFor returns the shortest round interval, such as 0.05 s, that divides the seconds into at most [maxBins].
func intervalFor(seconds float64) float64 {
	for _, unit := range []float64{0.001, 0.01, 0.1, 1, 10, 100} {
		for _, times := range []float64{1, 2, 5} {
			if seconds/(times*unit) <= maxBins {
				return times * unit
			}
		}
	}
	return seconds / maxBins
}

// latenciesByFilter returns [Attempts.Latencies]. The attempts are in the order in which they were sent.
func latenciesByFilter(attempts []*Client) map[string][][3]float64 {
	selected := map[[4]string][]*Client{}
	for _, c := range attempts {
		if !c.outcome.IsServed() {
			continue
		}
		for _, user := range choicesFor(c.User) {
			for _, node := range choicesFor(c.Node) {
				for _, group := range choicesFor(c.Group) {
					key := [4]string{user, node, group, c.Series}
					selected[key] = append(selected[key], c)
				}
			}
		}
	}

	all := map[string][][3]float64{}
	for key, served := range selected {
		all[strings.Join(key[:], "\n")] = percentilesByBin(served)
	}
	return all
}

// choicesFor returns the choices of a filter that leave an attempt with this value visible.
func choicesFor(value string) []string {
	if value == "" {
		return []string{""}
	}
	return []string{"", value}
}

func percentilesByBin(served []*Client) (points [][3]float64) {
	var latencies []float64
	for i, c := range served {
		latencies = append(latencies, c.LatencyMS)
		if i+1 < len(served) && served[i+1].Bin == c.Bin {
			continue
		}
		slices.Sort(latencies)
		at := func(quantile float64) float64 {
			ms := latencies[int(math.Ceil(quantile*float64(len(latencies))))-1]
			return math.Round(100*ms) / 100 // No chart shows further digits, and they would compress badly.
		}
		points, latencies = append(points, [3]float64{float64(c.Bin), at(0.5), at(0.95)}), latencies[:0]
	}
	return points
}
