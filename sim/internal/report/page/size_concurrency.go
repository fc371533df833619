package page

import (
	"fmt"
	"math"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

// concurrencyChart is a [result.Concurrency] as size.js draws it, with all its series on one scale.
type concurrencyChart struct {
	Title   string          `json:"title"`
	Caption string          `json:"caption"`
	Unit    string          `json:"unit"` // of the time axis
	Step    float64         `json:"step"` // in that unit
	Limit   int             `json:"limit"`
	Top     int             `json:"top"`
	Ticks   []int           `json:"ticks"`
	Series  []result.Series `json:"series"` // Each name is the title of a chart.
}

func concurrencyCharts(s *result.Sizing) (charts []concurrencyChart) {
	for _, c := range s.Concurrency {
		if len(c.Busiest) > 0 && len(c.Busiest[0].InFlight) > 0 {
			charts = append(charts, newConcurrencyChart(c))
		}
	}
	return charts
}

func newConcurrencyChart(c result.Concurrency) concurrencyChart {
	whose := ""
	for _, a := range newThrottlingTables().Attributes {
		if string(a.Key) == c.By {
			whose = " of the busiest " + a.Plural
		}
	}
	chart := concurrencyChart{
		Title: fmt.Sprintf("Concurrent searches%s in group %s", whose, c.Group),
		Caption: fmt.Sprintf("The most in flight on one node in each %s of the trace, without a limit. The dashed line is node_limit %d.",
			result.Milliseconds(1000*c.StepSeconds), c.Limit),
		Unit: "s", Step: c.StepSeconds, Limit: c.Limit, Top: c.Limit,
	}
	if seconds := c.StepSeconds * float64(len(c.Busiest[0].InFlight)); seconds > 3*3600 {
		chart.Unit, chart.Step = "h", c.StepSeconds/3600
	} else if seconds > 300 {
		chart.Unit, chart.Step = "min", c.StepSeconds/60
	}

	for _, series := range c.Busiest {
		peak := int(slices.Max(series.InFlight))
		chart.Top = max(chart.Top, peak)
		chart.Series = append(chart.Series, result.Series{Name: fmt.Sprintf("%s: up to %d", series.Name, peak), InFlight: series.InFlight})
	}
	crowdsLimit := func(tick int) bool { return tick != c.Limit && math.Abs(float64(tick-c.Limit)) <= float64(chart.Top)/5 }
	chart.Ticks = slices.Compact(slices.DeleteFunc([]int{0, c.Limit, chart.Top}, crowdsLimit))
	return chart
}
