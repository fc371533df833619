package page

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"io"
	"io/fs"

	"github.com/wlmsim/wlmsim/sim/internal/report/page/timeline"
	"github.com/wlmsim/wlmsim/sim/result"
)

// withTimelines returns the results that should get a timeline. If the page has no room for all their timelines,
// earlier results have priority. All explorations come first, because their timelines are small and are the main
// part of their pages.
func withTimelines(listed, important []*result.Result) (some []*result.Result) {
	for _, r := range listed {
		if r.Exploration != nil {
			some = append(some, r)
		}
	}
	for _, r := range important {
		if r.Exploration == nil {
			some = append(some, r)
		}
	}
	return some
}

// mostPacked is a generous estimate of how many times larger a history file is than its compressed timeline. With
// it, a history whose timeline is unlikely to fit into the page is skipped without being read.
const mostPacked = 30

// runTimeline is the JSON of a run's timeline.
type runTimeline struct {
	*timeline.Run
	// Axis replaces that of the result, which lacks the end and the faults if the result has no [result.Timeline].
	Axis     *axis              `json:"axis,omitempty"`
	Attempts *timeline.Attempts `json:"attempts,omitempty"`
	Events   int                `json:"events"`
	Dropped  uint64             `json:"dropped,omitempty"`
	// Error says why the history cannot be read. One damaged file must not cost the whole report.
	Error string `json:"error,omitempty"`
}

// packedTimeline returns the timeline of a run, or those of an exploration's schedules. It returns nil if a run has
// no history, or if the history's size suggests that the timeline needs more than room bytes; see [mostPacked].
func packedTimeline(r *result.Result, open func(*result.Result) (fs.File, error), room int) ([]byte, error) {
	if r.Exploration != nil {
		return packedJSON(timeline.OfExploration(r))
	}

	f, err := open(r)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Size()/mostPacked > int64(room) {
		return nil, err
	}

	header, run, err := timeline.ReadRun(r, f)
	if err != nil {
		return packedJSON(runTimeline{Error: err.Error()})
	}
	axis := axisOf(r, run)
	return packedJSON(runTimeline{Run: run, Axis: axis, Attempts: run.SortIntoBins(axis.End), Events: header.Events, Dropped: header.Dropped})
}

func packedJSON(value any) ([]byte, error) {
	return packed(func(w io.Writer) error {
		// Unlike a [json.Encoder], MarshalWrite does not hold the whole text, which can have tens of megabytes.
		if err := jsonv2.MarshalWrite(w, value, json.DefaultOptionsV1()); err != nil {
			return err
		}
		_, err := io.WriteString(w, "\n")
		return err
	})
}
