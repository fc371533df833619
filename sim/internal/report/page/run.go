package page

import (
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// runView has the finished tables, numbers and chart values of a run, as run.js and the scripts that it calls read
// them. It needs no history.
type runView struct {
	Totals        *report.Totals `json:"totals,omitempty"`
	LoadTable     *report.Table  `json:"load_table,omitempty"`
	NoteOnSteps   string         `json:"note_on_steps,omitempty"`
	TimelineTable *report.Table  `json:"timeline_table,omitempty"`
	Remotes       []remoteView   `json:"remotes,omitempty"`

	Explanations []result.Explanation `json:"explanations,omitempty"`
	// HasUnseen429s is true if Explanations count more 429s than LoadTable.
	HasUnseen429s bool `json:"has_unseen_429s,omitempty"`

	Axis  *axis      `json:"axis"`
	Loads []loadView `json:"loads,omitempty"` // the loads that have a series, in the order of the file
	// AllLoads is nil if there are fewer than two Loads, since it would repeat the only one.
	AllLoads *series       `json:"all_loads,omitempty"`
	Latency  *latencyChart `json:"latency,omitempty"`
}

type remoteView struct {
	result.Remote
	Throttled uint64 `json:"throttled"` // the 429s that the remote cluster's own groups have counted
}

func remoteViews(r *result.Result) (views []remoteView) {
	throttled := map[string]uint64{} // by alias
	for group, counters := range r.Groups {
		throttled[r.RemoteOf(group)] += counters.Throttled
	}
	for _, remote := range r.Remotes {
		views = append(views, remoteView{remote, throttled[remote.Alias]})
	}
	return views
}

type loadView struct {
	Name      string  `json:"name"`
	Series    *series `json:"series"`
	RoundTrip string  `json:"round_trip,omitempty"` // the mean round trip of its clients, such as "2 ms"
}

func newRunView(r *result.Result) *runView {
	v := &runView{
		Totals: report.TotalsOfRun(r), LoadTable: report.LoadTable(r), NoteOnSteps: report.NoteOnSteps(r),
		TimelineTable: report.TimelineTable(r), Explanations: report.Explanations(r), HasUnseen429s: report.ExplainsUnseen429s(r),
		Axis: axisOf(r, nil), Latency: latencyChartOf(r), Remotes: remoteViews(r),
	}
	var all []*result.LoadSeries
	for _, l := range r.LoadDetails {
		if l.Series == nil || len(l.Series.Points) == 0 {
			continue
		}
		load := loadView{Name: l.Name, Series: seriesOf(l.Series)}
		if l.RoundTripMS > 0 {
			load.RoundTrip = result.Milliseconds(l.RoundTripMS)
		}
		v.Loads, all = append(v.Loads, load), append(all, l.Series)
	}
	if len(all) > 1 {
		v.AllLoads = seriesOf(all...)
	}
	return v
}
